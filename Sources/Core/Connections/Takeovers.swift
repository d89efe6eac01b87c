// The new holder's part. Every entry that a peer lists for a VIP that this node serves alone is a connection that has
// lost its server, and is tickled. That holds for a list that was here before the takeover and for one that arrives
// after it. The exceptions are a peer that drains, whose connections are alive for as long as this host forwards to it,
// and a takeover that is still provisional.

import Base

/// The VIPs that this host serves, and the clients that are to learn of that.
struct Takeovers {
  /// The VIPs that have been announced.
  private(set) var served: Set<IPAddress> = []
  /// The VIPs whose local clients have not been looked for.
  private var unsurveyed: Set<IPAddress> = []
  /// Sockets on this host that were connected to a VIP at its takeover, without their other end here.
  private var localClients: [IPAddress: [LocalConnection]] = [:]
  /// The local clients that a peer has served. A tickle does not end an IPv6 one, which goes on using its route to the
  /// old holder.
  private var pendingAborts: ArraySlice<LocalConnection> = []
  /// The VIPs that may have connections to be tickled.
  private var pending: Set<IPAddress> = []
  /// The VIPs for which another host has answered at the last look. One silence after that may be a fault of the link.
  private var answered: Set<IPAddress> = []
  private var reviewAt: Instant?
  private var pause: Duration = Self.shortestPause
  /// Kept apart from the peers' lists, which are still needed if this node yields after a split brain.
  private var tickled: ConnectionList = [:]
  /// The nodes that this host forwards to.
  private var spared: [IPAddress: Set<WireID>] = [:]
  /// The VIPs whose takeover is provisional.
  private var provisional: Set<IPAddress> = []
  /// The VIPs that a cloud is known to send here.
  private var placed: Set<IPAddress> = []
  var queue = TickleQueue()

  /// How long a review leaves the processor to the move, and how long neighbours get to take in the announcement.
  static let delay: Duration = .milliseconds(5)
  /// Between two looks at a VIP that another host serves as well.
  private static let shortestPause: Duration = .milliseconds(25)
  private static let longestPause: Duration = .seconds(1)

  var deadline: Instant? { [reviewAt, queue.nextRound].compactMap(\.self).min() }

  var isBusy: Bool { queue.isBusy || !pendingAborts.isEmpty }

  /// The next local clients to be aborted, at most so many.
  mutating func nextAborts(atMost count: Int) -> ArraySlice<LocalConnection> {
    defer { pendingAborts = pendingAborts.count > count ? pendingAborts.dropFirst(count) : [] }
    return pendingAborts.prefix(count)
  }

  mutating func serve(_ addresses: [IPAddress], at now: Instant) {
    let new: [IPAddress] = addresses.filter { served.insert($0).inserted }
    unsurveyed.formUnion(new)
    review(new, at: now)
  }

  mutating func release(_ addresses: Set<IPAddress>) {
    served.subtract(addresses)
    unsurveyed.subtract(addresses)
    for address in addresses { localClients[address] = nil }
    stop(addresses)
  }

  /// Leaves the clients of these nodes alone, and no longer those of any other.
  mutating func spare(_ nodes: [IPAddress: Set<WireID>], at now: Instant) {
    for (address, ids) in nodes { spared[address] = ids.isEmpty ? nil : ids }
    review(nodes.keys, at: now)
  }

  /// Leaves all clients of these VIPs alone, or no longer.
  mutating func hold(_ addresses: [IPAddress], _ isOn: Bool, at now: Instant) {
    guard !isOn else { return provisional.formUnion(addresses) }
    provisional.subtract(addresses)
    review(addresses, at: now)
  }

  /// Records whether a cloud is known to send these VIPs here.
  mutating func place(_ addresses: [IPAddress], isConfirmed: Bool) {
    guard isConfirmed else { return placed.subtract(addresses) }
    placed.formUnion(addresses)
    queue.restart(Set(addresses))
  }

  /// Sends no more tickles for these VIPs until the next review.
  mutating func stop(_ addresses: Set<IPAddress>) {
    for address in addresses { tickled[address] = nil }
    queue.cancel(addresses)
  }

  /// Has these VIPs looked at soon.
  mutating func review(_ addresses: some Sequence<IPAddress>, at now: Instant) {
    let relevant: [IPAddress] = addresses.filter(served.contains)
    guard !relevant.isEmpty else { return }
    pending.formUnion(relevant)
    (reviewAt, pause) = (min(reviewAt ?? now + Self.delay, now + Self.delay), Self.shortestPause)
  }

  /// Queues the tickles that have become due.
  mutating func advance(_ plan: ResetPlan, _ exchange: inout ListExchange, _ host: some ConnectionHost) {
    guard let due = reviewAt, due <= host.now else { return }
    survey(plan, host)
    pending.subtract(provisional)
    let replicas: [ConnectionList] = exchange.replicas
    let isListed: (LocalConnection) -> Bool = { client in
      replicas.contains { $0[client.address]?.contains(client.flow) == true }
    }
    // No forwarding helps a local client, whose packets stay on this host now.
    let local: ConnectionList = localClients.mapValues { Set($0.map(\.flow)) }
    var fresh: ConnectionList = untickled(plan, in: exchange.replicas(sparing: spared) + [local])
    for (address, clients) in localClients where fresh[address] == nil && clients.contains(where: isListed) {
      fresh[address] = []
    }
    let holders: [String: Holder] = fresh.isEmpty ? [:] : host.holders(of: plan.groups(of: fresh.keys))
    let holder: (IPAddress) -> Holder? = { plan.targets[$0].flatMap { holders[$0.group] } }
    // No host answers ARP for a routed VIP. Its clients are reset only if the routers send them here. A cloud answers
    // for any host.
    let unverified: [IPAddress] = fresh.keys.filter {
      holder($0) == .hereUnverified && plan.targets[$0]?.holdTime == nil && plan.targets[$0]?.isMovedByProvider != true
    }
    let before: Set<IPAddress> = answered.intersection(unverified)
    answered = unverified.isEmpty ? [] : host.answeredElsewhere(unverified)
    pending = answered.union(before)
    pending.formUnion(fresh.keys.filter { holder($0) == .contested })
    for (address, flows) in fresh where !pending.contains(address) {
      guard let target = plan.targets[address], [.here, .hereUnverified].contains(holder(address)) else { continue }
      pendingAborts += localClients[address]?.filter(isListed) ?? []
      localClients[address]?.removeAll(where: isListed)
      guard !flows.isEmpty else { continue }
      tickled[address, default: []].formUnion(flows)
      if let holdTime = target.holdTime {
        let pauses: [Duration] = TickleQueue.pausesForRouters(holdTime: holdTime)
        queue.add(flows, of: address, pauses: pauses, from: host.now + TickleQueue.delayForRouters)
      } else if target.isMovedByProvider {
        queue.add(flows, of: address, pauses: TickleQueue.pausesForCloud, awaitsCloud: !placed.contains(address))
      } else {
        queue.add(flows, of: address, pauses: target.isMovedByHook ? TickleQueue.pausesForHook : TickleQueue.pauses)
      }
    }
    exchange.dropOrphans {
      served.contains($0) && !pending.contains($0) && spared[$0] == nil && !provisional.contains($0)
    }
    (reviewAt, pause) = (pending.isEmpty ? nil : host.now + pause, min(pause * 2, Self.longestPause))
  }

  /// Forgets the tickled connections that no peer lists any more, so that their ports may be used again.
  mutating func prune(_ lists: [ConnectionList]) {
    for address in Array(tickled.keys) where localClients[address] == nil && lists.allSatisfy({ $0[address] == nil }) {
      tickled[address] = nil
    }
  }

  /// Clients on this host need no list, and are found however young they are.
  private mutating func survey(_ plan: ResetPlan, _ host: some ConnectionHost) {
    let addresses: Set<IPAddress> = unsurveyed.filter(plan.covers)
    unsurveyed = []
    guard !addresses.isEmpty, let found = host.connections(of: addresses, .sockets) else { return }
    let living: ConnectionList = found.served
    for connection in found where living[connection.address]?.contains(connection.flow) != true {
      guard plan.targets[connection.address]?.isBalanced(connection.flow) == false else { continue }
      localClients[connection.address, default: []].append(connection)
    }
  }

  private func untickled(_ plan: ResetPlan, in lists: [ConnectionList]) -> ConnectionList {
    var fresh: ConnectionList = [:]
    for list in lists {
      for (address, flows) in list where pending.contains(address) && served.contains(address) && plan.covers(address) {
        let rest: Set<Flow> = tickled[address].map(flows.subtracting) ?? flows
        if !rest.isEmpty { fresh[address] = fresh[address].map(rest.union) ?? rest }
      }
    }
    return fresh
  }
}
