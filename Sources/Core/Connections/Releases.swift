// The old holder's part. When a VIP leaves, its connections are listed one last time. They are ended only once another
// host serves the VIP: should it come back first, they go on as if nothing had happened.

import Base

/// The VIPs that have left this host, and what they left behind.
struct Releases {
  private struct Release {
    /// Nil for what an earlier incarnation left.
    let time: Instant?
    /// Whether the VIP stays for the default drain, whose connections are no leftovers.
    var isDraining: Bool = false
    var leftovers: [LocalConnection] = []
  }

  private var unlisted: [IPAddress: Release] = [:]
  private var listAt: Instant?
  /// Released VIPs that no host is known to have taken.
  private var untaken: [IPAddress: Release] = [:]
  /// The NAT connections that this incarnation found at its start, and how often the peers' lists were searched for them.
  private var inherited: [IPAddress: (connections: [LocalConnection], searches: Int)] = [:]
  private var askAt: Instant?
  /// The groups that may come back after a hiccup, and whether another master has been seen meanwhile.
  private var spared: [String: Bool] = [:]
  /// What is to be ended.
  private var pendingAborts: ArraySlice<LocalConnection> = []

  /// How long the listing leaves the processor to the move.
  static let listingDelay: Duration = .milliseconds(5)
  /// A successor calls itself master before its kernel has accepted the VIPs. If that fails, they are back by then.
  static let confirmation: Duration = .milliseconds(50)
  /// After so long, a successor is believed at once: it may have served unheard, and be about to give the VIPs back.
  static let longAbsence: Duration = .seconds(1)
  static let askingInterval: Duration = .seconds(1)
  /// A master's list has arrived after so many intervals.
  static let mostSearches: Int = 5

  var deadline: Instant? { [listAt, askAt].compactMap(\.self).min() }
  var isAborting: Bool { !pendingAborts.isEmpty }

  /// - Parameter wasHeld: Whether this incarnation had it.
  mutating func release(_ address: IPAddress, wasHeld: Bool, at now: Instant) {
    guard wasHeld || untaken[address] == nil else { return }
    unlisted[address] = unlisted[address] ?? Release(time: wasHeld ? now : nil)
    unlisted[address]?.isDraining = false
    listAt = listAt ?? now + Self.listingDelay
  }

  /// Releases the connections that the default drain does not keep.
  mutating func releaseUndrained(of address: IPAddress, at now: Instant) {
    unlisted[address] = Release(time: now, isDraining: true)
    listAt = listAt ?? now + Self.listingDelay
  }

  /// The VIP is back. Connections marked for abort stay marked, since their clients may have been reset.
  mutating func regain(_ address: IPAddress) {
    unlisted[address] = nil
    untaken[address] = nil
    inherited[address] = nil
  }

  /// Another node is seen to be master of some groups.
  mutating func noteMasters(of groups: Set<String>, _ plan: ResetPlan, _ exchange: inout ListExchange, at now: Instant)
  {
    for (address, release) in untaken where plan.targets[address].map({ groups.contains($0.group) }) == true {
      if release.time.map({ now - $0 >= Self.longAbsence }) ?? true {
        take(address, &exchange)
      } else {
        askAt = min(askAt ?? now + Self.confirmation, now + Self.confirmation)
      }
    }
  }

  /// Aborts nothing of a group, even if another host serves it.
  mutating func spare(_ group: String) { spared[group] = false }

  func isSparing(_ group: String) -> Bool { spared[group] != nil }

  /// Whether a group is spared, so that another master counts only afterwards.
  mutating func postpone(masterOf group: String) -> Bool {
    guard spared[group] != nil else { return false }
    spared[group] = true
    return true
  }

  /// - Returns: Whether another master was seen while the group was spared.
  mutating func stopSparing(_ group: String) -> Bool { spared.removeValue(forKey: group) ?? false }

  /// Waits for nothing any more: the agent is about to end.
  mutating func hurry(at now: Instant) {
    if listAt != nil { listAt = now }
    askAt = now
  }

  /// Does what is due, but for the aborts.
  mutating func advance(_ plan: ResetPlan, _ exchange: inout ListExchange, _ host: some ConnectionHost) {
    if let listAt, listAt <= host.now { list(plan, &exchange, host) }
    if let askAt, askAt <= host.now { ask(plan, &exchange, host) }
  }

  /// The next connections to be ended, at most so many.
  mutating func nextAborts(atMost count: Int) -> ArraySlice<LocalConnection> {
    defer { pendingAborts = pendingAborts.count > count ? pendingAborts.dropFirst(count) : [] }
    return pendingAborts.prefix(count)
  }

  private mutating func list(_ plan: ResetPlan, _ exchange: inout ListExchange, _ host: some ConnectionHost) {
    var releases: [IPAddress: Release] = unlisted.filter { plan.covers($0.key) }
    (unlisted, listAt) = ([:], nil)
    guard !releases.isEmpty else { return }
    // A NAT entry needs no VIP on this host. So an entry found at the start may be a standby's, and in use.
    let all: [LocalConnection] = host.connections(of: Set(releases.keys), .all) ?? []
    let isDoubtful: (LocalConnection) -> Bool = { [releases] in
      $0.kind == .translation && releases[$0.address]?.time == nil
    }
    inherit(all.filter(isDoubtful).served, among: all, at: host.now)
    let found: [LocalConnection] = all.filter { !isDoubtful($0) }
    let served: ConnectionList = found.served
    // A local client without its other end here has already reached the successor, or a virtual service.
    for connection in found where served[connection.address]?.contains(connection.flow) == true {
      if releases[connection.address]?.isDraining == true, connection.flow.isDrained(byDefault: true) { continue }
      releases[connection.address]?.leftovers.append(connection)
    }
    // Asked after the listing: while the address is here, a connection may be new and well.
    let gone = Set<IPAddress>(served.keys.filter { !host.has($0) })
    // The last routine list is kept as well. A service that has closed a socket since the release could not tell its
    // client.
    let last: ConnectionList = exchange.own.filter { releases[$0.key] != nil }.merging(served) { $0.union($1) }
    exchange.publish(last, for: Set(releases.keys))
    for address in last.keys {
      guard let release = releases[address] else { continue }
      untaken[address] = gone.contains(address) || release.isDraining ? release : Release(time: release.time)
      let due: Instant = release.time.map { $0 + Self.confirmation } ?? host.now
      askAt = min(askAt ?? due, due)
    }
  }

  private mutating func inherit(_ flows: ConnectionList, among all: [LocalConnection], at now: Instant) {
    for address in flows.keys { inherited[address] = ([], 0) }
    for connection in all
    where connection.kind != .service && flows[connection.address]?.contains(connection.flow) == true {
      inherited[connection.address]?.connections.append(connection)
    }
    if !flows.isEmpty { askAt = min(askAt ?? now, now) }
  }

  /// Ends the inherited connections that a peer lists, since a peer has them from the list of this host's last agent.
  private mutating func takeInherited(_ address: IPAddress, listedIn lists: [ConnectionList]) {
    guard let (connections, searches) = inherited.removeValue(forKey: address) else { return }
    let isListed: (LocalConnection) -> Bool = { connection in
      lists.contains { $0[address]?.contains(connection.flow) == true }
    }
    pendingAborts += connections.filter(isListed)
    let rest: [LocalConnection] = connections.filter { !isListed($0) }
    if !rest.isEmpty, searches < Self.mostSearches { inherited[address] = (rest, searches + 1) }
  }

  private mutating func ask(_ plan: ResetPlan, _ exchange: inout ListExchange, _ host: some ConnectionHost) {
    let addresses: Set<IPAddress> = Set(untaken.keys).union(inherited.keys)
    let groups: Set<String> = plan.groups(of: addresses).filter { spared[$0] == nil }
    let holders: [String: Holder] = groups.isEmpty ? [:] : host.holders(of: groups)
    let now: Instant = host.now
    for address in addresses {
      let holder: Holder? = plan.targets[address].flatMap { holders[$0.group] }
      guard holder == .elsewhere || holder == .elsewhereWithoutList else { continue }
      take(address, &exchange)
      takeInherited(address, listedIn: exchange.replicas)
    }
    askAt = untaken.isEmpty && inherited.isEmpty ? nil : now + Self.askingInterval
  }

  private mutating func take(_ address: IPAddress, _ exchange: inout ListExchange) {
    guard let release = untaken.removeValue(forKey: address) else { return }
    pendingAborts += release.leftovers
    exchange.markBroken(address, isDraining: release.isDraining)
  }

  /// Forgets the VIPs that are not in the plan.
  mutating func keep(_ plan: ResetPlan) {
    untaken = untaken.filter { plan.covers($0.key) }
    inherited = inherited.filter { plan.covers($0.key) }
  }
}
