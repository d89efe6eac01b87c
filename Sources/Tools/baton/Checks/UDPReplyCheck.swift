// A UDP server on the wildcard address leaves the source of its replies to the kernel, unless it uses IP_PKTINFO. The
// kernel chooses the host's own address, and a client that asked the VIP discards the reply. Probes of 127.0.0.1 do not
// notice.

import Base
import LinuxNetwork
import Settings
import System

/// Finds UDP servers that would not reply from the VIPs.
struct UDPReplyCheck {
  private let groups: [GroupSettings]
  private let heartbeatPort: UInt16
  private let listeners: [Listener] = (try? Listener.all(on: nil, .udp)) ?? []
  private let installed: [InterfaceAddress] = InterfaceAddress.all()

  /// DHCP and DHCPv6, whose clients accept any source.
  private static let dhcpPorts: Set<UInt16> = [67, 68, 546, 547]

  init(_ settings: ClusterSettings) {
    groups = settings.groups.filter { $0.priorities[settings.here] != nil }
    heartbeatPort = settings.port
  }

  /// One for each port. Sockets of the kernel, and of processes that this user may not inspect, are left out.
  func problems() -> [(message: String, suggestion: String)] {
    let clientPorts = Self.ephemeralPorts
    let suspects = listeners.filter {
      $0.address.isUnspecified && $0.port != heartbeatPort && !Self.dhcpPorts.contains($0.port)
        && !clientPorts.contains($0.port)
    }
    guard !suspects.isEmpty else { return [] }
    let processes = RunningProcess.all().sorted { $0.id > $1.id }.map { (process: $0, sockets: $0.sockets) }
    let filter: PacketFilter? = try? PacketFilter()
    return Dictionary(grouping: suspects, by: \.port).sorted { $0.key < $1.key }.compactMap { port, sockets in
      var server: RunningProcess?
      var missed: [IPAddress] = []
      for socket in sockets {
        // With socket activation systemd has the socket too, and the lowest process id.
        guard let owner = processes.first(where: { $0.sockets.contains(socket.socket) })?.process else { continue }
        let families = [IPAddress.Family.v4, .v6].filter { PacketInfo.isOn(for: $0, at: socket, of: owner) == false }
        let addresses = virtualAddresses(reaching: socket).filter { (vip: IPAddress) -> Bool in
          // A container engine only reserves a published port, since DNAT takes the clients past its socket.
          families.contains(vip.family)
            && filter?.destination(of: ClientPort(number: port, transport: .udp), at: vip) == nil
        }
        if !addresses.isEmpty { server = owner }
        missed += addresses
      }
      return server.map { Self.problem(of: $0, port: port, missed: missed.uniqued()) }
    }
  }

  private static func problem(of server: RunningProcess, port: UInt16, missed: [IPAddress]) -> (
    message: String, suggestion: String
  ) {
    let addresses = missed.prefix(4).map { "\($0)" }.joined(separator: ", ") + (missed.count > 4 ? " and others" : "")
    return (
      "\(server) listens on UDP port \(port) at the wildcard address without IP_PKTINFO: replies to clients of "
        + "\(addresses) would leave from another address, and be discarded",
      "if it serves clients at the VIP, bind it to the VIP and set the sysctl `ip_nonlocal_bind`, or turn on its option to "
        + "reply from the queried address (Unbound: `interface-automatic: yes`)"
    )
  }

  /// The VIPs whose datagrams a wildcard socket gets, and which the kernel would not choose as the source.
  private func virtualAddresses(reaching socket: Listener) -> [IPAddress] {
    let bound = Set(listeners.filter { $0.port == socket.port }.map(\.address))
    let present = Set(installed.map(\.address))
    let virtual = Set(groups.flatMap(\.virtualAddresses).map(\.address))
    // A server that binds each address as it appears, such as ntpd, cannot have bound an absent VIP yet.
    let bindsEachAddress = bound.contains { present.contains($0) && !$0.isLoopback && !virtual.contains($0) }
    return groups.flatMap { group -> [IPAddress] in
      let balanced = Set(group.services.flatMap(\.traffic))
      return group.virtualAddresses.filter { !isSource($0, in: group) }.map(\.address).filter { address in
        guard socket.serves(address), !balanced.contains(.port(socket.port, of: address, over: .udp)) else {
          return false
        }
        return !bound.contains(address) && (present.contains(address) || !bindsEachAddress)
      }
    }
  }

  /// Whether the kernel chooses a VIP as the source by itself: the default route says so, or the interface has no other
  /// address.
  private func isSource(_ virtual: VirtualAddress, in group: GroupSettings) -> Bool {
    if group.routes.contains(where: { $0.source == virtual.address && $0.destination.isEverything }) { return true }
    guard !group.delivery.isRouted else { return false }
    let isRival = { (interface: String, address: IPAddress) -> Bool in
      interface == virtual.interface && address != virtual.address && address.family == virtual.address.family
        && !address.isLinkLocal
    }
    return !installed.contains { isRival($0.interface, $0.address) }
      && !group.virtualAddresses.contains { isRival($0.interface, $0.address) }
  }

  /// The ports of clients, whose unconnected sockets look like those of servers.
  private static var ephemeralPorts: ClosedRange<UInt16> {
    let bytes = (try? FileContent(path: "/proc/sys/net/ipv4/ip_local_port_range", limit: 64))?.bytes ?? []
    let limits = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).compactMap { UInt16($0) }
    return (limits.min() ?? 32_768)...(limits.max() ?? 60_999)
  }
}
