// Routes and rules that come and go with addresses. They are there while one of their group's addresses is: added after the
// addresses and removed before them. Several groups may have the same one.
//
// The host's own entries stay as they are. If it has a route with the same destination, table and metric, an IPv4 route
// with a VIP as its source goes in front: the kernel removes that with the VIP, even if no process of Baton is left. Any
// other route stays away, and that is reported.

import Base
import Glibc
import System

/// Addresses, and the routes and rules that a host has with them.
package struct GroupRouting: Hashable, Sendable {
  package let addresses: [VirtualAddress]
  /// In the order in which they are added.
  package let entries: [RoutingEntry]

  package init(addresses: [VirtualAddress], entries: [RoutingEntry]) {
    (self.addresses, self.entries) = (addresses, entries)
  }
}

/// All that a host has with its virtual addresses.
package struct RoutingPlan: Hashable, Sendable {
  /// The groups that have routes or rules.
  package var groups: [GroupRouting] = []
  /// The addresses whose network gets no route on their account.
  package var withoutPrefixRoute: Set<VirtualAddress> = []
  /// The interfaces of those addresses that have a virtual MAC address.
  package var interfaces: [VirtualAddress: VirtualInterface] = [:]
  /// The kernel's number for the group of these interfaces, see `LeaseGate.interfaceGroup`.
  package var interfaceGroup: UInt32 = 0
  /// The addresses that keep their prefix where the host has no other address in their network.
  package var prefixed: Set<VirtualAddress> = []
  /// The node's own addresses. In their networks, no address keeps its prefix.
  package var nodeAddresses: Set<IPAddress> = []
  /// The options of the addresses that have any.
  package var options: [VirtualAddress.Identity: AddressOptions] = [:]

  package init(groups: [GroupRouting] = [], withoutPrefixRoute: Set<VirtualAddress> = []) {
    (self.groups, self.withoutPrefixRoute) = (groups, withoutPrefixRoute)
  }
}

/// What became of a route, a rule or a virtual service.
package enum RoutingNews: Hashable, Sendable, CustomStringConvertible {
  /// It cannot be added. That is tried again.
  case refused(RoutingEntry, Errno)
  /// It is there after all.
  case accepted(RoutingEntry)
  /// It was gone or changed, and is back.
  case restored(RoutingEntry)
  /// It cannot be removed.
  case remains(RoutingEntry, Errno)

  package var description: String {
    switch self {
    case .refused(let entry, let cause): "add \(entry): \(cause)"
    case .accepted(let entry): "\(entry) was added"
    case .restored(let entry): "\(entry) was missing; restored"
    case .remains(let entry, let cause): "remove \(entry): \(cause)"
    }
  }
}

/// The routes and rules of the groups, and which of them are there.
struct HostRouting: Sendable {
  private var groups: [GroupRouting] = []
  /// The routes that go in front of the host's own.
  private var leading: Set<VirtualRoute> = []
  private var installed: Set<RoutingEntry> = []
  /// The errors of wanted entries that are missing.
  private(set) var refused: [RoutingEntry: Errno] = [:]
  /// Events not yet collected.
  var news: [RoutingNews] = []

  /// When a refresh may compare everything with the kernel's tables again.
  private var pace: ReviewPace = .routes

  /// Whether there is nothing to do, now or later.
  var isIdle: Bool { groups.isEmpty }

  /// What is to be there, each once, in order.
  private func wanted(_ groups: [GroupRouting], _ isHeld: (VirtualAddress) -> Bool) -> [RoutingEntry] {
    groups.filter { $0.addresses.contains(where: isHeld) }
      .flatMap { group in
        // A route cannot be there without the address that it names as its source.
        let missing = Set(group.addresses.filter { !isHeld($0) }.map(\.address))
        return group.entries.filter { entry in
          if case .route(let route) = entry, let source = route.source { !missing.contains(source) } else { true }
        }
      }
      .uniqued()
  }

  /// Applies the new groups, and removes entries that none of them needs.
  mutating func configure(
    _ new: [GroupRouting],
    over socket: inout NetlinkSocket,
    while isHeld: (VirtualAddress) -> Bool
  ) {
    guard new != groups else { return }
    let former = groups.flatMap(\.entries)
    groups = new
    let sources = Set<IPAddress>(new.flatMap(\.addresses).map(\.address).filter { $0.family == .v4 })
    let routes: [VirtualRoute] = new.flatMap(\.entries).compactMap(\.asRoute)
    leading = Set(routes.filter { route in route.source.map { sources.contains($0) } ?? false })
    withdraw(former, over: &socket, while: isHeld)
    review(over: &socket, while: isHeld)
  }

  /// Compares everything with the kernel's tables, and puts right what is missing, changed or out of order.
  ///
  /// - Parameter isRefresh: Only a refresh puts a route in front again, since that causes an event, and so another review.
  mutating func review(
    isRefresh: Bool = false,
    over socket: inout NetlinkSocket,
    while isHeld: (VirtualAddress) -> Bool
  ) {
    let begun: Instant = BootClock.now
    let entries: [RoutingEntry] = wanted(groups, isHeld)
    if isRefresh { deleteShadowed(over: &socket) }
    install(entries.compactMap(\.asRoute), isCompared: true, over: &socket)
    install(entries.compactMap(\.asRule), over: &socket)
    pace.reviewed(from: begun, to: BootClock.now)
  }

  /// Adds what goes with addresses that were just added or refreshed.
  ///
  /// - Parameter isRefresh: Whether all of them were held before, so that no takeover waits for this.
  mutating func install(
    with addresses: [VirtualAddress],
    isRefresh: Bool,
    over socket: inout NetlinkSocket,
    while isHeld: (VirtualAddress) -> Bool
  ) {
    if isRefresh, pace.isDue(at: BootClock.now) { return review(isRefresh: true, over: &socket, while: isHeld) }
    let concerned = Set<VirtualAddress>(addresses)
    let entries: [RoutingEntry] = wanted(groups.filter { $0.addresses.contains(where: concerned.contains) }, isHeld)
    install(entries.compactMap(\.asRoute), isCompared: false, over: &socket)
    // A new rule may belong before those of other groups.
    if entries.contains(where: { $0.asRule != nil && !installed.contains($0) }) {
      install(wanted(groups, isHeld).compactMap(\.asRule), over: &socket)
    }
  }

  private mutating func install(_ rules: [VirtualRule], over socket: inout NetlinkSocket) {
    guard !rules.isEmpty else { return }
    for (rule, outcome) in zip(rules, HostRules.install(rules, over: &socket)) {
      let entry: RoutingEntry = .rule(rule)
      // A list that cannot be read now says nothing against a rule.
      if outcome?.code == EAGAIN, installed.contains(entry) { continue }
      if outcome?.code == EEXIST { installed.insert(entry) }
      note(entry, outcome)
    }
  }

  private mutating func install(_ routes: [VirtualRoute], isCompared: Bool, over socket: inout NetlinkSocket) {
    guard !routes.isEmpty else { return }
    var outcomes: [Errno?] = Self.add(routes, over: &socket)
    if isCompared { compare(routes, &outcomes, over: &socket) }
    // A route left by another Baton process or incarnation may be replaced. Another group's route stays.
    var taken: [Int] = routes.indices.filter { outcomes[$0]?.code == EEXIST && !installed.contains(.route(routes[$0])) }
    if !taken.isEmpty {
      let added: [VirtualRoute] = routes.indices.filter { outcomes[$0] == nil }.map { routes[$0] }
      let own = Set<VirtualRoute.Key>((installed.compactMap(\.asRoute) + added).map(\.place))
      taken.removeAll { own.contains(routes[$0].place) }
      let left: [Errno?] = Self.delete(taken.map { routes[$0] }, over: &socket)
      let free: [Int] = zip(taken, left).filter { $0.1 == nil }.map(\.0)
      for (number, outcome) in zip(free, Self.add(free.map { routes[$0] }, over: &socket)) {
        outcomes[number] = outcome
      }
      var used = Set<VirtualRoute.Key>(taken.filter { outcomes[$0] == nil }.map { routes[$0].place })
      for number in taken where leading.contains(routes[number]) && !used.contains(routes[number].place) {
        outcomes[number] = Self.add([routes[number]], mode: .prepend, over: &socket)[0]
        if outcomes[number] == nil { used.insert(routes[number].place) }
      }
    }
    for (route, outcome) in zip(routes, outcomes) { note(.route(route), outcome) }
  }

  /// Deletes the leading routes that have fallen behind a foreign one. The kernel cannot move a route, so they are added again.
  private func deleteShadowed(over socket: inout NetlinkSocket) {
    let routes: [VirtualRoute] = installed.compactMap(\.asRoute).filter { leading.contains($0) }
    guard !routes.isEmpty, let listed = try? InstalledRoute.tagged(.v4, over: &socket) else { return }
    let places: [VirtualRoute.Key: [InstalledRoute]] = Dictionary(grouping: listed, by: \.place)
    for route in routes {
      guard let found = places[route.place]?.first, found.isShadowed(over: &socket) else { continue }
      _ = Self.delete([route], over: &socket)
    }
  }

  /// Verifies installed routes that gave EEXIST. A changed route is restored; a route replaced by one without Baton's
  /// tag counts as missing.
  private mutating func compare(_ routes: [VirtualRoute], _ outcomes: inout [Errno?], over socket: inout NetlinkSocket)
  {
    let believed: [Int] = routes.indices.filter {
      outcomes[$0]?.code == EEXIST && installed.contains(.route(routes[$0]))
    }
    let query = InterfaceQuery(socket: socket.descriptor)
    for (family, numbers) in Dictionary(grouping: believed, by: { routes[$0].family }) {
      guard let listed = try? InstalledRoute.tagged(family, over: &socket) else { continue }
      let places: [VirtualRoute.Key: [InstalledRoute]] = Dictionary(grouping: listed, by: \.place)
      for number in numbers {
        let route: VirtualRoute = routes[number]
        let found: [InstalledRoute] = places[route.place] ?? []
        if found.contains(where: { $0.matches(route, query) }) { continue }
        if leading.contains(route) {
          // A replacement could hit the host's own route.
          _ = Self.delete(found.compactMap { $0.version(of: route) }, over: &socket)
          outcomes[number] = Self.add([route], mode: .prepend, over: &socket)[0]
        } else if found.isEmpty {
          installed.remove(.route(route))
        } else {
          outcomes[number] = Self.add([route], mode: .replace, over: &socket)[0]
        }
      }
    }
  }

  private mutating func note(_ entry: RoutingEntry, _ outcome: Errno?) {
    let wasThere = installed.contains(entry)
    if let outcome, !(wasThere && outcome.code == EEXIST) {
      installed.remove(entry)
      let cause = outcome.code == EEXIST ? Errno(code: EEXIST, detail: Self.explanation(of: entry)) : outcome
      if refused.updateValue(cause, forKey: entry)?.code != cause.code { news.append(.refused(entry, cause)) }
      return
    }
    installed.insert(entry)
    if refused.removeValue(forKey: entry) != nil {
      news.append(.accepted(entry))
    } else if wasThere, outcome == nil {
      news.append(.restored(entry))
    }
  }

  private static func explanation(of entry: RoutingEntry) -> String {
    guard let route = entry.asRoute else { return "it is already configured outside Baton" }
    // IPv6 takes a metric of 0 for its default.
    let lowest: UInt32 = route.family == .v4 ? 0 : 1
    let advice: String =
      if route.place.metric > lowest {
        "give Baton's a `metric` from \(lowest) to \(route.place.metric - 1)"
      } else if route.family == .v4, route.source == nil {
        "give that route a higher metric, or Baton's a VIP as its `source`"
      } else {
        "give that route a higher metric"
      }
    return "this host has another route to the same destination, which is left alone; \(advice)"
  }

  /// Removes what is to go with addresses that are about to go.
  mutating func withdraw(over socket: inout NetlinkSocket, while isHeld: (VirtualAddress) -> Bool) {
    withdraw(groups.flatMap(\.entries), over: &socket, while: isHeld)
  }

  private mutating func withdraw(
    _ entries: [RoutingEntry],
    over socket: inout NetlinkSocket,
    while isHeld: (VirtualAddress) -> Bool
  ) {
    let staying = Set(wanted(groups, isHeld))
    for entry in refused.keys where !staying.contains(entry) { refused[entry] = nil }
    var gone: [RoutingEntry] = []
    for entry in entries where !staying.contains(entry) && installed.remove(entry) != nil { gone.append(entry) }
    gone.reverse()
    for (entry, outcome) in zip(gone, Self.remove(gone, over: &socket)) {
      if let outcome, !Self.isAbsence(outcome) { news.append(.remains(entry, outcome)) }
    }
  }

  // MARK: Requests

  private static func add(
    _ routes: [VirtualRoute],
    mode: RoutingRequest.Mode = .exclusive,
    over socket: inout NetlinkSocket
  ) -> [Errno?] {
    let query = InterfaceQuery(socket: socket.descriptor)
    return socket.perform(count: routes.count) { number throws(Errno) in
      try RoutingRequest(route: routes[number]).add(query, mode: mode)
    }
  }

  private static func delete(_ routes: [VirtualRoute], over socket: inout NetlinkSocket) -> [Errno?] {
    socket.perform(count: routes.count) { number throws(Errno) in try RoutingRequest(route: routes[number]).delete() }
  }

  /// Removes those rules and then those routes that have Baton's tag. Interfaces are none of them.
  static func remove(_ entries: [RoutingEntry], over socket: inout NetlinkSocket) -> [Errno?] {
    var rules: ArraySlice<Errno?> = HostRules.remove(entries.compactMap(\.asRule), over: &socket)[...]
    var routes: ArraySlice<Errno?> = delete(entries.compactMap(\.asRoute), over: &socket)[...]
    return entries.map { (entry: RoutingEntry) -> Errno? in
      switch entry {
      case .rule: rules.removeFirst()
      case .route: routes.removeFirst()
      case .interface, .service, .sync: Errno(code: EOPNOTSUPP)
      }
    }
  }

  /// Whether a refusal to remove something says that it is not there.
  static func isAbsence(_ cause: Errno) -> Bool {
    [ESRCH, ENOENT, ENODEV, EAFNOSUPPORT, EOPNOTSUPP].contains(cause.code)
  }
}

extension RoutingEntry {
  fileprivate var asRoute: VirtualRoute? { if case .route(let route) = self { route } else { nil } }
  fileprivate var asRule: VirtualRule? { if case .rule(let rule) = self { rule } else { nil } }
}
