// Chooses the real servers of one virtual service. Probe results, operator commands, counts of connections and the time
// go in; the service as the kernel is to have it comes out, and what happened.
//
// - A server that fails leaves, or keeps only the connections that it has. A server that returns gets its share back,
//   at once or bit by bit.
// - While the servers that are left have less weight than the quorum, the sorry server gets all new connections, if
//   there is one.
// - Where there is none and all servers have failed, they stay as they were. That costs nothing, since clients would
//   get no answer otherwise, and it helps when the probe is wrong, or when all of them fail it for the same small
//   reason.
//
// Every director keeps such a state of each service, master or not, so a new master knows where to send clients.

import Base
import Health

package struct Balancer: Hashable, Sendable {
  package private(set) var specification: ServiceSpecification
  /// In the order of the configuration.
  package private(set) var servers: [BalancedServer]
  /// Whether the fit servers have enough weight together.
  package private(set) var hasQuorum = true

  /// A service of which nothing is known yet: all servers count as fit.
  package init(_ specification: ServiceSpecification) {
    self.specification = specification
    servers = specification.servers.map(BalancedServer.init)
  }

  /// The weight of the servers that may get new connections.
  package var fitWeight: Int { servers.reduce(0) { $0 + ($1.isFit ? Int($1.server.weight) : 0) } }
  /// Whether the sorry server gets all new connections.
  package var isSorry: Bool { !hasQuorum && specification.sorryServer != nil }
  /// Whether failed servers get connections, because no other server is left.
  package var isFailingOpen: Bool { !isSorry && !servers.contains(where: \.isFit) }

  // MARK: Inputs

  /// Whether a probe result only confirms the server's current verdict.
  package func isConfirmed(by result: ProbeResult, of server: Endpoint) -> Bool {
    guard result.outcome.isSuccess, let index = index(of: server) else { return false }
    return servers[index].judgement.state == .passing && result.warning == servers[index].judgement.warning
  }

  /// Records a probe result. A result for a server that is no longer configured is ignored.
  package mutating func record(_ result: ProbeResult, of server: Endpoint, at now: Instant) -> [BalanceEvent] {
    guard let index = index(of: server), servers[index].specification.probe != nil else { return [] }
    servers[index].unprobedSince = result.outcome.isEvidence ? nil : servers[index].unprobedSince ?? now
    let result: ProbeResult =
      isStale(servers[index], at: now) ? ProbeResult(outcome: .unmet("\(result.outcome)")) : result
    let change: RiseFall.Change? = servers[index].judgement.record(result, at: now - Instant(nanoseconds: 0))
    servers[index].reviewFailure(after: result.outcome, at: now)
    guard let change else { return [] }
    let server = servers[index].server
    switch change.to {
    case .failing:
      servers[index].growsSince = nil
      return [.serverDown(server, result.outcome)] + reviewQuorum()
    case .passing where change.from == .failing:
      servers[index].growsSince = growthBegin(now)
      return [.serverUp(server)] + reviewQuorum()
    case .passing, .unknown: return []
    }
  }

  /// Whether a server has not been probed for a minute, while another is known to be fit. If no probe runs, the fault is
  /// this host's, and failing all servers would turn it into an outage.
  private func isStale(_ server: BalancedServer, at now: Instant) -> Bool {
    guard let since: Instant = server.unprobedSince, now - since >= .seconds(60) else { return false }
    return servers.contains { $0.isFit && $0.judgement.lastOutcome?.isSuccess == true }
  }

  /// Applies a `baton drain` that was given on any node, unless this or a later one is known.
  ///
  /// - Parameter left: How long the drain lasts. Zero or less ends it, and nil gives it no end.
  package mutating func order(_ server: Endpoint, drainedFor left: Duration?, revision: UInt64, at now: Instant)
    -> [BalanceEvent]
  {
    guard let index = index(of: server), revision > servers[index].drainRevision else { return [] }
    servers[index].drainRevision = revision
    if let left, left <= .zero { return resume(of: server, at: now) }
    return drainServer(server, for: left, at: now)
  }

  /// Stops new connections to a server for `span`, or indefinitely. If it is already drained, only the end time
  /// changes.
  package mutating func drainServer(_ server: Endpoint, for span: Duration?, at now: Instant) -> [BalanceEvent] {
    guard let index = index(of: server) else { return [] }
    let until = span.map { now + $0 }
    guard servers[index].drain == nil else {
      servers[index].drain?.until = until
      return []
    }
    servers[index].drain = BalancedServer.Drain(since: now, until: until)
    return [.drainBegan(servers[index].server, for: span)] + reviewQuorum()
  }

  /// Gives a drained server connections again.
  package mutating func resume(of server: Endpoint, at now: Instant) -> [BalanceEvent] {
    guard let index = index(of: server), servers[index].drain != nil else { return [] }
    servers[index].drain = nil
    // A drained server has usually been restarted, so it gets a slow start.
    servers[index].growsSince = servers[index].isHealthy ? growthBegin(now) : nil
    return [.resumed(servers[index].server)] + reviewQuorum()
  }

  /// Records the servers' connection counts. Servers that IPVS does not have are absent from `connections`.
  ///
  /// - Parameter asked: When the kernel was queried. A count that is older than a drain cannot complete it.
  package mutating func count(_ connections: [Endpoint: Int], asked: Instant, at now: Instant) -> [BalanceEvent] {
    var events: [BalanceEvent] = []
    for index in servers.indices {
      servers[index].connections = connections[servers[index].server.endpoint]
      guard let drain = servers[index].drain, !drain.isDone, drain.since < asked,
        servers[index].connections == 0
      else {
        continue
      }
      servers[index].drain?.isDone = true
      events.append(.becameIdle(servers[index].server, after: now - drain.since))
    }
    return events
  }

  /// Ends expired drains and completed slow starts. Call it about once a second.
  package mutating func advance(to now: Instant) -> [BalanceEvent] {
    var events: [BalanceEvent] = []
    for index in servers.indices {
      if let until = servers[index].drain?.until, until <= now {
        events += resume(of: servers[index].server.endpoint, at: now)
      }
      if let since = servers[index].growsSince, now - since >= specification.slowStart ?? .zero {
        servers[index].growsSince = nil
      }
    }
    return events
  }

  /// Whether a timed drain or a slow start is running, so that `advance` must be called.
  package var isWaiting: Bool { servers.contains { $0.drain?.until != nil || $0.growsSince != nil } }
  /// Whether a server is in slow start, so that its weight in the kernel must be updated periodically.
  package var isGrowing: Bool { servers.contains { $0.growsSince != nil } }
  /// Whether a drained server may still have connections.
  package var isDraining: Bool { servers.contains { $0.drain.map { !$0.isDone } ?? false } }

  /// Applies a changed configuration. The remaining servers keep their verdicts, drains and slow starts.
  package mutating func reconfigure(_ new: ServiceSpecification, at now: Instant) -> [BalanceEvent] {
    let known = Dictionary(servers.map { ($0.server.endpoint, $0) }, uniquingKeysWith: { first, _ in first })
    specification = new
    servers = new.servers.map { specification in
      guard var server = known[specification.server.endpoint] else {
        var server = BalancedServer(specification)
        server.growsSince = growthBegin(now)
        return server
      }
      server.reconfigure(specification)
      if new.slowStart == nil { server.growsSince = nil }
      return server
    }
    return reviewQuorum()
  }

  // MARK: Desired kernel state

  /// The IPVS services that the kernel should have now, one for each address.
  package func services(at now: Instant) -> [VirtualService] {
    var table = servers.compactMap { entry(of: $0, at: now) } + (sorryEntry.map { [$0] } ?? [])
    if specification.scheduler == .sh {
      table = SourceHashWeights(configured: servers.map(\.server.weight)).scale(table)
    }
    return specification.traffic.map { traffic in
      VirtualService(
        traffic,
        scheduler: specification.scheduler,
        persistence: specification.persistence,
        persistencePrefix: specification.persistencePrefix,
        servers: table
      )
    }
  }

  /// The removed servers whose clients should no longer wait for them.
  package func lostServers(at now: Instant) -> [LostServer] {
    servers.filter { $0.isGivenUp && entry(of: $0, at: now) == nil }.flatMap { server in
      specification.traffic.map { LostServer(server.server.endpoint, of: $0) }
    }
  }

  private func entry(of server: BalancedServer, at now: Instant) -> RealServer? {
    var entry = server.server
    if server.drain == nil, server.isHealthy ? !isSorry : isFailingOpen {
      entry.weight = weight(of: server, at: now)
    } else if server.isHealthy || specification.onFailure == .drain {
      entry.weight = 0
    } else {
      return nil
    }
    return entry
  }

  /// The sorry server's entry in IPVS. After the quorum returns it stays with weight 0, so that its connections can
  /// finish. With persistence it is removed instead, since returning clients would stick to it.
  private var sorryEntry: RealServer? {
    guard var entry = specification.sorryServer else { return nil }
    if !isSorry {
      guard specification.persistence == nil else { return nil }
      entry.weight = 0
    }
    return entry
  }

  // MARK: Shares

  private func weight(of server: BalancedServer, at now: Instant) -> UInt16 {
    let whole = server.server.weight * specification.weightScale
    guard let since = server.growsSince, whole > 0 else { return whole }
    let steps = max(steps(since: since, at: now), 1)
    return UInt16(max(Int(whole) * steps / ServiceSpecification.growthSteps, 1))
  }

  /// The number of completed steps of a slow start, at most `growthSteps`.
  private func steps(since: Instant, at now: Instant) -> Int {
    let steps = ServiceSpecification.growthSteps
    let length = max((specification.slowStart ?? .zero).nanoseconds / Int64(steps), 1)
    return Int(min(max((now - since).nanoseconds / length, 0), Int64(steps)))
  }

  private func growthBegin(_ now: Instant) -> Instant? { specification.slowStart == nil ? nil : now }

  // MARK: Quorum

  private mutating func reviewQuorum() -> [BalanceEvent] {
    let (weight, quorum) = (fitWeight, specification.quorum)
    if hasQuorum, weight < quorum {
      hasQuorum = false
      return [.quorumLost(weight: weight, of: quorum, sorryServer: specification.sorryServer)]
    }
    if !hasQuorum, weight >= quorum + specification.hysteresis {
      hasQuorum = true
      return [.quorumRegained(weight: weight, of: quorum)]
    }
    return []
  }

  private func index(of server: Endpoint) -> Int? { servers.firstIndex { $0.server.endpoint == server } }
}
