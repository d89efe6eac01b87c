// Changes the host's addresses over one socket. Addresses that this process added are tracked by interface index, which
// survives a rename. Others are looked up, and removed only if they have Baton's tag.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The addresses of a host, and which of them are held.
struct HostAddresses: ~Copyable, Sendable {
  private var socket: NetlinkSocket
  /// The indexes of the interfaces that have what this process put there.
  private var held: [VirtualAddress: Int32] = [:]
  /// For addresses that drain with a virtual MAC address, the interface below, by which their answers leave.
  private var detours: [VirtualAddress: Int32] = [:]
  /// Whether `AddressOrder` has failed, so that the next refresh tries again.
  private var isOrderUnsettled = false
  private var routes = SubnetRoutes()
  private(set) var routing = HostRouting()
  private var interfaces = HostInterfaces()
  private var services: HostServices

  init() throws(Errno) {
    let socket = try NetlinkSocket()
    let services = try HostServices()
    self.socket = socket
    self.services = services
    warmUp()
  }

  /// Goes through an addition, and adds nothing. Swift's runtime searches for each generic type when it is first used, which would
  /// make a standby's first takeover a millisecond longer.
  private mutating func warmUp() {
    let address = VirtualAddress(address: IPAddress(v4: 0), prefixLength: 8, interface: "lo")
    _ = try? places(of: [address]).index(of: address)
    routes.note(address, on: 0)
    _ = routes.forget(address, on: 0)
    _ = add([], lifetime: nil)
  }

  mutating func addresses() throws(Errno) -> [InstalledAddress] {
    let names = Dictionary(try links().map { ($0.index, $0.name) }, uniquingKeysWith: { first, _ in first })
    return try socket.dump(Int(RTM_GETADDR)) { message in
      InstalledAddress(message) { names[$0] ?? "if\($0)" }
    }
  }

  /// The same without the interfaces' names.
  private mutating func installed() throws(Errno) -> [InstalledAddress] {
    try socket.dump(Int(RTM_GETADDR)) { message in InstalledAddress(message) { _ in "" } }
  }

  mutating func links() throws(Errno) -> [Link] { try socket.dump(Int(RTM_GETLINK)) { Link($0) } }

  // MARK: Adding

  /// Adds addresses, or brings them up to date; the cause of each that failed.
  mutating func add(_ addresses: [VirtualAddress], lifetime: Duration?) -> [Errno?] {
    let places = places(of: addresses)
    let held = held
    let coming = services.isIdle ? [] : Set(addresses.filter { held[$0] == nil })
    if !coming.isEmpty { services.follow { held[$0] != nil || coming.contains($0) } }
    var outcomes = socket.perform(count: addresses.count) { number throws(Errno) in
      let address = addresses[number]
      let index = try places.index(of: address)
      return try AddressRequest(address, interfaceIndex: index).add(lifetime: lifetime, isKnown: held[address] == index)
    }
    takeOver(addresses, places, lifetime, &outcomes)
    for (address, outcome) in zip(addresses, outcomes) where outcome == nil {
      guard let index = try? places.index(of: address) else { continue }
      if self.held.updateValue(index, forKey: address) != index { routes.note(address, on: detours[address] ?? index) }
    }
    if !coming.isEmpty { settleServices() }
    if isOrderUnsettled { settleOrder() }
    routes.lifetime = lifetime
    if routes.isUnsettled { settleRoutes() } else { installRoutes() }
    if !routing.isIdle {
      let isRefresh = addresses.allSatisfy { held[$0] != nil }
      routing.install(with: addresses, isRefresh: isRefresh, over: &socket) { [held = self.held] in held[$0] != nil }
    }
    return outcomes
  }

  /// Updates existing addresses that have Baton's tag: left by an earlier incarnation, or added with a lost
  /// acknowledgement. An address of the host's own remains a failure.
  private mutating func takeOver(
    _ addresses: [VirtualAddress],
    _ places: AddressPlaces,
    _ lifetime: Duration?,
    _ outcomes: inout [Errno?]
  ) {
    let taken = outcomes.indices.filter { outcomes[$0]?.code == EEXIST }
    guard !taken.isEmpty, let installed = try? self.installed() else { return }
    let ours = Set(installed.filter(\.isOurs).map { Place(address: $0.address, interface: $0.interfaceIndex) })
    let answers = socket.perform(count: taken.count) { number throws(Errno) in
      let address = addresses[taken[number]]
      let index = try places.index(of: address)
      guard ours.contains(Place(address: address.address, interface: index)) else {
        throw Errno(code: EEXIST, detail: "the address is already configured outside Baton")
      }
      return try AddressRequest(address, interfaceIndex: index).add(lifetime: lifetime, isKnown: true)
    }
    for (number, answer) in zip(taken, answers) { outcomes[number] = answer }
  }

  private struct Place: Hashable {
    let address: IPAddress
    let interface: Int32
  }

  // MARK: Removing

  /// Removes addresses; the cause of each that failed.
  mutating func remove(_ addresses: [VirtualAddress]) -> [Errno?] {
    let held = held
    if !routing.isIdle {
      let going = Set(addresses)
      routing.withdraw(over: &socket) { held[$0] != nil && !going.contains($0) }
    }
    var outcomes = [Errno?](repeating: nil, count: addresses.count)
    let known = addresses.indices.filter { held[addresses[$0]] != nil }
    let answers = socket.perform(count: known.count) { number throws(Errno) in
      let address = addresses[known[number]]
      return try AddressRequest(address, interfaceIndex: held[address] ?? 0).delete()
    }
    for (number, answer) in zip(known, answers) {
      outcomes[number] = Self.failure(answer)
      if outcomes[number] == nil { forget(addresses[number]) }
    }
    let others = addresses.indices.filter { held[addresses[$0]] == nil }
    if !others.isEmpty {
      for (number, answer) in zip(others, removeOthers(others.map { addresses[$0] })) { outcomes[number] = answer }
    }
    if !interfaces.isIdle { interfaces.retire(over: &socket, using: Set(self.held.values)) }
    installRoutes()
    return outcomes
  }

  private mutating func forget(_ address: VirtualAddress) {
    guard let index = held.removeValue(forKey: address) else { return }
    forgetRoute(of: address, on: detours.removeValue(forKey: address) ?? index)
  }

  private mutating func forgetRoute(of address: VirtualAddress, on index: Int32) {
    if let gone = routes.forget(address, on: index) {
      _ = socket.perform(count: 1) { _ throws(Errno) in try gone.request(.delete) }
    }
  }

  /// Removes what another process of Baton's has put there: under whatever prefix length, and for an address that exists but
  /// once, on whatever interface.
  private mutating func removeOthers(_ addresses: [VirtualAddress]) -> [Errno?] {
    let strays: [InstalledAddress]
    do throws(Errno) {
      strays = try installed().filter(\.isOurs)
    } catch {
      return addresses.map { _ in error }
    }
    let query = InterfaceQuery(socket: socket.descriptor)
    let byAddress = Dictionary(grouping: strays, by: \.address)
    var outcomes = [Errno?](repeating: nil, count: addresses.count)
    for (number, address) in addresses.enumerated() {
      guard (0...address.address.width).contains(address.prefixLength) else {
        outcomes[number] = Errno(code: EINVAL, detail: "a prefix length of \(address.prefixLength)")
        continue
      }
      let index = address.address.isLinkLocal ? try? query.index(of: address.interface) : nil
      for stray in byAddress[address.address] ?? [] where !stray.address.isLinkLocal || stray.interfaceIndex == index {
        if let failure = remove(stray, for: address) { outcomes[number] = failure }
      }
    }
    return outcomes
  }

  private mutating func remove(_ stray: InstalledAddress, for address: VirtualAddress) -> Errno? {
    let dependents = dependents(of: stray)
    let outcome = socket.perform(count: 1) { _ throws(Errno) in try AddressRequest(stray).delete() }
    // The kernel refuses addresses that are still present, which is harmless.
    _ = socket.perform(count: dependents.count) { number throws(Errno) in
      try RouteRequest(Int32(RTM_NEWADDR), NLM_F_CREATE | NLM_F_EXCL, dependents[number])
    }
    if let subnet = Subnet(of: address, on: stray.interfaceIndex), !routes.contains(subnet) {
      _ = socket.perform(count: 1) { _ throws(Errno) in try SubnetRoute(subnet: subnet, source: nil).request(.delete) }
    }
    return outcome.first.flatMap(Self.failure)
  }

  /// The own addresses that the kernel removes together with one of Baton's, as it describes them: with a short prefix that
  /// one may be the primary address of their subnet.
  private mutating func dependents(of stray: InstalledAddress) -> [ArraySlice<UInt8>] {
    guard stray.address.family == .v4, stray.prefixLength < 32, !stray.flags.contains(.secondary) else { return [] }
    let network = stray.address.network(stray.prefixLength)
    let found = try? socket.dump(Int(RTM_GETADDR)) { (message: NetlinkMessage) -> ArraySlice<UInt8>? in
      guard let other = InstalledAddress(message, name: { _ in "" }), other.interfaceIndex == stray.interfaceIndex,
        other.flags.contains(.secondary), !other.isOurs, other.prefixLength == stray.prefixLength,
        other.address.network(other.prefixLength) == network
      else { return nil }
      return message.payload
    }
    return found ?? []
  }

  /// A refusal to remove an address; nil where it says that the address cannot answer: it is not there, its interface is
  /// gone, or (ENXIO) its interface has no IPv6.
  private static func failure(_ cause: Errno?) -> Errno? {
    cause.flatMap { [EADDRNOTAVAIL, ENODEV, ENXIO].contains($0.code) ? nil : $0 }
  }

  // MARK: Routes

  /// Looks whether everything is there that goes with what is held.
  mutating func reviewRoutes() {
    reviewInterfaces()
    settleOrder()
    settleRoutes()
    if !routing.isIdle { routing.review(over: &socket) { [held] in held[$0] != nil } }
  }

  private mutating func settleOrder() { isOrderUnsettled = (try? AddressOrder.restore(held, over: &socket)) == nil }

  /// Has the interfaces for virtual MAC addresses as they should be. An address that went with one is missed by the node.
  private mutating func reviewInterfaces() {
    guard !interfaces.isIdle else { return }
    _ = places(of: held.keys.filter { interfaces.interface(of: $0) != nil })
  }

  /// Applies the plan, and returns the addresses whose interface has changed.
  mutating func configure(_ plan: RoutingPlan) -> [VirtualAddress] {
    let changed = routes.unwanted.symmetricDifference(plan.withoutPrefixRoute)
    routes.unwanted = plan.withoutPrefixRoute
    for address in changed {
      guard let index = detours[address] ?? held[address] else { continue }
      if routes.unwanted.contains(address) {
        forgetRoute(of: address, on: index)
      } else {
        routes.note(address, on: index)
      }
    }
    if !changed.isEmpty { settleRoutes() }
    routing.configure(plan.groups, over: &socket) { [held] in held[$0] != nil }
    interfaces.configure(plan.interfaces, group: plan.interfaceGroup)
    return moveHeld()
  }

  /// Puts what is held onto the interfaces where it belongs now; the addresses that have moved.
  private mutating func moveHeld() -> [VirtualAddress] {
    let moving = held.keys.filter { interfaces.isElsewhere($0, than: held[$0]) }
    guard !moving.isEmpty else { return [] }
    _ = remove(moving)
    let outcomes = add(moving, lifetime: routes.lifetime)
    removeIdleInterfaces()
    return zip(moving, outcomes).filter { $0.1 == nil }.map(\.0)
  }

  /// Removes routes and rules that another process of Baton's may have left; the cause of each that was not removed.
  mutating func withdraw(_ entries: [RoutingEntry]) -> [Errno?] { HostRouting.remove(entries, over: &socket) }

  /// Removes interfaces that another process of Baton's may have left; the cause of each that was not removed.
  mutating func withdraw(_ interfaces: [VirtualInterface]) -> [Errno?] {
    HostInterfaces.remove(interfaces, over: &socket)
  }

  mutating func takeRoutingNews() -> [RoutingNews] {
    defer { (routing.news, interfaces.restored) = ([], []) }
    return interfaces.restored.map { .restored(.interface($0)) } + routing.news + services.takeNews()
  }

  /// What should be there besides the addresses and is not, each with the cause.
  var refused: [RoutingEntry: Errno] { routing.refused.merging(services.refused) { _, new in new } }

  // MARK: Virtual services

  mutating func balance(_ groups: [GroupServices]) { services.configure(groups) { [held] in held[$0] != nil } }

  mutating func synchronize(_ sync: ServiceSync?) { services.synchronize(sync) }

  mutating func reviewServices() { services.review() }

  /// Has the services there that go with what is held now.
  mutating func settleServices() {
    if !services.isIdle { services.follow { [held] in held[$0] != nil } }
  }

  /// Removes services that another process of Baton's may have left; the cause of each that was not removed.
  mutating func withdraw(_ services: [ServiceTraffic]) -> [Errno?] { self.services.remove(services) }

  mutating func withdraw(_ sync: ServiceSync) -> Errno? { services.remove(sync) }

  /// Looks which of the subnets need a route, and has it there.
  private mutating func settleRoutes() {
    guard !routes.isEmpty, let installed = try? installed() else { return }
    let unneeded = routes.settle(among: installed.filter { !$0.isOurs })
    _ = socket.perform(count: unneeded.count) { number throws(Errno) in try unneeded[number].request(.delete) }
    installRoutes()
  }

  /// Has the routes there for as long as the addresses. A refusal is left at that: what is served without is served.
  private mutating func installRoutes() {
    let needed = routes.needed
    guard !needed.isEmpty else { return }
    let lifetime = routes.lifetime
    _ = socket.perform(count: needed.count) { number throws(Errno) in try needed[number].request(.install(lifetime)) }
  }

  // MARK: Interfaces

  /// Has nothing leave from the virtual MAC addresses of these addresses. The new route is there before the old way closes.
  mutating func setDraining(_ addresses: Set<VirtualAddress>) throws(Errno) {
    var wanted: [VirtualAddress: Int32] = [:]
    for address in addresses where held[address] != nil { wanted[address] = interfaces.parent(of: address) }
    guard wanted != detours else { return }
    try interfaces.silence(for: wanted.keys.filter { detours[$0] != nil }, over: &socket)
    var gone: [SubnetRoute] = []
    for (address, index) in held where wanted[address] != detours[address] {
      if let route = routes.forget(address, on: detours[address] ?? index) { gone.append(route) }
      routes.note(address, on: wanted[address] ?? index)
    }
    detours = wanted
    settleRoutes()
    _ = socket.perform(count: gone.count) { number throws(Errno) in try gone[number].request(.delete) }
    try interfaces.silence(for: wanted.keys, over: &socket)
  }

  /// The interfaces that the addresses belong on. Those for virtual MAC addresses are made where they are missing.
  private mutating func places(of addresses: [VirtualAddress]) -> AddressPlaces {
    AddressPlaces(addresses, with: &interfaces, over: &socket)
  }

  /// Removes the interfaces for virtual MAC addresses that carry none any more. That takes the kernel some time.
  mutating func removeIdleInterfaces() {
    if !interfaces.isIdle { interfaces.removeIdle(over: &socket) }
  }

  /// An address with the interface that its neighbours are to know it at; nil while it has a virtual MAC address and is not held.
  func place(of address: VirtualAddress) -> VirtualAddress? {
    guard interfaces.interface(of: address) != nil else { return address }
    guard let index = held[address],
      let name = try? InterfaceQuery(socket: socket.descriptor).name(of: index)
    else { return nil }
    return VirtualAddress(address: address.address, prefixLength: address.prefixLength, interface: name)
  }
}
