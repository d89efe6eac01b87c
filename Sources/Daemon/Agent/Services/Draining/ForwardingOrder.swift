// Translates the election's request to forward to draining nodes into a forwarding plan for the kernel.

import Base
import Election
import LinuxNetwork
import Settings

/// All that is needed to forward for one group.
struct ForwardingOrder: Sendable {
  let group: WireID
  let cluster: String
  let plan: ForwardingPlan
  let isFresh: Bool
  let isDefault: Bool
  /// The VIPs whose connections on this host must not be forwarded.
  let kept: Set<IPAddress>
  /// The reachability checks that must pass before forwarding begins.
  let checks: [HopCheck]
  let transits: [TransitCheck]
  /// The interfaces with VIPs of any group.
  let shared: Set<String>
  /// The nodes that the packets of each VIP go to.
  let nodes: [IPAddress: Set<WireID>]

  /// The kernel stops forwarding after this time, unless an agent renews it.
  static let lifetime: Duration = .seconds(30)
  /// The most VIPs of each address family that a `HopCheck` queries.
  private static let mostAsked: Int = 2

  /// - Parameters:
  ///   - group: Nil when a reload has removed it.
  ///   - hasConnections: Whether this host has live connections, as master, from a drain or from before a hiccup.
  init(
    _ forwarding: Forwarding,
    group: GroupSettings?,
    id: WireID,
    settings: ClusterSettings,
    ports: [String: PingExchange.Port],
    hasConnections: Bool
  ) {
    var (links, checks): ([ForwardingPlan.Link], [HopCheck]) = ([], [])
    var nodes: [IPAddress: Set<WireID>] = [:]
    var transits: [TransitCheck] = []
    let routable: [VirtualAddress] = forwarding.addresses.filter { !$0.address.isLinkLocal }
    for (interface, virtual) in Dictionary(grouping: routable, by: \.interface).sorted(by: { $0.key < $1.key }) {
      let hops: [Forwarding.Hop] = forwarding.chain.filter { $0.macs[interface] != nil }
      guard !hops.isEmpty else { continue }
      let addresses: [IPAddress] = virtual.map(\.address)
      links.append(
        ForwardingPlan.Link(
          interface: interface,
          addresses: addresses,
          hops: forwarding.macs(on: interface),
          virtualMACs: virtual.compactMap { group?.virtualInterface(of: $0)?.hardwareAddress }.uniqued()
        )
      )
      for address in addresses { nodes[address] = Set(hops.map { WireID(name: $0.node) }) }
      // The check is skipped on an interface that cannot be pinged on, since the kernel refuses to forward there.
      guard forwarding.isFresh, let port = ports[interface] else { continue }
      // The default drain leaves the first hop to the transit check, which gives up sooner.
      let checked: [Forwarding.Hop] = hops.filter { !forwarding.isDefault || $0 != forwarding.chain.first }
      checks += checked.compactMap { Self.check($0, on: interface, port, for: addresses, settings) }
      // The first hop is the node that offers the group, and only that one answers.
      if let hop = forwarding.chain.first, let mac = hop.macs[interface] {
        transits.append(
          TransitCheck(node: hop.node, at: mac, on: interface, port, vips: addresses, isDefault: forwarding.isDefault)
        )
      }
    }
    let exempt: [ForwardingPlan.Port] = (group?.services ?? []).flatMap(\.traffic).compactMap { traffic in
      if case .port(let port, let address, .tcp) = traffic { .init(address: address, port: port) } else { nil }
    }
    var plan = ForwardingPlan(group: group?.name ?? "\(id)", links: links, exempt: exempt, lifetime: Self.lifetime)
    if forwarding.isDefault { plan.ports = DefaultDrain.ports }
    (self.plan, self.transits, isDefault) = (plan, transits, forwarding.isDefault)
    shared = forwarding.isFresh ? Set(settings.groups.flatMap(\.virtualAddresses).map(\.interface)) : []
    (self.group, cluster, isFresh) = (id, settings.cluster, forwarding.isFresh)
    (self.checks, self.nodes, kept) = (checks, nodes, hasConnections ? Set(nodes.keys) : [])
  }

  /// Whether a default drain has waited behind other groups for half of the second that the election allows. A table that
  /// came after the move would send this host's new connections to the old master.
  func isOverdue(after wait: Duration) -> Bool { isDefault && isFresh && wait > .milliseconds(500) }

  private static func check(
    _ hop: Forwarding.Hop,
    on interface: String,
    _ port: PingExchange.Port,
    for vips: [IPAddress],
    _ settings: ClusterSettings
  ) -> HopCheck? {
    guard let mac = hop.macs[interface] else { return nil }
    let own: [IPAddress] = settings.nodes.first { $0.name == hop.node }.map { $0.addresses + $0.bind } ?? []
    let asked: [IPAddress] = [IPAddress.Family.v4, .v6].flatMap { (family: IPAddress.Family) -> [IPAddress] in
      Array(vips.filter { $0.family == family }.prefix(mostAsked))
    }
    return HopCheck(node: hop.node, hardwareAddress: mac, interface: interface, port: port, addresses: own + asked)
  }
}
