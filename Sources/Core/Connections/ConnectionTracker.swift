// Ends the TCP connections that a move has broken, so that no client waits for an answer that cannot come. It follows
// the election and has no say in it. Docs/Design/Connections.md explains the whole.
//
//     holder        lists its connections regularly, and replicates the differences         ListExchange
//     old holder    lists them once more, and aborts them when another host serves          Releases
//     every node    lists broken connections until masters have had time to tickle them     BrokenFlows
//     new holder    tickles what any node lists, unless it lives here                       Takeovers
//
// A draining node still counts as a holder, and the new holder spares its list for as long as it forwards to that node.
// In the default drain, that goes only for the web's ports; for all others, the node is an old holder.
// While a takeover is provisional, the old holder aborts nothing and the new one sends no tickles.

import Base

/// What the election has done.
package enum ConnectionNotice: Sendable {
  case adding([VirtualAddress])
  case announcing([VirtualAddress])
  /// The VIPs stay for their open connections, while another node serves them.
  case draining([VirtualAddress])
  case removing([VirtualAddress])
  /// The nodes to which this host's kernel now forwards the packets of some VIPs; none where that has ended.
  case forwarding([IPAddress: Set<WireID>], isDefault: Bool = false)
  /// Whether the takeover of these VIPs is provisional.
  case holdingClients([VirtualAddress], Bool)
  /// Whether this node waits for a group to come back.
  case keepingSockets(group: String, Bool)
  /// Another node, or a VRRP router, is master of a group.
  case masterSeen(group: String)
  /// Another node is master of a group, and so is this one.
  case rivalSeen(group: String)
  /// A cloud is known to send these VIPs here, or that is not known any more.
  case placement([IPAddress], isConfirmed: Bool)
}

/// How many connections of a group this node has reset.
package struct ResetCount: Hashable, Sendable {
  /// Sockets and conntrack entries, as the old holder.
  package var aborted: UInt64 = 0
  /// Clients, as the new holder or in its place.
  package var tickled: UInt64 = 0

  package init(aborted: UInt64 = 0, tickled: UInt64 = 0) { (self.aborted, self.tickled) = (aborted, tickled) }

  package static func + (a: ResetCount, b: ResetCount) -> ResetCount {
    ResetCount(aborted: a.aborted + b.aborted, tickled: a.tickled + b.tickled)
  }
}

/// The connections of one node's VIPs.
package struct ConnectionTracker {
  private var plan = ResetPlan()
  /// The VIPs that are here or about to be, whether in the plan or not: a reload may add them to it.
  private var held: Set<IPAddress> = []
  private var listAt: Instant?
  /// Whether the last listing was left out because no peer would have got it.
  private var hasSkippedListing: Bool = false
  private var reviewAt: Instant?
  private var exchange = ListExchange()
  private var releases = Releases()
  private var takeovers = Takeovers()
  /// The resets that have not been reported, by group, and when they are.
  private var unreported: [String: ResetCount] = [:]
  private var reportAt: Instant?

  /// The resets of one move come in portions, and are reported together.
  static let reportDelay: Duration = .milliseconds(250)
  /// How many connections are aborted or tickled before the tracker looks for news.
  static let slice: Int = 256

  package init() {}

  // MARK: Inputs

  package mutating func configure(_ plan: ResetPlan) {
    let dropped = Set<IPAddress>(self.plan.targets.keys.filter { !plan.covers($0) })
    self.plan = plan
    exchange.publish([:], for: dropped)
    releases.keep(plan)
    takeovers.stop(dropped)
  }

  /// - Parameters:
  ///   - peers: The incarnations that the heartbeats have admitted.
  ///   - recipients: The peers that are alive, may take a group over and understand lists.
  package mutating func meet(_ peers: [ListPeer], recipients: Set<WireID>) {
    exchange.meet(peers, recipients: recipients, told: takeovers.told)
  }

  /// Takes an authentic message to this incarnation.
  package mutating func receive(_ message: ListMessage, from peer: ListPeer, at now: Instant) {
    takeovers.review(exchange.receive(message, from: peer), at: now)
  }

  /// Takes notices in their order. Those of thousands of groups cost little more together than one.
  package mutating func follow(_ notices: [ConnectionNotice], at now: Instant) {
    var (mastered, contested): (Set<String>, Set<String>) = ([], [])
    var removed: Set<IPAddress> = []
    var added: Set<IPAddress> = []
    for notice in notices {
      switch notice {
      case .adding(let addresses):
        // Masters seen before the VIPs came back still count.
        noteMasters(of: &mastered, at: now)
        held.formUnion(addresses.lazy.map(\.address))
        added.formUnion(addresses.lazy.map(\.address))
        for virtual in addresses { releases.regain(virtual.address) }
      case .announcing(let addresses):
        if !removed.isEmpty { takeovers.release(Swift.exchange(&removed, with: [])) }
        takeovers.serve(addresses.map(\.address), at: now)
      case .draining(let addresses):
        removed.formUnion(addresses.lazy.map(\.address))
        for virtual in addresses where plan.drainsByDefault(virtual.address) {
          releases.releaseUndrained(of: virtual.address, at: now)
        }
      case .forwarding(let nodes, let isDefault): takeovers.spare(nodes, isDefault: isDefault, at: now)
      case .removing(let addresses):
        for virtual in addresses {
          releases.release(virtual.address, wasHeld: held.remove(virtual.address) != nil, at: now)
          removed.insert(virtual.address)
        }
      case .holdingClients(let addresses, let isOn): takeovers.hold(addresses.map(\.address), isOn, at: now)
      case .keepingSockets(let group, true): releases.spare(group)
      case .keepingSockets(let group, false): if releases.stopSparing(group) { mastered.insert(group) }
      case .masterSeen(let group): if !releases.postpone(masterOf: group) { mastered.insert(group) }
      case .rivalSeen(let group): contested.insert(group)
      case .placement(let addresses, let isConfirmed): takeovers.place(addresses, isConfirmed: isConfirmed)
      }
    }
    if !removed.isEmpty { takeovers.release(removed) }
    if !added.isEmpty { exchange.noteMoves(where: added.contains) }
    noteMasters(of: &mastered, at: now)
    guard !contested.isEmpty else { return }
    let addresses = Set<IPAddress>(plan.targets.lazy.filter { contested.contains($0.value.group) }.map(\.key))
    exchange.noteMoves(where: addresses.contains)
    takeovers.stop(addresses)
    takeovers.review(addresses, at: now)
  }

  private mutating func noteMasters(of groups: inout Set<String>, at now: Instant) {
    guard !groups.isEmpty else { return }
    let seen: Set<String> = Swift.exchange(&groups, with: [])
    releases.noteMasters(of: seen, plan, &exchange, at: now)
    exchange.noteMoves { [plan] in plan.targets[$0].map { seen.contains($0.group) } ?? true }
  }

  /// Does the old holder's part without delay, because the agent is about to end. `isFinished` says when that is done.
  package mutating func leave(_ host: some ConnectionHost) {
    releases.hurry(at: host.now)
    releases.advance(plan, &exchange, host)
  }

  /// Counts the connections that keep a drain going; nil when the kernel does not say. The peers get them too, so that
  /// they do not tickle finished ones when the drain ends.
  ///
  /// - Parameter master: The addresses of the node that serves the VIPs now. Its own clients cannot reach this host any
  ///   more.
  package mutating func count(_ vips: [IPAddress], master: [IPAddress], _ host: some ConnectionHost) -> Int? {
    // Nothing is forwarded for a link-local VIP, and its list must stay as it is.
    let addresses = Set<IPAddress>(vips.filter { held.contains($0) && !$0.isLinkLocal })
    guard !addresses.isEmpty else { return 0 }
    guard let open = host.connections(of: addresses, .draining)?.served else { return nil }
    let listed: Set<IPAddress> = addresses.filter(plan.covers)
    exchange.publish(open.filter { listed.contains($0.key) }, for: listed)
    return open.reduce(0) { (sum: Int, entry: (key: IPAddress, value: Set<Flow>)) in
      let isDefault: Bool = plan.drainsByDefault(entry.key)
      return sum
        + entry.value.count { $0.isDrained(byDefault: isDefault) && !master.contains($0.remote(entry.key.family)) }
    }
  }

  // MARK: Work

  /// Does a bounded part of what is due.
  ///
  /// - Returns: When to be called again; nil when only an input can bring work.
  package mutating func advance(_ host: some ConnectionHost) -> Instant? {
    releases.advance(plan, &exchange, host)
    takeovers.advance(plan, exchange, host)
    reviewBroken(host)
    list(host)
    exchange.transmit(host)
    abort(host)
    tickle(host)
    if releases.isAborting || takeovers.isBusy { return host.now }
    return [listAt, reviewAt, reportAt, releases.deadline, takeovers.deadline, exchange.deadline].compactMap(\.self)
      .min()
  }

  private mutating func reviewBroken(_ host: some ConnectionHost) {
    guard !exchange.broken.isEmpty else { return reviewAt = nil }
    guard let due = reviewAt else { return reviewAt = host.now + BrokenFlows.reviewInterval }
    guard due <= host.now else { return }
    let addresses: Set<IPAddress> = exchange.broken.addresses
    let holders: [String: Holder] = host.holders(of: plan.groups(of: addresses))
    let served: Set<IPAddress> = addresses.filter { (address: IPAddress) in
      guard let group = plan.targets[address]?.group, let holder = holders[group] else { return false }
      switch holder {
      case .here: return takeovers.mayTickle(address)
      case .hereUnverified: return takeovers.mayTickle(address) && exchange.hasRecipients
      case .elsewhere, .elsewhereWithoutList:
        // A master leaves this node's list alone during its drain or its hiccup.
        return !held.contains(address) && !releases.isSparing(group) && !exchange.isStalled
      case .contested, .nobody: return false
      }
    }
    exchange.reviewBroken(served: served, plan)
    reviewAt = host.now + BrokenFlows.reviewInterval
  }

  private mutating func list(_ host: some ConnectionHost) {
    guard !held.isEmpty, !plan.targets.isEmpty else { return listAt = nil }
    let begun: Instant = host.now
    guard let due = listAt else { return listAt = begun + ListingPace.shortestPeriod }
    guard due <= begun || hasSkippedListing && exchange.hasRecipients else { return }
    hasSkippedListing = !exchange.hasRecipients
    let addresses: Set<IPAddress> = held.filter(plan.covers)
    if addresses.isEmpty || !exchange.hasRecipients {
      exchange.publish([:], for: addresses)
    } else if let found = host.connections(of: addresses, .served) {
      exchange.publish(found.served, for: addresses)
    }
    takeovers.prune(exchange.candidates())
    // Connections to containers have no socket in this namespace.
    let period: Duration = ListingPace.period(
      after: host.now - begun,
      sockets: max(host.socketCount, exchange.own.total)
    )
    listAt = begun + period
  }

  private mutating func abort(_ host: some ConnectionHost) {
    guard releases.isAborting else { return }
    let pendingAborts: ArraySlice<LocalConnection> = releases.nextAborts(atMost: Self.slice)
    for connection in host.abort(pendingAborts) { count(ResetCount(aborted: 1), for: connection.address) }
    // Any host may send the tickle: the client's answer goes to the new holder, whose kernel resets it.
    let served: ConnectionList = Array(pendingAborts).served
    let holders: [String: Holder] = host.holders(of: plan.groups(of: served.keys))
    for (address, flows) in served where plan.targets[address].flatMap({ holders[$0.group] }) == .elsewhereWithoutList {
      takeovers.queue.add(flows, of: address, pauses: TickleQueue.pauses)
    }
    if !unreported.isEmpty { reportAt = host.now + Self.reportDelay }
  }

  private mutating func tickle(_ host: some ConnectionHost) {
    // These are counted with their tickles.
    let clients: ArraySlice<LocalConnection> = takeovers.nextAborts(atMost: Self.slice)
    if !clients.isEmpty { _ = host.abort(clients) }
    var room: Int = Self.slice
    while room > 0, let slice = takeovers.queue.next(atMost: room, at: host.now) {
      room -= slice.flows.count
      let sent: Int = host.tickle(slice.flows, of: slice.address, with: slice.tickle)
      guard slice.isFirst, sent > 0 else { continue }
      count(ResetCount(tickled: UInt64(sent)), for: slice.address)
      reportAt = host.now + Self.reportDelay
    }
  }

  private mutating func count(_ more: ResetCount, for address: IPAddress) {
    guard let group = plan.targets[address]?.group else { return }
    unreported[group] = unreported[group, default: ResetCount()] + more
  }

  // MARK: Results

  /// The resets since the last report, by group, once no more are expected; or whatever there is, without a time.
  package mutating func takeResets(at now: Instant?) -> [String: ResetCount] {
    guard let due = reportAt, now.map({ due <= $0 }) ?? true else { return [:] }
    defer { (unreported, reportAt) = ([:], nil) }
    return unreported
  }

  /// How many connections are listed, by group: this node's for the VIPs that it has, and its peers' for the others.
  package var listed: [String: Int] {
    var counts: [String: Int] = [:]
    for (list, isOwn) in [(exchange.own, true)] + exchange.replicas.map({ ($0, false) }) {
      for (address, flows) in list where held.contains(address) == isOwn {
        if let group = plan.targets[address]?.group { counts[group, default: 0] += flows.count }
      }
    }
    return counts
  }

  /// Whether there have been more connections than a list takes.
  package var hasOverflowed: Bool { exchange.hasOverflowed }

  /// Whether a round of tickles is under way.
  package var isTickling: Bool { takeovers.queue.isBusy }

  /// Whether the peers have the last list, and nothing is left to abort or tickle now.
  package var isFinished: Bool { exchange.isSettled && !releases.isAborting && !takeovers.isBusy }
}
