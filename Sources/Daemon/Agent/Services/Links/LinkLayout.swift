// Finds the VIP interfaces that heartbeats can bypass, and this host's addresses on them.
// Docs/Design/Detection.md#silent-links

import Base
import Election
import LinuxNetwork
import Settings

/// The part of the configuration that link checks need.
struct LinkPlan: Equatable, Sendable {
  /// The VIPs whose link may be checked, by the interface's configured name.
  var checked: [String: [VirtualAddress]] = [:]
  /// All VIPs of the cluster.
  var vips: Set<IPAddress> = []
  var nodeAddresses: Set<IPAddress> = []
  var peers: [IPAddress] = []
  var routes: [VirtualRoute] = []
}

extension LinkPlan {
  init(_ settings: ClusterSettings) {
    self.init()
    checked = Dictionary(grouping: settings.ownGroups.flatMap(\.checkedAddresses), by: \.interface)
    vips = Set(settings.groups.flatMap(\.virtualAddresses).map(\.address))
    nodeAddresses = Set(settings.node.boundAddresses)
    peers = settings.peers.flatMap { settings.nodes[$0].addresses }
    routes = settings.ownGroups.flatMap(\.routes)
  }
}

/// A VIP interface that heartbeats can bypass.
struct BypassedLink: Equatable, Sendable {
  let link: Link
  let hardwareAddress: HardwareAddress
  /// Its own index, and those of the virtual MAC interfaces above it.
  let indexes: Set<Int32>
  let virtualMACs: Set<HardwareAddress>
  /// This host's usable addresses on it, without VIPs.
  let own: [VirtualAddress]

  /// The own address that suits a host best.
  func ownAddress(towards host: IPAddress) -> IPAddress? {
    let usable: [VirtualAddress] = own.filter { $0.address.family == host.family }
    if let near = usable.first(where: { $0.sharesSubnet(with: host) }) { return near.address }
    return (usable.first { $0.address.isLinkLocal } ?? usable.first)?.address
  }

  /// The sender of a question; nil if that would be an IPv4 address of this host, and it has none. In IPv6, `::` would
  /// look like a duplicate address.
  func sender(towards host: IPAddress, as chosen: LinkQuestion.Sender? = nil) -> PingFrame.Station? {
    switch chosen {
    case .vip(let address, let virtualMAC)?: return PingFrame.Station(address, at: virtualMAC ?? hardwareAddress)
    case .unspecified?: return PingFrame.Station(IPAddress(v4: 0), at: hardwareAddress)
    case nil: break
    }
    if let address = ownAddress(towards: host) { return PingFrame.Station(address, at: hardwareAddress) }
    guard host.family == .v6 else { return nil }
    // The modified EUI-64 of RFC 4291, appendix A.
    var bytes: [UInt8] = hardwareAddress.bytes
    bytes[0] ^= 2
    bytes.insert(contentsOf: [0xff, 0xfe], at: 3)
    var number: UInt128 = 0xfe80_0000_0000_0000
    for byte in bytes { number = number << 8 | UInt128(byte) }
    return PingFrame.Station(IPAddress(v6: number), at: hardwareAddress)
  }
}

/// The bypassed links of this host. Pure.
struct LinkLayout: Equatable, Sendable {
  private(set) var plan = LinkPlan()
  /// By configured name.
  private(set) var bypassed: [String: BypassedLink] = [:]
  /// Virtual MAC addresses are left out, since the master answers from them.
  private(set) var ownHardwareAddresses: Set<HardwareAddress> = []
  /// This host's own addresses on the bypassed links, in the families of their VIPs.
  private(set) var ownAddresses: Set<IPAddress> = []
  /// Where each node address was last seen, since it may vanish with the carrier.
  private var homes: [IPAddress: Set<Link>] = [:]

  /// - Parameter addresses: The addresses that Baton did not add.
  mutating func update(_ plan: LinkPlan, links: [Int32: Link], addresses: [InstalledAddress]) {
    self.plan = plan
    homes = homes.filter { plan.nodeAddresses.contains($0.key) }
    for address in plan.nodeAddresses where !address.isLoopback {
      let found: [Link] = addresses.filter { $0.address == address }.compactMap { links[$0.interfaceIndex] }
      if !found.isEmpty { homes[address] = Set(found) }
    }
    bypassed = [:]
    ownAddresses = []
    for link in links.values where isBypassed(link) {
      guard let hardwareAddress = link.hardwareAddress else { continue }
      for name in link.names where plan.checked[name] != nil {
        let above: [Link] = links.values.filter { $0.mark?.interface.parent == name }
        let own: [InstalledAddress] = addresses.filter {
          $0.interfaceIndex == link.index && $0.answers && !plan.vips.contains($0.address)
        }
        let families = Set(plan.checked[name, default: []].map(\.address.family))
        ownAddresses.formUnion(own.map(\.address).filter { families.contains($0.family) })
        bypassed[name] = BypassedLink(
          link: link,
          hardwareAddress: hardwareAddress,
          indexes: Set(above.map(\.index) + [link.index]),
          virtualMACs: Set(above.compactMap(\.hardwareAddress)),
          own: own.map(\.virtualAddress).sorted { $0.address < $1.address }
        )
      }
    }
    ownHardwareAddresses = Set(links.values.filter { $0.mark == nil }.compactMap(\.hardwareAddress))
  }

  private func isBypassed(_ link: Link) -> Bool {
    guard link.isEthernet, link.hasNeighbours, !link.isPort else { return false }
    // A renamed interface keeps its index, and a recreated one its name.
    return homes.values.joined().contains { $0.index != link.index && $0.name != link.name }
  }

  /// Chooses the hosts that are worth asking on a link.
  ///
  /// - Parameter route: Looks up the route to an address, through an interface if one is given.
  func survey(of name: String, neighbours: [NeighbourTable.Entry], route: (IPAddress, Int32?) -> Route?) -> LinkSurvey {
    var survey = LinkSurvey()
    guard let port = bypassed[name], let vips = plan.checked[name] else { return survey }
    survey.hardwareAddresses = [port.hardwareAddress] + Array(port.virtualMACs)
    let families: [IPAddress.Family] = vips.map(\.address.family).uniqued()
    var hosts: [IPAddress] = plan.peers.filter { peer in
      guard let way = route(peer, nil) else { return false }
      return way.isOnLink && port.indexes.contains(way.interface)
    }
    for family in families {
      if let vip = vips.first(where: { $0.address.family == family }), let own = port.ownAddress(towards: vip.address) {
        survey.own.append(own)
      }
      if let way = route(Self.farAddress(family), port.link.index), way.interface == port.link.index,
        let router = way.gateway
      {
        hosts.append(router)
      }
    }
    let subnets: [VirtualAddress] = port.own + vips
    for entry in plan.routes {
      guard let gateway = entry.gateway else { continue }
      let isNamed: Bool? = entry.device.map { port.link.names.contains($0) }
      if isNamed ?? subnets.contains(where: { $0.sharesSubnet(with: gateway) }) { hosts.append(gateway) }
    }
    let excluded: Set<IPAddress> = plan.vips.union(port.own.map(\.address))
    let others: [IPAddress] = neighbours.filter { port.indexes.contains($0.interface) }.map(\.address)
    let all: [IPAddress] = (hosts + others).uniqued().filter { families.contains($0.family) && !excluded.contains($0) }
    survey.peersAndRouters = all.filter { hosts.contains($0) }
    survey.neighbours = Array(all.dropFirst(survey.peersAndRouters.count).prefix(LinkSurvey.mostNeighbours))
    return survey
  }

  /// A benchmarking address (RFC 6890), which normally only a default route covers. Nothing is sent to it. The lookup
  /// avoids a dump of the routes, which may be a full BGP table.
  private static func farAddress(_ family: IPAddress.Family) -> IPAddress {
    family == .v4 ? IPAddress(v4: 0xc613_fffe) : IPAddress(v6: 0x2001_0002_0000_ffff_0000_0000_0000_0001)
  }
}
