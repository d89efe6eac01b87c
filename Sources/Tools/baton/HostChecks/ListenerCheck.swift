// A probe of 127.0.0.1 or a Unix socket passes even if the service does not listen on the VIP.

import Base
import ConfigFile
import Health
import LinuxNetwork
import Settings
import System

/// Finds probed TCP services that clients of the VIPs would not reach.
struct ListenerCheck {
  private let groups: [GroupSettings]
  private let listeners: [Listener] = (try? Listener.all(on: nil, .tcp)) ?? []

  init(_ settings: ClusterSettings) {
    // Virtual services have no listener, and a cloud's load balancer connects to the host's own address.
    groups = settings.groups.filter {
      $0.priorities[settings.here] != nil && $0.services.isEmpty && $0.delivery.healthPort == nil
    }
  }

  /// One for each group whose services all miss a VIP. A single service that listens there may be a proxy for the
  /// others.
  func problems() -> [(message: String, suggestion: String)] {
    groups.compactMap { group in
      let services: [[Listener]] = group.probes.map { sockets(of: $0.kind) }.filter { !$0.isEmpty }
      let ports: [UInt16] = services.joined().map(\.port).uniqued().sorted()
      let missed: [IPAddress] = group.virtualAddresses.map(\.address).filter { address in
        !services.joined().contains { $0.serves(address) }
      }
      guard !services.isEmpty, !missed.isEmpty else { return nil }
      let bound: String = services.joined().map { "\($0.address)" }.uniqued().sorted().joined(separator: ", ")
      let vips: String = missed.prefix(4).map { "\($0)" }.joined(separator: ", ")
      return (
        "\(group.name): the probed service listens on port \(ports.map(String.init).joined(separator: ", ")) at \(bound), "
          + "but not at \(vips), so clients of that address are refused",
        "bind it to the wildcard address, or to the VIP with the sysctl `ip_nonlocal_bind`; "
          + "ignore this if a proxy or DNAT serves the VIP"
      )
    }
  }

  /// The listening sockets of the service that a probe asks on this host.
  func sockets(of probe: ProbeSpecification.Kind) -> [Listener] {
    switch probe {
    // Patroni's port is not the database's.
    case .http(let http) where http.role != nil: return sockets(ofPrograms: ["postgres", "postmaster"])
    case .postgres where probe.socket != nil: return sockets(ofPrograms: ["postgres", "postmaster", "pgbouncer"])
    case .mysql where probe.socket != nil: return sockets(ofPrograms: ["mysqld", "mariadbd"])
    case .redis where probe.socket != nil: return sockets(ofPrograms: ["redis-server", "valkey-server"])
    case .tcp, .redis, .postgres, .mysql, .http, .grpc:
      guard let endpoint = probe.endpoint else { return [] }
      let asked: [Listener] = listeners.filter { $0.port == endpoint.port }
      guard asked.contains(where: { $0.serves(endpoint.address) }) else { return [] }
      return probe.isOfDatabase ? asked : asked + siblings(of: asked)
    case .udp, .dns, .exec, .watch: return []
    }
  }

  private func sockets(ofPrograms names: Set<String>) -> [Listener] {
    sockets(of: RunningProcess.all().filter { names.contains($0.name) })
  }

  /// A web server may have its health check on a port of its own.
  private func siblings(of asked: [Listener]) -> [Listener] {
    sockets(
      of: RunningProcess.all().filter { process in
        let own = process.sockets
        return asked.contains { own.contains($0.socket) }
      }
    )
  }

  private func sockets(of processes: [RunningProcess]) -> [Listener] {
    let own = Set(processes.flatMap(\.sockets))
    return listeners.filter { own.contains($0.socket) }
  }
}

extension ProbeSpecification.Kind {
  fileprivate var isOfDatabase: Bool {
    switch self {
    case .redis, .postgres, .mysql: true
    default: false
    }
  }
}
