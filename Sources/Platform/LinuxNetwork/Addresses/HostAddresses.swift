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
  /// The interface index of each address that this process has added.
  private var held: [VirtualAddress: Int32] = [:]
  /// For draining addresses with a virtual MAC address, the parent interface through which their replies leave.
  private var detours: [VirtualAddress: Int32] = [:]
  /// Whether `AddressOrder` is due or has failed, so that the next refresh runs it.
  private var isOrderUnsettled = false
  private var options: [VirtualAddress.Identity: AddressOptions] = [:]
  private var prefixes = AddressPrefixes()
  private var routes = SubnetRoutes()
  private(set) var routing = HostRouting()
  private var interfaces = HostInterfaces()
  private var services: HostServices
  private(set) var removalBegan: Instant?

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
    _ = add([], lifetime: nil, isRefresh: false)
  }

  mutating func addresses(where isWanted: (InstalledAddress) -> Bool) throws(Errno) -> [InstalledAddress] {
    try socket.addresses(where: isWanted)
  }

  mutating func links() throws(Errno) -> [Link] { try socket.links() }

  func holds(_ address: IPAddress) -> Bool { held.keys.contains { $0.address == address } }

  // MARK: Adding

  /// Adds or updates addresses, and returns each one's error, or nil.
  mutating func add(_ addresses: [VirtualAddress], lifetime: Duration?, isRefresh: Bool) -> [Errno?] {
    let places = places(of: addresses)
    let held = held
    let coming = services.isIdle ? [] : Set(addresses.filter { held[$0] == nil })
    if !coming.isEmpty { services.follow { held[$0] != nil || coming.contains($0) } }
    if !prefixes.isIdle { choosePrefixes(for: addresses, places) }
    var outcomes = socket.perform(count: addresses.count) { [prefixes, options] number throws(Errno) in
      let address = addresses[number]
      let index = try places.index(of: address)
      if let refusal = Self.refusal(of: address) { throw refusal }
      let entry: AddressEntry = prefixes.entry(address.address, on: index)
      let isKnown: Bool = held[address] == index
      return try AddressRequest(entry).add(lifetime: lifetime, isKnown: isKnown, options: options[address.identity])
    }
    takeOver(addresses, places, lifetime, &outcomes)
    var lastIPv6: (new: (IPAddress, Int32)?, known: (IPAddress, Int32)?)
    for (address, outcome) in zip(addresses, outcomes) {
      guard let index = try? places.index(of: address) else { continue }
      guard outcome == nil else {
        if held[address] != index { prefixes.forget(address.address, on: index) }
        continue
      }
      guard self.held.updateValue(index, forKey: address) != index else {
        // Another program may have removed it.
        if address.address.family == .v6, !isRefresh { lastIPv6.known = (address.address, index) }
        continue
      }
      routes.note(address, on: detours[address] ?? index)
      if address.address.family == .v6 { lastIPv6.new = (address.address, index) }
    }
    if !coming.isEmpty { settleServices() }
    if prefixes.isUnsettled { settlePrefixes() }
    if isOrderUnsettled { settleOrder() }
    routes.lifetime = lifetime
    if routes.isUnsettled { settleRoutes() } else { installRoutes() }
    if !routing.isIdle {
      let areKnown: Bool = addresses.allSatisfy { held[$0] != nil }
      routing.install(with: addresses, isRefresh: areKnown, over: &socket) { [held = self.held] in held[$0] != nil }
    }
    // The kernel's worker goes in order, so the last address stands for all.
    for case let (address, index)? in [lastIPv6.new, lastIPv6.known] {
      Route.awaitLocal(address, on: index, over: &socket)
    }
    return outcomes
  }

  private static func refusal(of address: VirtualAddress) -> Errno? {
    (0...address.address.width).contains(address.prefixLength)
      ? nil : Errno(code: EINVAL, detail: "a prefix length of \(address.prefixLength)")
  }

  private mutating func choosePrefixes(for addresses: [VirtualAddress], _ places: AddressPlaces) {
    var new: [AddressPrefixes.Candidate] = []
    for address in addresses {
      guard let index = try? places.index(of: address), held[address] != index,
        let candidate = prefixes.candidate(address, on: index, parent: interfaces.parent(of: address))
      else { continue }
      new.append(candidate)
    }
    prefixes.choose(for: new, over: &socket)
  }

  private mutating func settlePrefixes() {
    var candidates: [AddressPrefixes.Candidate] = []
    for (address, index) in held where !prefixes.isIdle {
      guard let candidate = prefixes.candidate(address, on: index, parent: interfaces.parent(of: address)) else {
        continue
      }
      candidates.append(candidate)
    }
    prefixes.review(candidates, over: &socket)
    // An address that is added again comes last.
    if !candidates.isEmpty { isOrderUnsettled = true }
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
    guard !taken.isEmpty, let installed = try? socket.addresses() else { return }
    let ours = Dictionary(grouping: installed.filter(\.isOurs), by: \.place)
    for number in taken {
      guard let index = try? places.index(of: addresses[number]) else { continue }
      let place = AddressEntry.Key(address: addresses[number].address, interface: index)
      guard let entry = ours[place]?.first?.entry else {
        outcomes[number] = Errno(code: EEXIST, detail: "the address is already configured outside Baton")
        continue
      }
      // IPv6 keeps the prefix that is there, and deletes an address only under that.
      prefixes.adopt(entry)
      // It may have the label of an earlier configuration.
      isOrderUnsettled = true
      let wanted: AddressOptions? = options[addresses[number].identity]
      let answers: [Errno?] = socket.perform(count: 1) { _ throws(Errno) in
        try AddressRequest(entry).add(lifetime: lifetime, isKnown: true, options: wanted)
      }
      outcomes[number] = answers.first ?? nil
    }
  }

  // MARK: Removing

  /// Removes addresses, and returns each one's error, or nil.
  mutating func remove(_ addresses: [VirtualAddress]) -> [Errno?] {
    let held = held
    if !routing.isIdle {
      let going = Set(addresses)
      routing.withdraw(over: &socket) { held[$0] != nil && !going.contains($0) }
    }
    var outcomes = [Errno?](repeating: nil, count: addresses.count)
    let known = addresses.indices.filter { held[addresses[$0]] != nil }
    let entries: [AddressEntry] = known.map { [prefixes] in
      prefixes.entry(addresses[$0].address, on: held[addresses[$0]] ?? 0)
    }
    var began: Instant?
    let answers: [Errno?] = AddressEntry.delete(entries, over: &socket) { began = BootClock.now }
    removalBegan = began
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
    prefixes.forget(address.address, on: index)
    forgetRoute(of: address, on: detours.removeValue(forKey: address) ?? index)
  }

  private mutating func forgetRoute(of address: VirtualAddress, on index: Int32) {
    if let gone = routes.forget(address, on: index) {
      _ = socket.perform(count: 1) { _ throws(Errno) in try gone.request(.delete) }
    }
  }

  /// Removes addresses that another process of Baton has added, with any prefix length. They are removed from any
  /// interface, unless they are link-local.
  private mutating func removeOthers(_ addresses: [VirtualAddress]) -> [Errno?] {
    let strays: [InstalledAddress]
    do throws(Errno) {
      strays = try socket.addresses().filter(\.isOurs)
    } catch {
      return addresses.map { _ in error }
    }
    let query = InterfaceQuery(socket: socket.descriptor)
    let byAddress = Dictionary(grouping: strays, by: \.address)
    var outcomes = [Errno?](repeating: nil, count: addresses.count)
    var found: [(number: Int, entry: AddressEntry)] = []
    for (number, address) in addresses.enumerated() {
      outcomes[number] = Self.refusal(of: address)
      guard outcomes[number] == nil else { continue }
      let index = address.address.isLinkLocal ? try? query.index(of: address.interface) : nil
      for stray in byAddress[address.address] ?? [] where !stray.address.isLinkLocal || stray.interfaceIndex == index {
        found.append((number, stray.entry))
      }
    }
    var subnets: Set<Subnet> = []
    for (stray, answer) in zip(found, AddressEntry.delete(found.map(\.entry), over: &socket)) {
      if let failure = Self.failure(answer) { outcomes[stray.number] = failure }
      guard let subnet = Subnet(of: addresses[stray.number], on: stray.entry.place.interface) else { continue }
      if !routes.contains(subnet) { subnets.insert(subnet) }
    }
    let gone: [SubnetRoute] = subnets.map { SubnetRoute(subnet: $0, source: nil) }
    _ = socket.perform(count: gone.count) { number throws(Errno) in try gone[number].request(.delete) }
    return outcomes
  }

  /// Filters out the errors of a removal that mean that the address is already gone: it is absent, its interface is
  /// gone, or (ENXIO) its interface has no IPv6.
  private static func failure(_ cause: Errno?) -> Errno? {
    cause.flatMap { [EADDRNOTAVAIL, ENODEV, ENXIO].contains($0.code) ? nil : $0 }
  }

  // MARK: Routes

  /// Reconciles the interfaces, prefixes, address order, routes and rules of the held addresses.
  mutating func reviewRoutes() {
    reviewInterfaces()
    settlePrefixes()
    settleOrder()
    settleRoutes()
    if !routing.isIdle { routing.review(over: &socket) { [held] in held[$0] != nil } }
  }

  private mutating func settleOrder() {
    isOrderUnsettled = (try? AddressOrder.restore(held, options: options, over: &socket)) == nil
  }

  /// Reconciles the interfaces for virtual MAC addresses. The node itself notices an address that vanished with one.
  private mutating func reviewInterfaces() {
    guard !interfaces.isIdle else { return }
    _ = places(of: held.keys.filter { interfaces.interface(of: $0) != nil })
  }

  /// Applies the plan, and returns the addresses whose interface has changed.
  mutating func configure(_ plan: RoutingPlan) -> [VirtualAddress] {
    // The next refresh applies the options.
    if options != plan.options { isOrderUnsettled = true }
    options = plan.options
    prefixes.configure(plan.prefixed, nodeAddresses: plan.nodeAddresses)
    if prefixes.isUnsettled { settlePrefixes() }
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

  /// Moves the held addresses to the interfaces where they now belong, and returns those that have moved.
  private mutating func moveHeld() -> [VirtualAddress] {
    let moving = held.keys.filter { interfaces.isElsewhere($0, than: held[$0]) }
    guard !moving.isEmpty else { return [] }
    _ = remove(moving)
    let outcomes = add(moving, lifetime: routes.lifetime, isRefresh: false)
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

  /// The routes, rules and services that the kernel has refused, each with its error.
  var refused: [RoutingEntry: Errno] { routing.refused.merging(services.refused) { _, new in new } }

  // MARK: Virtual services

  mutating func balance(_ groups: [GroupServices]) { services.configure(groups) { [held] in held[$0] != nil } }

  mutating func synchronize(_ sync: ServiceSync?) { services.synchronize(sync) }

  mutating func reviewServices() { services.review() }

  /// Reconciles the virtual services with the held addresses.
  mutating func settleServices() {
    if !services.isIdle { services.follow { [held] in held[$0] != nil } }
  }

  /// Removes services that another process of Baton's may have left; the cause of each that was not removed.
  mutating func withdraw(_ services: [ServiceTraffic]) -> [Errno?] { self.services.remove(services) }

  mutating func withdraw(_ sync: ServiceSync) -> Errno? { services.remove(sync) }

  /// Installs the subnet routes that the held addresses need, and deletes those that are no longer needed.
  private mutating func settleRoutes() {
    guard !routes.isEmpty, let installed = try? socket.addresses() else { return }
    let unneeded = routes.settle(among: installed.filter { !$0.isOurs })
    _ = socket.perform(count: unneeded.count) { number throws(Errno) in try unneeded[number].request(.delete) }
    installRoutes()
  }

  /// Installs the subnet routes with the lifetime of the addresses. Errors are ignored, since a VIP is still useful
  /// without.
  private mutating func installRoutes() {
    let needed = routes.needed(primaries: prefixes.primaries)
    guard !needed.isEmpty else { return }
    let lifetime = routes.lifetime
    _ = socket.perform(count: needed.count) { number throws(Errno) in try needed[number].request(.install(lifetime)) }
  }

  // MARK: Interfaces

  /// Stops these addresses from sending with their virtual MAC addresses. Their routes move to the parent interface
  /// first.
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
