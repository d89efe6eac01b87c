// The new holder's part. Every entry that a peer lists for a VIP that this node serves alone is a connection that has
// lost its server, and is tickled. That holds for a list that was here before the takeover and for one that arrives
// after it, and for this node's `BrokenFlows`. The exceptions are a connection that lives here, a peer that drains, whose
// connections are alive for as long as this host forwards to it, and a takeover that is still provisional.

import Base

/// The nodes to which this host forwards the packets of a VIP.
struct Drainers {
  let nodes: Set<WireID>
  /// Whether it forwards only those of the default drain.
  let isDefault: Bool
}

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
  /// The VIPs whose rounds began while no peer was heard. This host may have been cut off, and reached no client.
  private var unwitnessed: Set<IPAddress> = []
  /// The nodes that this host forwards to.
  private var spared: [IPAddress: Drainers] = [:]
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

  /// The connections that have had all their rounds.
  var told: ConnectionList {
    let unfinished: Set<IPAddress> = queue.addresses.union(unwitnessed)
    return tickled.filter { !unfinished.contains($0.key) }
  }

  /// Whether this node serves a VIP, and nothing holds back its tickles.
  func mayTickle(_ address: IPAddress) -> Bool {
    served.contains(address) && !answered.contains(address) && spared[address] == nil && !provisional.contains(address)
  }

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
  mutating func spare(_ nodes: [IPAddress: Set<WireID>], isDefault: Bool, at now: Instant) {
    for (address, ids) in nodes { spared[address] = ids.isEmpty ? nil : Drainers(nodes: ids, isDefault: isDefault) }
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
    unwitnessed.subtract(addresses)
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
  mutating func advance(_ plan: ResetPlan, _ exchange: ListExchange, _ host: some ConnectionHost) {
    if let reviewAt, reviewAt <= host.now { queueFresh(plan, exchange, host) }
    if exchange.hasRecipients, !unwitnessed.isEmpty { repeatUnwitnessed(plan, exchange, at: host.now) }
    beginRounds(plan, host)
  }

  private mutating func queueFresh(_ plan: ResetPlan, _ exchange: ListExchange, _ host: some ConnectionHost) {
    survey(plan, host)
    pending.subtract(provisional)
    let candidates: [ConnectionList] = exchange.candidates()
    let isListed: (LocalConnection) -> Bool = { client in
      candidates.contains { $0[client.address]?.contains(client.flow) == true }
    }
    // No forwarding helps a local client, whose packets stay on this host now.
    let local: ConnectionList = localClients.mapValues { Set($0.map(\.flow)) }
    var fresh: ConnectionList = untickled(
      plan,
      in: exchange.candidates(sparing: spared) + [local],
      living: exchange.own
    )
    for (address, clients) in localClients where fresh[address] == nil && clients.contains(where: isListed) {
      fresh[address] = []
    }
    let holders: [String: Holder] = fresh.isEmpty ? [:] : host.holders(of: plan.groups(of: fresh.keys))
    let holder: (IPAddress) -> Holder? = { plan.targets[$0].flatMap { holders[$0.group] } }
    let unverified: [IPAddress] = fresh.keys.filter { holder($0) == .hereUnverified && plan.isOnLink($0) }
    let before: Set<IPAddress> = answered.intersection(unverified)
    answered = unverified.isEmpty ? [] : host.answeredElsewhere(unverified)
    pending = answered.union(before)
    pending.formUnion(fresh.keys.filter { holder($0) == .contested })
    let aborted: ConnectionList = exchange.broken.aborted
    var clients: [LocalConnection] = []
    for (address, flows) in fresh where !pending.contains(address) {
      guard let target = plan.targets[address], [.here, .hereUnverified].contains(holder(address)) else { continue }
      clients += localClients[address]?.filter(isListed) ?? []
      localClients[address]?.removeAll(where: isListed)
      guard !flows.isEmpty else { continue }
      tickled[address, default: []].formUnion(flows)
      if holder(address) == .hereUnverified, !exchange.hasRecipients { unwitnessed.insert(address) }
      let start: Instant? = target.holdTime == nil ? nil : host.now + TickleQueue.delayForRouters
      let counted: Set<Flow> = aborted[address]?.intersection(flows) ?? []
      enqueue(flows.subtracting(counted), target, isFirst: true, from: start)
      enqueue(counted, target, isFirst: false, from: start)
    }
    abort(clients, host)
    (reviewAt, pause) = (pending.isEmpty ? nil : host.now + pause, min(pause * 2, Self.longestPause))
  }

  private mutating func enqueue(_ flows: Set<Flow>, _ target: ResetPlan.Target, isFirst: Bool, from start: Instant?) {
    let address: IPAddress = target.address.address
    let awaitsCloud: Bool = target.isMovedByProvider && !placed.contains(address)
    queue.add(flows, of: address, pauses: target.pauses, awaitsCloud: awaitsCloud, isFirst: isFirst, from: start)
  }

  /// Spares the clients of local containers. The survey misses their other end, and the peers list them after a restart.
  private mutating func abort(_ clients: [LocalConnection], _ host: some ConnectionHost) {
    guard !clients.isEmpty else { return }
    let living: ConnectionList = host.connections(of: Set(clients.map(\.address)), .all)?.served ?? [:]
    pendingAborts += clients.filter { living[$0.address]?.contains($0.flow) != true }
  }

  /// The pause gives a peer that has returned the time to say that it is master.
  private mutating func repeatUnwitnessed(_ plan: ResetPlan, _ exchange: ListExchange, at now: Instant) {
    for address in unwitnessed {
      guard let target = plan.targets[address], let flows = tickled[address] else { continue }
      enqueue(flows.subtracting(exchange.own[address] ?? []), target, isFirst: false, from: now + Self.longestPause)
    }
    unwitnessed = []
  }

  /// Looks for another master before each round. This host may have been cut off when it last looked.
  private mutating func beginRounds(_ plan: ResetPlan, _ host: some ConnectionHost) {
    let due: Set<IPAddress> = queue.beginRounds(at: host.now).intersection(served)
    guard !due.isEmpty else { return }
    let holders: [String: Holder] = host.holders(of: plan.groups(of: due))
    let holder: (IPAddress) -> Holder? = { plan.targets[$0].flatMap { holders[$0.group] } }
    let unverified: [IPAddress] = due.filter { holder($0) == .hereUnverified && plan.isOnLink($0) }
    if !unverified.isEmpty { answered.formUnion(host.answeredElsewhere(unverified)) }
    let contested: Set<IPAddress> = due.filter { holder($0) == .contested || answered.contains($0) }
    guard !contested.isEmpty else { return }
    stop(contested)
    review(contested, at: host.now)
  }

  /// Forgets the tickled connections that no node lists any more, so that their ports may be used again.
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

  private func untickled(_ plan: ResetPlan, in lists: [ConnectionList], living: ConnectionList) -> ConnectionList {
    var fresh: ConnectionList = [:]
    for list in lists {
      for (address, flows) in list where pending.contains(address) && served.contains(address) && plan.covers(address) {
        let rest: Set<Flow> = flows.subtracting(tickled[address] ?? []).subtracting(living[address] ?? [])
        if !rest.isEmpty { fresh[address] = fresh[address].map(rest.union) ?? rest }
      }
    }
    return fresh
  }
}
