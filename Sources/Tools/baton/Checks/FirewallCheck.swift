// A probe reaches its service through the loopback interface, so it passes even if the firewall drops all clients.

import Balancing
import Base
import ConfigFile
import Glibc
import Health
import LinuxNetwork
import Settings
import System

/// Finds the clients' packets that this host's firewall certainly drops.
struct FirewallCheck {
  typealias Problem = (message: String, suggestion: String)
  /// The port that a probe names on this host, and the sockets of its service.
  private typealias Probed = (port: ClientPort?, sockets: [ListenerCheck.Socket])

  private let settings: ClusterSettings
  private let filter: PacketFilter
  private let network: LocalNetwork
  private let listeners: ListenerCheck

  /// Nil if the rules cannot be read, which only root may.
  init?(_ settings: ClusterSettings, listeners: ListenerCheck) {
    guard let filter = try? PacketFilter(), let network = LocalNetwork.current else { return nil }
    (self.settings, self.filter, self.network) = (settings, filter, network)
    self.listeners = listeners
  }

  func problems() -> [Problem] {
    // A cloud's load balancer connects to the host's own address.
    settings.groups.filter { $0.priorities[settings.here] != nil && $0.delivery.healthPort == nil }.flatMap { group in
      closedPorts(of: group) + group.services.compactMap { droppedReplies(of: $0, in: group) }
    }
  }

  // MARK: Requests

  /// One problem for each port, with the remedy for the first VIP at which it is closed.
  private func closedPorts(of group: GroupSettings) -> [Problem] {
    let probes: [ProbeSpecification.Kind] = group.probes.map(\.kind)
    let probed: [Probed] = probes.map { (probedPort($0, in: group), listeners.sockets(of: $0)) }
      .filter { (service: Probed) in service.port != nil || !service.sockets.isEmpty }
    // A watched process may only assist the service, so it counts where no probe says more.
    let services: [Probed] = probed.isEmpty ? [(nil, listeners.sockets(ofProcessesIn: probes))] : probed
    let named: [ClientPort] = probes.filter(\.namesClientPort).compactMap { probedPort($0, in: group) }
    var closed: [(port: ClientPort, vip: IPAddress, obstacle: PacketFilter.Obstacle)] = []
    for virtual in group.virtualAddresses {
      let vip: IPAddress = virtual.address
      let interface: String? = clientInterface(of: virtual, in: group)
      let balanced: [ClientPort] = group.services.flatMap(\.traffic).compactMap { traffic in
        guard case .port(let number, vip, let transport) = traffic else { return nil }
        return ClientPort(number: number, transport: transport)
      }
      let bound: [ClientPort] = services.flatMap { $0.sockets }.filter { $0.listener.address == vip }.map(\.port)
      let blocked: [ClientPort] = services.flatMap { service in
        ClientPort.blocked(among: ports(of: service, at: vip), intended: Set(named + bound)) {
          obstacle(to: $0, at: vip, on: interface) != nil
        }
      }
      for port in (blocked + balanced).uniqued() {
        if let obstacle = obstacle(to: port, at: vip, on: interface) { closed.append((port, vip, obstacle)) }
      }
    }
    return closed.map { $0.port }.uniqued().compactMap { (port: ClientPort) -> Problem? in
      guard let first = closed.first(where: { $0.port == port }) else { return nil }
      let hasOthers: Bool = closed.contains { $0.port == port && $0.vip != first.vip }
      return (
        "\(group.name): this host's firewall drops clients of \(first.vip)\(hasOthers ? " and other VIPs" : "") on \(port): "
          + first.obstacle.place,
        "if clients use that port, \(first.obstacle.opening(port, at: first.vip))"
          + (hasOthers ? "; do the same for the other VIPs" : "")
      )
    }
  }

  private func obstacle(to port: ClientPort, at address: IPAddress, on interface: String?) -> PacketFilter.Obstacle? {
    let nodes: [IPAddress] = settings.nodes.flatMap(\.addresses)
    return filter.obstacle(
      to: .request(to: address, port: port.number, over: port.transport, on: interface, nodes: nodes)
    )
  }

  /// The ports at which a service listens for a VIP, lowest first. A stopped service has the port of its probe.
  private func ports(of service: Probed, at vip: IPAddress) -> [ClientPort] {
    if service.sockets.isEmpty, let port = service.port {
      let bound: [ListenerCheck.Socket] = listeners.sockets(on: port)
      return bound.isEmpty || bound.contains { $0.listener.serves(vip) } ? [port] : []
    }
    return service.sockets.filter { $0.listener.serves(vip) }.map(\.port).uniqued().sorted { $0.number < $1.number }
  }

  /// Nil for a probe without a port, and for one that asks another host.
  private func probedPort(_ probe: ProbeSpecification.Kind, in group: GroupSettings) -> ClientPort? {
    guard let address: IPAddress = probe.endpoint?.address else { return probe.clientPort }
    return isLocal(address) || group.virtualAddresses.contains { $0.address == address } ? probe.clientPort : nil
  }

  private func isLocal(_ address: IPAddress) -> Bool { address.isLoopback || network.addresses.contains(address) }

  /// Nil where the firewall may see another interface than the VIP's: with routing, a virtual MAC or a VRF.
  private func clientInterface(of virtual: VirtualAddress, in group: GroupSettings) -> String? {
    network.masters[virtual.interface] == nil ? group.clientInterface(of: virtual) : nil
  }

  // MARK: Replies

  /// With `nat`, requests pass the input chain, but replies pass the forward chain.
  private func droppedReplies(of service: ServiceSpecification, in group: GroupSettings) -> Problem? {
    let servers: [RealServer] = service.servers.map(\.server) + [service.sorryServer].compactMap(\.self)
    for case .port(_, let address, let transport) in service.traffic {
      let output: String? = group.virtualAddresses.first { $0.address == address }
        .flatMap { clientInterface(of: $0, in: group) }
      // IPVS hides requests from connection tracking by default, so a reply belongs to no connection.
      let state: TrialPacket.ConnectionState = Self.tracksIPVS ? .established : transport == .udp ? .new : .invalid
      for server in servers
      where server.forwarding == .nat && server.address.family == address.family && !isLocal(server.address) {
        let reply = TrialPacket.reply(
          from: server.address,
          port: server.port,
          over: transport,
          interfaces: (interface(to: server.address), output),
          state: state
        )
        guard let obstacle = filter.obstacle(to: reply) else { continue }
        return (
          "\(group.name): this host's firewall does not forward the replies of server \(server.name), which breaks "
            + "`nat` balancing of service \(quoted(service.name)): \(obstacle.place)",
          obstacle.forwarding(from: server.address, port: server.port, transport)
        )
      }
    }
    return nil
  }

  private func interface(to server: IPAddress) -> String? {
    guard let route = try? Route.find(to: server, through: nil, from: nil) else { return nil }
    return network.interfaces.keys.first {
      Int32(bitPattern: if_nametoindex($0)) == route.interface && network.masters[$0] == nil
    }
  }

  private static var tracksIPVS: Bool {
    (try? FileContent(path: "/proc/sys/net/ipv4/vs/conntrack", limit: 64))?.bytes.first.map { $0 != UInt8(ascii: "0") }
      ?? false
  }
}
