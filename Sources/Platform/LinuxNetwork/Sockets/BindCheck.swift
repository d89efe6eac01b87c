// A service that binds a VIP starts only where the VIP is, unless `ip_nonlocal_bind` or IP_FREEBIND allows more. Baton
// gives the VIP only to a node whose service runs, so each would wait for the other.

import Base
import Health
import Settings
import System

/// Finds services that cannot start without the VIPs. `init`, `check`, `status` and `diagnose` all report these.
package struct BindCheck: Sendable {
  package typealias Problem = (message: String, suggestion: String)

  /// The families whose sysctl is off.
  private let strict: [IPAddress.Family]
  private let tcp: [Listener]
  private let udp: [Listener]

  /// Clients' unconnected UDP sockets look like those of servers, and have ports from here on.
  private static let firstEphemeralPort: UInt16 = 32_768

  /// Looks at the calling thread's network namespace. Nil if any address may be bound, or the sockets are unknown.
  package init?() {
    strict = [IPAddress.Family.v4, .v6].filter { (family: IPAddress.Family) -> Bool in
      let path: String = "/proc/sys/" + Self.sysctl(family).split(separator: ".").joined(separator: "/")
      return (try? FileContent(path: path, limit: 64))?.bytes.first == UInt8(ascii: "0")
    }
    guard !strict.isEmpty, let tcp = try? Listener.all(on: nil, .tcp), let udp = try? Listener.all(on: nil, .udp) else {
      return nil
    }
    (self.tcp, self.udp) = (tcp, udp)
  }

  /// A running service that has bound a VIP, which it could do only because the VIP was there.
  package func boundService(in group: GroupSettings, of cluster: ClusterSettings) -> Problem? {
    let vips: Set<IPAddress> = Set(guardedVIPs(of: group))
    let probed: [ListenerWatch] = Self.standingProbes(of: group).compactMap(\.kind.localSocket)
    for transport in [ListenerWatch.Transport.tcp, .udp] {
      // A service may bind thousands of VIPs, and the verdict depends only on the port.
      var ports: Set<UInt16> = []
      for socket in sockets(transport) where socket.bindsFreely == false && vips.contains(socket.address) {
        guard ports.insert(socket.port).inserted else { continue }
        let isProbed: Bool = probed.contains { $0.port == socket.port && $0.transport == transport }
        let mayBeClient: Bool = transport == .udp && socket.port >= Self.firstEphemeralPort
        guard isProbed || !Self.mayStartService(group) && !mayBeClient else { continue }
        let datagrams: [IPAddress] = udp.filter { $0.port == socket.port }.map(\.address)
        if Self.bindsEachAddress(datagrams, in: cluster) { continue }
        let place = ListenerWatch(address: socket.address, port: socket.port, transport: transport)
        let families: [IPAddress.Family] = (tcp + udp).filter { $0.bindsFreely == false && vips.contains($0.address) }
          .map(\.address.family)
        return (
          "the service on \(place) binds the VIP while \(Self.state(of: families)), so it cannot start without the VIP",
          Self.remedy(for: families, isUDP: !datagrams.isEmpty)
            + (datagrams.isEmpty ? "" : "; ignore this if the service binds new addresses itself")
        )
      }
    }
    return nil
  }

  /// A probed service that is missing while a VIP is absent. A failed bind(2) leaves no trace, so this is a suspicion.
  ///
  /// - Parameters:
  ///   - present: The addresses that the host has.
  ///   - isMissing: Whether a probe's service may never have started. A probe of a port must also lack its socket.
  package func missingService(
    in group: GroupSettings,
    present: Set<IPAddress>,
    isMissing: (ProbeSpecification) -> Bool
  ) -> Problem? {
    for probe in Self.standingProbes(of: group) where isMissing(probe) {
      if case .watch(.process) = probe.kind {
        return suspicion("probe \(probe.name) finds no process", in: group, present: present)
      }
      guard let wanted: ListenerWatch = probe.kind.localSocket,
        !sockets(wanted.transport).contains(where: { $0.port == wanted.port && $0.serves(wanted.address) })
      else { continue }
      return suspicion("nothing listens on \(wanted)", in: group, present: present, isUDP: wanted.transport == .udp)
    }
    return nil
  }

  /// Offers the sysctl as the cause of a symptom. Nil if a service could bind all of the group's VIPs now.
  package func suspicion(_ symptom: String, in group: GroupSettings, present: Set<IPAddress>, isUDP: Bool = false)
    -> Problem?
  {
    let families: [IPAddress.Family] = guardedVIPs(of: group).filter { !present.contains($0) }.map(\.family)
    guard !families.isEmpty else { return nil }
    return (
      "\(symptom); if the service binds the VIP, it cannot start here while \(Self.state(of: families))",
      Self.remedy(for: families, isUDP: isUDP)
    )
  }

  private func sockets(_ transport: ListenerWatch.Transport) -> [Listener] { transport == .tcp ? tcp : udp }

  /// The VIPs that can be bound only on the master. With direct return, every node has them all the time.
  private func guardedVIPs(of group: GroupSettings) -> [IPAddress] {
    group.delivery.isDirectReturn ? [] : group.virtualAddresses.map(\.address).filter { strict.contains($0.family) }
  }

  /// BIND and ntpd bind each address as it appears, which shows in their UDP sockets on the host's own addresses.
  private static func bindsEachAddress(_ bound: [IPAddress], in cluster: ClusterSettings) -> Bool {
    let others: Set<IPAddress> = Set(bound.filter { !$0.isLoopback && !$0.isUnspecified })
    return !others.isSubset(of: cluster.groups.flatMap(\.virtualAddresses).map(\.address))
  }

  private static func mayStartService(_ group: GroupSettings) -> Bool {
    group.hooks[.master] != nil || group.hooks[.beforePromote] != nil
  }

  /// The probes of services that are meant to run on a standby. A hook cannot be meant to start a service whose probe
  /// must pass first.
  private static func standingProbes(of group: GroupSettings) -> [ProbeSpecification] {
    guard mayStartService(group) else { return group.probes }
    return group.probes.filter { $0.consequence == .ineligible || $0.consequence == .judged }
  }

  // MARK: Words

  private static func sysctl(_ family: IPAddress.Family) -> String {
    "net.\(family == .v4 ? "ipv4" : "ipv6").ip_nonlocal_bind"
  }

  private static func sysctls(_ families: [IPAddress.Family]) -> [String] { Set(families.map(sysctl)).sorted() }

  private static func state(of families: [IPAddress.Family]) -> String {
    sysctls(families).map { "`\($0)` is 0" }.joined(separator: " and ")
  }

  /// A UDP service on the wildcard address would reply from the wrong address.
  private static func remedy(for families: [IPAddress.Family], isUDP: Bool) -> String {
    let settings: String = sysctls(families).map { "\($0)=1" }.joined(separator: " ")
    return "run `sysctl \(settings)` on all nodes, and keep that in /etc/sysctl.d"
      + (isUDP ? "" : ", or bind the service to the wildcard address")
  }
}

extension ProbeSpecification.Kind {
  /// The socket that the probe connects to or watches, on any host.
  package var probedSocket: ListenerWatch? {
    if case .watch(.listener(let watch)) = self { return watch }
    return endpoint.map { ListenerWatch(address: $0.address, port: $0.port, transport: traits.usesUDP ? .udp : .tcp) }
  }

  /// The same, if it is certainly one of this host.
  fileprivate var localSocket: ListenerWatch? { endpoint?.address.isLoopback == false ? nil : probedSocket }
}
