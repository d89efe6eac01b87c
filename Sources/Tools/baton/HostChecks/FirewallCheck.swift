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

  private struct Port: Hashable {
    let number: UInt16
    let transport: ServiceTraffic.Transport
  }

  private let settings: ClusterSettings
  private let filter: PacketFilter
  private let network: LocalNetwork
  private let listeners: ListenerCheck

  /// Nil if the rules cannot be read, which only root may.
  init?(_ settings: ClusterSettings) {
    guard let filter = try? PacketFilter(), let network = LocalNetwork.current else { return nil }
    (self.settings, self.filter, self.network) = (settings, filter, network)
    listeners = ListenerCheck(settings)
  }

  func problems() -> [Problem] {
    // A cloud's load balancer connects to the host's own address.
    settings.groups.filter { $0.priorities[settings.here] != nil && $0.delivery.healthPort == nil }.flatMap { group in
      closedPorts(of: group) + group.services.compactMap { droppedReplies(of: $0, in: group) }
    }
  }

  // MARK: Requests

  /// One problem for each port, with the first VIP at which it is closed.
  private func closedPorts(of group: GroupSettings) -> [Problem] {
    var problems: [Problem] = []
    var reported: Set<Port> = []
    let probed: [(ProbeSpecification.Kind, [Listener])] = group.probes.map { ($0.kind, listeners.sockets(of: $0.kind)) }
    for virtual in group.virtualAddresses {
      let interface: String? = clientInterface(of: virtual, in: group)
      let balanced: [[Port]] = group.services.flatMap(\.traffic).compactMap { traffic in
        guard case .port(let number, virtual.address, let transport) = traffic else { return nil }
        return [Port(number: number, transport: transport)]
      }
      for ports in probed.map({ clientPorts(of: $0, $1, at: virtual.address, in: group) }) + balanced {
        guard let port = ports.first, !reported.contains(port),
          let obstacle = obstacle(to: port, at: virtual.address, on: interface),
          ports.dropFirst().allSatisfy({ self.obstacle(to: $0, at: virtual.address, on: interface) != nil })
        else { continue }
        reported.insert(port)
        let message: String =
          "\(group.name): this host's firewall drops clients of \(virtual.address) on \(port.transport.rawValue.uppercased()) "
          + "port \(port.number): \(obstacle.place)"
        problems.append((message, "if clients use that port, \(obstacle.opening(port.number, port.transport))"))
      }
    }
    return problems
  }

  private func obstacle(to port: Port, at address: IPAddress, on interface: String?) -> PacketFilter.Obstacle? {
    let nodes: [IPAddress] = settings.nodes.flatMap(\.addresses)
    return filter.obstacle(
      to: .request(to: address, port: port.number, over: port.transport, on: interface, nodes: nodes)
    )
  }

  /// The ports of a probed service, lowest first, of which clients need at least one. A probe of a high port may ask a
  /// status page that is closed on purpose, so the service's other ports count too.
  private func clientPorts(
    of probe: ProbeSpecification.Kind,
    _ sockets: [Listener],
    at address: IPAddress,
    in group: GroupSettings
  ) -> [Port] {
    let served: [Port] = sockets.filter { $0.serves(address) }.map(\.port).uniqued().sorted().map {
      Port(number: $0, transport: .tcp)
    }
    guard let port = probedPort(probe, in: group) else { return probe.endpoint == nil ? served : [] }
    guard sockets.isEmpty else { return port.number < 1024 && served.contains(port) ? [port] : served }
    // The service is stopped, or does not use TCP. One that listens only elsewhere has no clients at this address.
    let bound: [Listener] = (try? Listener.all(on: port.number, port.transport == .tcp ? .tcp : .udp)) ?? []
    return bound.isEmpty || bound.contains { $0.serves(address) } ? [port] : []
  }

  /// Nil for a probe without a port, and for one that asks another host.
  private func probedPort(_ probe: ProbeSpecification.Kind, in group: GroupSettings) -> Port? {
    if case .watch(.listener(let watch)) = probe {
      return Port(number: watch.port, transport: watch.transport == .tcp ? .tcp : .udp)
    }
    guard let endpoint = probe.endpoint,
      isLocal(endpoint.address) || group.virtualAddresses.contains(where: { $0.address == endpoint.address })
    else { return nil }
    switch probe {
    case .udp, .dns: return Port(number: endpoint.port, transport: .udp)
    default: return Port(number: endpoint.port, transport: .tcp)
    }
  }

  private func isLocal(_ address: IPAddress) -> Bool { address.isLoopback || network.addresses.contains(address) }

  /// Nil where the firewall may see another interface than the VIP's: with routing, a virtual MAC or a VRF.
  private func clientInterface(of virtual: VirtualAddress, in group: GroupSettings) -> String? {
    let isPlain: Bool = group.delivery.link != nil && group.delivery.virtualMAC == nil
    return isPlain && network.masters[virtual.interface] == nil ? virtual.interface : nil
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
