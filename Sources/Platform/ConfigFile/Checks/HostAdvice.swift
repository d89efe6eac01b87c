// Checks that the host has the interfaces and addresses that the file names. They may appear later, so all findings are
// only advice.

import Base
import Health
import Settings

/// Compares a file with the network of the host that it is for.
struct HostAdvice {
  let draft: Draft
  let settings: ClusterSettings
  let diagnostics: DiagnosticCollector
  let network: LocalNetwork
  /// By interface: the networks of its addresses, and those that it has routes to.
  private let addresses: [String: NetworkIndex]
  private let routes: [String: NetworkIndex]
  /// Where a router can be reached directly, on any interface.
  private let neighbourhood: NetworkIndex
  private let loopbacks: Set<String>

  init(draft: Draft, settings: ClusterSettings, diagnostics: DiagnosticCollector, network: LocalNetwork) {
    self.draft = draft
    self.settings = settings
    self.diagnostics = diagnostics
    self.network = network
    addresses = network.interfaces.mapValues { NetworkIndex($0) }
    routes = network.routes.mapValues { NetworkIndex($0) }
    let shared: [LocalNetwork.Address] = network.interfaces.values.joined().filter {
      $0.prefixLength < $0.address.width
    }
    neighbourhood = NetworkIndex(shared + Array(network.routes.values.joined()))
    loopbacks = Set(network.interfaces.filter { $0.value.contains(where: \.address.isLoopback) }.keys)
  }

  func give() {
    let name = settings.node.name
    let node = draft.nodes.first { $0.name.value == name }
    for (path, address) in (node.flatMap({ $0.bind.isEmpty ? $0.addresses : $0.bind }) ?? []).enumerated()
    where !network.addresses.contains(address.value) {
      adviseOnOwnAddress(address, path: path)
    }
    for group in draft.groups where group.priorities?.contains(where: { $0.node.value == name }) ?? false {
      for virtual in group.virtualAddresses
      where check(virtual.value.interface, at: virtual.position, hazard: loss(of: virtual.value)) {
        if group.mode.isRouted { adviseOnRouted(virtual, in: group) } else { adviseOnNetwork(of: virtual, in: group) }
      }
      for route in group.routes where route.value.device.map({ check($0, at: route.position) }) ?? true {
        adviseOnRouter(of: route, in: group)
      }
      if let interface = group.vrrp?.value.interface {
        _ = check(interface.value, at: interface.position, hazard: .missingResource(name: interface.value))
      }
      if let announcement = group.announcement {
        for interface in announcement.value.interfaces { _ = check(interface, at: announcement.position) }
      }
      for probe in group.probes {
        guard let interface = probe.specification.kind.interface else { continue }
        let isNeeded = probe.specification.consequence == .ineligible
        _ = check(interface, at: probe.position, hazard: isNeeded ? .missingResource(name: interface) : nil)
      }
    }
  }

  private func loss(of virtual: VirtualAddress) -> Hazard {
    .unusableAddress(address: "\(virtual.address)", interface: settings.node.ownName(of: virtual.interface))
  }

  /// No heartbeat passes through an address that the host does not have.
  private func adviseOnOwnAddress(_ address: Located<IPAddress>, path: Int) {
    let others = network.addresses.filter { $0.family == address.value.family && !$0.isLoopback && !$0.isLinkLocal }
    let present =
      others.isEmpty
      ? "none of this kind" : alternatives(others.sorted().prefix(4).map { "\($0)" }, "and")
    diagnostics.warning(
      at: address.position,
      "no interface of this host has \(quoted("\(address.value)")), an address of node \(quoted(settings.node.name)); it "
        + "has \(present)",
      "correct it, set `bind` to the local address if the host is behind NAT, or use `--node` to check a file for "
        + "another host",
      hazard: .blockedPath(index: path, peer: nil)
    )
  }

  /// Returns whether the interface exists, so that the settings that use it can be checked further.
  private func check(_ name: String, at position: SourcePosition, hazard: Hazard? = nil) -> Bool {
    guard !diagnostics.isFullOfWarnings else { return false }
    let interface = settings.node.ownName(of: name)
    guard !network.has(interface) else { return true }
    // `ip link` appends `@` and the other end to some interface names.
    let bare = String(interface.prefix { $0 != "@" })
    let names = network.interfaces.keys.sorted()
    let meant = names.contains(bare) ? "did you mean \(quoted(bare))?" : didYouMean(interface, among: names)
    diagnostics.warning(
      at: position,
      "this host has no interface \(quoted(interface))",
      meant ?? "it has \(alternatives(Array(names.prefix(8)), "and"))",
      hazard: hazard
    )
    return false
  }

  /// A VIP outside the host's networks works if its clients are on the same link, but it is most often a typo.
  private func adviseOnNetwork(of virtual: Located<VirtualAddress>, in group: DraftGroup) {
    let hasRoute = group.prefixRoutes[virtual.value]
    // The route shows that the network is intended.
    if hasRoute == true { return }
    let address = virtual.value.address
    let interface = settings.node.ownName(of: virtual.value.interface)
    if let master = network.masters[interface] {
      diagnostics.warning(
        at: virtual.position,
        "\(quoted(interface)) is a port of \(quoted(master)), so \(quoted("\(address)")) would not be reached there",
        "name \(quoted(master))",
        hazard: loss(of: virtual.value)
      )
      return
    }
    guard let index = addresses[interface], !loopbacks.contains(interface),
      !index.covers(address, ignoringItself: true), routes[interface]?.covers(address) != true,
      !group.routes.contains(where: { $0.value.reaches(address) })
    else { return }
    let clients = IPNetwork(of: address, prefixLength: virtual.value.prefixLength)
    let hazard: Hazard = .strayAddress(address: "\(address)", interface: interface)
    if hasRoute == false {
      diagnostics.warning(
        at: virtual.position,
        "clients in \(quoted("\(clients)")) may get no answer: \(quoted(interface)) has no address there, and "
          + "`prefix-route` is off",
        "leave `prefix-route` out, or add a route to them",
        hazard: hazard
      )
      return
    }
    // A floating or routed address of a cloud lies outside of the host's networks.
    if group.traits.isInCloud { return }
    // A gateway in that network shows that it is no typo.
    if group.routes.contains(where: { $0.value.gateway.map(clients.contains) ?? false }) { return }
    let own: [LocalNetwork.Address] = network.interfaces[interface] ?? []
    let networks = own.filter { $0.address.family == address.family && $0.address != address }.prefix(8).map {
      "\($0.address)/\($0.prefixLength)"
    }
    diagnostics.warning(
      at: virtual.position,
      "\(quoted("\(address)")) is in no network of \(quoted(interface))"
        + (networks.isEmpty ? "" : ", which has \(alternatives(networks, "and"))"),
      "check the address, or write `prefix-route: true` if its network is on that link",
      hazard: hazard
    )
  }

  /// Neighbours resolve an address of their own network directly, and bypass the routers.
  private func adviseOnRouted(_ virtual: Located<VirtualAddress>, in group: DraftGroup) {
    let address: IPAddress = virtual.value.address
    let links = addresses.filter { !loopbacks.contains($0.key) && $0.value.covers(address, ignoringItself: true) }
    guard let interface: String = links.keys.min() else { return }
    diagnostics.warning(
      at: virtual.position,
      "\(quoted("\(address)")) is in a network of \(quoted(interface)), where clients use ARP or neighbour discovery and "
        + "do not follow its route",
      "choose an address outside the networks of the hosts, or remove \(group.mode.cause)"
    )
  }

  /// The kernel refuses a route through a router that it cannot reach directly.
  private func adviseOnRouter(of route: Located<VirtualRoute>, in group: DraftGroup) {
    guard let router = route.value.gateway, !router.isLinkLocal, !route.value.isOnLink,
      !neighbourhood.covers(router),
      !group.routes.contains(where: { $0.value.gateway == nil && $0.value.reaches(router) }),
      !group.virtualAddresses.map(\.value).contains(where: { virtual in
        group.prefixRoutes[virtual] != false
          && IPNetwork(of: virtual.address, prefixLength: virtual.prefixLength).contains(router)
      })
    else { return }
    diagnostics.warning(
      at: route.position,
      "the router \(quoted("\(router)")) is in no network of this host, so the kernel will refuse the route",
      "correct it, or add `onlink` if it is directly reachable"
    )
  }
}

extension VirtualRoute {
  /// Whether the route covers the address and is not a default route.
  fileprivate func reaches(_ address: IPAddress) -> Bool { !destination.isEverything && destination.contains(address) }
}
