// A probe reaches a container from the host itself, so it passes even if the host forwards no client there.

import Base
import Glibc
import Health
import Settings
import System

/// A published port at which no client of a VIP is served.
package struct UnforwardedPort: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    /// This sysctl is 0.
    case sysctl(String)
    case firewall(PacketFilter.Obstacle)
  }

  package let group: String
  package let vip: IPAddress
  package let port: ClientPort
  package let container: Endpoint
  package let cause: Cause
  /// Whether it may be closed on purpose, because clients use another port, such as that of a proxy in front of it.
  package let mayBeIntended: Bool
}

/// Finds the published ports of the groups' containers to which this host certainly forwards no client.
package struct PublishedPortCheck {
  private typealias Closed = (container: Endpoint, cause: UnforwardedPort.Cause)

  private let settings: ClusterSettings
  private let filter: PacketFilter
  private let links: [Link]
  private let containerLinks: [Link]

  /// Each VIP costs a pass through the rules for each port, and a group may have thousands.
  private static let mostVIPs: Int = 8

  /// Looks at the calling thread's network namespace. Nil without containers, and if the rules cannot be read.
  package init?(_ settings: ClusterSettings) {
    guard let links = try? Link.all() else { return nil }
    let shared = Set<String>(settings.ownGroups.flatMap(\.virtualAddresses).map(\.interface))
    let local = ContainerLinks(among: links, except: shared, nodeAddresses: settings.node.boundAddresses)
    let containerLinks: [Link] = links.filter { local.contains($0.index) }
    guard !containerLinks.isEmpty, let filter = try? PacketFilter() else { return nil }
    self.settings = settings
    self.filter = filter
    self.links = links
    self.containerLinks = containerLinks
  }

  /// Each port of a group is listed once, with the first VIP at which it is closed.
  package func unforwardedPorts() -> [UnforwardedPort] {
    // A cloud's load balancer connects to the host's own address.
    settings.ownGroups.filter { $0.delivery.healthPort == nil }.flatMap { (group: GroupSettings) -> [UnforwardedPort] in
      let vips: [VirtualAddress] = [IPAddress.Family.v4, .v6].flatMap { (family: IPAddress.Family) in
        group.virtualAddresses.filter { $0.address.family == family }.prefix(Self.mostVIPs)
      }
      var seen: Set<ClientPort> = []
      return vips.flatMap { unforwardedPorts(at: $0, of: group) }.filter { seen.insert($0.port).inserted }
    }
  }

  private func unforwardedPorts(at virtual: VirtualAddress, of group: GroupSettings) -> [UnforwardedPort] {
    let vip: IPAddress = virtual.address
    let input: String? = clientInterface(of: virtual, in: group)
    var targets: [ClientPort: Endpoint] = [:]
    var closed: [ClientPort: Closed] = [:]
    for published in filter.publishedPorts(at: vip, on: input) {
      let port = ClientPort(number: published.port, transport: published.transport)
      targets[port] = published.destination
      closed[port] = closure(of: port, at: vip, on: input)
    }
    guard !closed.isEmpty else { return [] }
    let all: [ClientPort] = targets.keys.sorted {
      ($0.number, $0.transport.rawValue) < ($1.number, $1.transport.rawValue)
    }
    let anywhere: IPAddress = vip.family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0)
    var intended: Set<ClientPort> = Set(all.filter { filter.destination(of: $0, at: anywhere) == nil })
    var probed: [ClientPort] = []
    var containers: Set<IPAddress> = Set(intended.compactMap { targets[$0]?.address })
    for probe in group.probes.map(\.kind) {
      guard let port: ClientPort = probe.clientPort else { continue }
      let asked: [ClientPort] =
        isLocal(probe.endpoint?.address, in: group) ? [port] : all.filter { targets[$0] == probe.endpoint }
      probed += asked
      if probe.namesClientPort { intended.formUnion(asked) }
      containers.formUnion(asked.compactMap { targets[$0]?.address })
      // The port of a health check may be published only on the loopback address, or not at all.
      if let address = probe.endpoint?.address {
        containers.insert(filter.destination(of: port, at: address) ?? address)
      }
    }
    let web: [ClientPort] = [ClientPort(number: 80, transport: .tcp), ClientPort(number: 443, transport: .tcp)]
    let servesElsewhere: Bool = (probed + web).contains {
      closed[$0] == nil && (targets[$0] != nil || listens($0, vip))
    }
    return containers.sorted().flatMap { (container: IPAddress) -> [UnforwardedPort] in
      // UDP counts as it does for a service on the host, since HTTP/3 is often closed on purpose.
      let ports: [ClientPort] = all.filter {
        targets[$0]?.address == container && ($0.transport == .tcp || $0.number == 53 || probed.contains($0))
      }
      let blocked: [ClientPort] = ClientPort.blocked(among: ports, intended: intended) { closed[$0] != nil }
      return blocked.compactMap { (port: ClientPort) -> UnforwardedPort? in
        guard let found: Closed = closed[port] else { return nil }
        return UnforwardedPort(
          group: group.name,
          vip: vip,
          port: port,
          container: found.container,
          cause: found.cause,
          mayBeIntended: servesElsewhere && !port.isUsual && !intended.contains(port)
        )
      }
    }
  }

  /// Nil unless all clients go to a container of this host, and their requests or its replies are certainly dropped.
  private func closure(of port: ClientPort, at vip: IPAddress, on input: String?) -> Closed? {
    let nodes: [IPAddress] = settings.nodes.flatMap(\.addresses)
    var request: TrialPacket = .request(to: vip, port: port.number, over: port.transport, on: input, nodes: nodes)
    request.otherInputs = containerLinks.filter { $0.kind == "bridge" }.map(\.name)
    guard let container: Endpoint = filter.certainDestination(of: request),
      let route = try? Route.find(to: container.address, through: nil), route.isOnLink, !route.isLocal,
      let output: String = containerLinks.first(where: { $0.index == route.interface })?.name
    else { return nil }
    for interface in [input, output].compactMap(\.self) {
      if let name = Self.missingSysctl(vip.family, on: interface) { return (container, .sysctl(name)) }
    }
    for packet in request.translated(to: container, behind: output) {
      if let obstacle = filter.obstacle(to: packet) { return (container, .firewall(obstacle)) }
    }
    return nil
  }

  /// The sysctl that keeps the kernel from forwarding the packets that arrive on an interface.
  private static func missingSysctl(_ family: IPAddress.Family, on interface: String) -> String? {
    let value = { (path: String) -> Bool? in
      (try? FileContent(path: "/proc/sys/net/" + path, limit: 64))?.bytes.first.map { $0 != UInt8(ascii: "0") }
    }
    if family == .v6 {
      let isForced: Bool = value("ipv6/conf/\(interface)/force_forwarding") == true
      return value("ipv6/conf/all/forwarding") == false && !isForced ? "net.ipv6.conf.all.forwarding" : nil
    }
    guard value("ipv4/conf/\(interface)/forwarding") == false else { return nil }
    // sysctl(8) writes the dot in the name of a VLAN as a slash.
    let name: String = interface.split(separator: ".").joined(separator: "/")
    return value("ipv4/ip_forward") == false ? "net.ipv4.ip_forward" : "net.ipv4.conf.\(name).forwarding"
  }

  /// Nil where the firewall may see another interface than the VIP's.
  private func clientInterface(of virtual: VirtualAddress, in group: GroupSettings) -> String? {
    guard let name: String = group.clientInterface(of: virtual) else { return nil }
    return links.first { $0.name == name && $0.master == nil && $0.hasNeighbours }?.name
  }

  /// A probe without an address watches a socket of this host.
  private func isLocal(_ address: IPAddress?, in group: GroupSettings) -> Bool {
    guard let address else { return true }
    return address.isLoopback || group.virtualAddresses.contains { $0.address == address }
      || (try? Route.find(to: address, through: nil))?.isLocal == true
  }

  private func listens(_ port: ClientPort, _ vip: IPAddress) -> Bool {
    ((try? Listener.all(on: port.number, port.transport == .tcp ? .tcp : .udp)) ?? []).contains { $0.serves(vip) }
  }
}
