// The database servers of groups that follow a primary: their roles, and what they tell a probe about their past.

import Base
import Health

extension Command {
  /// What happens to a database server.
  package enum DatabaseStep: String, Hashable, Sendable, CaseIterable {
    /// It replicates from the latest primary that runs, and is started if need be.
    case follows
    /// A replica becomes primary. Nothing happens to any other server.
    case promoted
    /// It starts anew and claims to be primary, whatever it was.
    case restarts
    case dies
  }
}

/// The servers of all hosts. A host without one has a plain service.
package struct Databases {
  /// What the servers know of promotions.
  package enum Evidence: String, Hashable, Sendable, CaseIterable {
    /// As MySQL.
    case uptime
    /// As PostgreSQL.
    case timelines
    /// As Redis.
    case ids
  }

  private struct Server {
    var isRunning = false
    var isPrimary = false
    var instance: UInt64 = 0
    var timeline: UInt32 = 1
    var id: UInt64 = 0
    var promotedFrom: UInt64?
    var source: Int?
    var promotions = 0
  }

  private var servers: [GroupOnHost: Server] = [:]
  private var numbers: UInt64 = 0
  private var timelines: UInt32 = 1

  /// Nil where there is no server.
  func isPrimary(_ place: GroupOnHost) -> Bool? { servers[place].map { $0.isRunning && $0.isPrimary } }

  func wasEverPromoted(_ place: GroupOnHost) -> Bool { servers[place]?.promotions ?? 0 > 0 }

  mutating func apply(_ step: Command.DatabaseStep, at place: GroupOnHost) {
    var server: Server = servers[place] ?? Server()
    numbers += 10
    switch step {
    case .dies: server.isRunning = false
    case .restarts:
      (server.isRunning, server.isPrimary, server.instance) = (true, true, numbers)
      (server.id, server.promotedFrom) = (numbers, nil)
    case .promoted:
      guard server.isRunning, !server.isPrimary else { return }
      timelines += 1
      (server.isPrimary, server.timeline, server.promotedFrom, server.id) = (true, timelines, server.id, numbers)
      server.promotions += 1
    case .follows:
      if !server.isRunning { (server.instance, server.id) = (numbers, numbers) }
      let source = servers.filter { $0.key.group == place.group && $0.key != place && isPrimary($0.key) == true }
        .max { ($0.value.timeline, $0.key.host) < ($1.value.timeline, $1.key.host) }
      (server.isRunning, server.isPrimary, server.promotedFrom, server.source) = (true, false, nil, source?.key.host)
      if let source { (server.timeline, server.id) = (source.value.timeline, source.value.id) }
    }
    servers[place] = server
  }

  /// What a probe of the primary finds; nil where there is no server.
  func result(at place: GroupOnHost, with kind: Evidence) -> ProbeResult? {
    guard let server = servers[place] else { return nil }
    guard server.isRunning else { return ProbeResult(outcome: .refused) }
    var evidence = RoleEvidence(role: server.isPrimary ? .primary : .replica, instance: server.instance)
    if kind == .timelines { evidence.history = .timeline(server.timeline, system: 1) }
    if kind == .ids { evidence.history = .replicationID(server.id, promotedFrom: server.promotedFrom) }
    evidence.isReplicating =
      !server.isPrimary && server.source.flatMap { isPrimary(GroupOnHost(host: $0, group: place.group)) } == true
    return ProbeResult(
      outcome: server.isPrimary ? .passed(.milliseconds(1)) : .wrongRole("it is a replica"),
      evidence: evidence
    )
  }
}
