// A probe of 127.0.0.1 or a Unix socket passes even if the service does not listen on the VIP.

import Base
import ConfigFile
import Health
import LinuxNetwork
import Settings
import System

/// Finds probed services that clients of the VIPs would not reach.
struct ListenerCheck {
  struct Socket {
    let listener: Listener
    let port: ClientPort
  }

  /// A service that is bound to an absent VIP does not start without the sysctl.
  static let remedy = "bind it to the wildcard address, or to the VIP with the sysctl `ip_nonlocal_bind`"

  private let groups: [GroupSettings]
  private let all: [Socket] = ListenerCheck.list(.tcp) + ListenerCheck.list(.udp)

  init(_ settings: ClusterSettings) {
    // Virtual services have no listener, and a cloud's load balancer connects to the host's own address.
    groups = settings.groups.filter {
      $0.priorities[settings.here] != nil && $0.services.isEmpty && $0.delivery.healthPort == nil
    }
  }

  /// One for each group whose services all miss a VIP. A single service that listens there may be a proxy for the
  /// others.
  func problems() -> [(message: String, suggestion: String)] {
    let present = Set(InterfaceAddress.all().map(\.address))
    let filter: PacketFilter? = try? PacketFilter()
    return groups.compactMap { group in
      let found: [Socket] = group.probes.flatMap { sockets(of: $0.kind) }
      // A UDP server may bind each address as it appears, as BIND and ntpd do, so only the master can tell.
      let mayBindLater: Bool = found.contains {
        $0.port.transport == .udp && !$0.listener.address.isLoopback && present.contains($0.listener.address)
      }
      let missed: [IPAddress] = group.virtualAddresses.map(\.address).filter { address in
        // Podman reserves a published port only for IPv4, although its DNAT serves both families.
        !found.contains { $0.listener.serves(address) || filter?.destination(of: $0.port, at: address) != nil }
          && (present.contains(address) || !mayBindLater)
      }
      guard !found.isEmpty, !missed.isEmpty else { return nil }
      let ports: String = found.map(\.port.number).uniqued().sorted().map { "\($0)" }.joined(separator: ", ")
      let bound: String = found.map { "\($0.listener.address)" }.uniqued().sorted().joined(separator: ", ")
      let vips: String = missed.prefix(4).map { "\($0)" }.joined(separator: ", ")
      return (
        "\(group.name): the probed service listens on port \(ports) at \(bound), "
          + "but not at \(vips), so clients of that address are refused",
        "\(Self.remedy); ignore this if a proxy or DNAT serves the VIP"
      )
    }
  }

  /// The probed services that may have failed to start for want of a VIP. They may as well be stopped, so these are
  /// notes and no warnings.
  ///
  /// - Parameter expectsProbe: Whether a group has no probe only because no service was found.
  static func missingServices(_ settings: ClusterSettings, expectsProbe: Bool = false) -> [BindCheck.Problem] {
    guard let binds = BindCheck() else { return [] }
    let present = Set<IPAddress>(InterfaceAddress.all().map(\.address))
    let groups: [GroupSettings] = settings.groups.filter { $0.priorities[settings.here] != nil }
    return groups.compactMap { (group: GroupSettings) -> BindCheck.Problem? in
      let found: BindCheck.Problem? =
        expectsProbe && group.probes.isEmpty
        ? binds.suspicion("no service was found to probe", in: group, present: present)
        : binds.missingService(in: group, present: present, isMissing: { $0.kind.watchedProcesses?.isEmpty ?? true })
      guard let found else { return nil }
      return ("\(group.name): \(found.message)", found.suggestion)
    }
  }

  /// The same as lines for standard error.
  static func notes(_ settings: ClusterSettings, expectsProbe: Bool = false) -> [String] {
    missingServices(settings, expectsProbe: expectsProbe).map { "note: \($0.message): \($0.suggestion)" }
  }

  /// The listening sockets of the service that a probe asks on this host.
  func sockets(of probe: ProbeSpecification.Kind) -> [Socket] {
    // Patroni's port is not the database's.
    if case .http(let http) = probe, http.role != nil { return sockets(ofPrograms: ["postgres", "postmaster"]) }
    if case .database(let programs, _) = probe.traits.subject, probe.socket != nil {
      return sockets(ofPrograms: programs)
    }
    guard let port: ClientPort = probe.clientPort else { return [] }
    let asked: [Socket] = sockets(on: port)
    guard asked.contains(where: { probe.endpoint == nil || $0.listener.serves(probe.endpoint?.address) }) else {
      return []
    }
    // DNS needs both transports.
    if port.number == 53 { return all.filter { $0.port.number == 53 } }
    return probe.traits.isOfDatabase || port.transport == .udp ? asked : asked + siblings(of: asked)
  }

  func sockets(on port: ClientPort) -> [Socket] { all.filter { $0.port == port } }

  /// The listening sockets of the processes that these probes watch.
  func sockets(ofProcessesIn probes: [ProbeSpecification.Kind]) -> [Socket] {
    sockets(of: probes.flatMap { $0.watchedProcesses ?? [] })
  }

  private func sockets(ofPrograms names: Set<String>) -> [Socket] {
    sockets(of: RunningProcess.all().filter { names.contains($0.name) })
  }

  /// A web server may have its health check on a port of its own.
  private func siblings(of asked: [Socket]) -> [Socket] {
    sockets(
      of: RunningProcess.all().filter { process in
        let own = process.sockets
        return asked.contains { own.contains($0.listener.socket) }
      }
    )
  }

  /// UDP counts only for DNS, since the socket of a client looks like that of a server.
  private func sockets(of processes: [RunningProcess]) -> [Socket] {
    let own = Set(processes.flatMap(\.sockets))
    return all.filter { own.contains($0.listener.socket) && ($0.port.transport == .tcp || $0.port.number == 53) }
  }

  private static func list(_ transport: Listener.Transport) -> [Socket] {
    ((try? Listener.all(on: nil, transport)) ?? []).map {
      Socket(listener: $0, port: ClientPort(number: $0.port, transport: transport == .tcp ? .tcp : .udp))
    }
  }
}

extension ProbeSpecification.Kind {
  /// The running processes that the probe watches; nil for other kinds of probe.
  var watchedProcesses: [RunningProcess]? {
    guard case .watch(.process(let watch)) = self else { return nil }
    switch watch.source {
    case .name(let name, _), .pidFile(_, let name?): return RunningProcess.all().filter { $0.name == name }
    case .pidFile(let path, nil):
      let text = String(decoding: (try? FileContent(path: path, limit: 4096))?.bytes ?? [], as: UTF8.self)
      return Int32(text.prefix { $0.isNumber }).flatMap(RunningProcess.with(id:)).map { [$0] } ?? []
    }
  }
}
