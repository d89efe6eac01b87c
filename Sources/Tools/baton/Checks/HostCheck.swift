// Checks a configuration against this host's kernel; HostAdvice covers interfaces and addresses. That state may change,
// so nearly all findings are warnings. Uncertain findings are omitted.

import Base
import ConfigFile
import Glibc
import LinuxNetwork
import Settings
import System

/// Compares a configuration with the host that it is checked on.
package struct HostCheck {
  let configuration: NodeConfiguration
  let path: String
  let network: LocalNetwork

  var settings: ClusterSettings { configuration.settings }
  /// The groups that this host may serve.
  var groups: [GroupSettings] { settings.groups.filter { $0.priorities[settings.here] != nil } }

  /// - Parameters:
  ///   - path: The configuration's own file.
  ///   - network: This host's.
  package init(_ configuration: NodeConfiguration, at path: String, network: LocalNetwork) {
    (self.configuration, self.path, self.network) = (configuration, path, network)
  }

  /// Everything that is to be said, in the order of the file.
  package func diagnostics() -> [Diagnostic] {
    let processes = RunningProcess.all()
    let routed: [Diagnostic] = RoutedCheck(host: self).diagnostics(processes) + UplinkCheck(host: self).diagnostics()
    let found =
      controlGroup() + port(processes) + rivals(processes) + hiddenProcesses() + gate() + packetFilter() + returnPaths()
      + neighbourAnswers() + virtualMACs() + resets() + drains() + publishedPorts() + routed
      + healthPorts(processes) + foreignAddresses() + audit(processes) + platform() + dropIns() + boundServices()
    return found.enumerated().sorted { ($0.element.position, $0.offset) < ($1.element.position, $1.offset) }.map(
      \.element
    )
  }

  /// - Parameter address: Where the file names it, the message stands; else it is about the file as a whole.
  func warning(at address: IPAddress? = nil, _ message: String, _ suggestion: String) -> Diagnostic {
    Diagnostic(
      file: path,
      position: address.flatMap { configuration.places[$0] } ?? .wholeFile,
      severity: .warning,
      message: message,
      suggestion: suggestion
    )
  }

  private func platform() -> [Diagnostic] {
    Platform.current.shortfalls(isWitness: groups.isEmpty).map { warning($0.message, $0.suggestion) }
  }

  private func resets() -> [Diagnostic] {
    groups.contains(where: \.isResetting) ? ResetCheck.problems().map { warning($0.message, $0.suggestion) } : []
  }

  private func drains() -> [Diagnostic] {
    ForwardingCheck.problems(of: groups, cluster: settings.cluster).map { warning($0.message, $0.suggestion) }
  }

  private func publishedPorts() -> [Diagnostic] {
    (PublishedPortCheck(settings)?.unforwardedPorts() ?? []).map { (found: UnforwardedPort) -> Diagnostic in
      let (cause, remedy): (String, String) =
        switch found.cause {
        case .sysctl(let name): ("`\(name)` is 0", "run `sysctl \(name)=1`, and keep that in /etc/sysctl.d")
        case .firewall(let obstacle): ("the firewall drops them in \(obstacle.place)", obstacle.forwarding(found))
        }
      return warning(
        at: found.vip,
        "\(found.group): this host does not forward clients of \(found.vip) on \(found.port) to the container at "
          + "\(found.container): \(cause)",
        (found.mayBeIntended ? "if clients use that port, " : "") + remedy
      )
    }
  }

  // MARK: The host's programs

  private func boundServices() -> [Diagnostic] {
    guard let binds = BindCheck() else { return [] }
    return groups.compactMap { (group: GroupSettings) -> Diagnostic? in
      binds.boundService(in: group, of: settings).map { warning("\(group.name): \($0.message)", $0.suggestion) }
    }
  }

  private func dropIns() -> [Diagnostic] {
    guard !configuration.programs.isEmpty else { return [] }
    return DropInCheck.strandedSettings().map { (file, keys) in
      warning(
        "\(file) sets \(keys.joined(separator: ", ")) for the helper, but scripts run in baton-scripts.service",
        "repeat that with `systemctl edit baton-scripts`, or remove what only relaxed the sandbox for scripts"
      )
    }
  }

  /// Only a witness starts without the group.
  private func controlGroup() -> [Diagnostic] {
    guard let group = configuration.controlGroup, let groups = try? GroupDatabase(path: GroupDatabase.systemPath),
      groups.id(of: group) == nil
    else { return [] }
    return [
      Diagnostic(
        file: path,
        position: .wholeFile,
        severity: settings.node.isWitness ? .warning : .error,
        message: "there is no group \(quoted(group)) in \(GroupDatabase.systemPath), which `control` names",
        suggestion: "run `groupadd --system \(shellWord(group))`, or choose another group"
      )
    ]
  }

  private func port(_ processes: [RunningProcess]) -> [Diagnostic] {
    let daemon = ExclusiveName.holder(of: LeaseGate.name(ofCluster: settings.cluster))
    let sockets = (try? Listener.all(on: settings.port, .udp)) ?? []
    return settings.node.boundAddresses.enumerated().compactMap { (index: Int, address: IPAddress) -> Diagnostic? in
      guard let socket = sockets.first(where: { $0.serves(address) }) else { return nil }
      let owner = processes.first { $0.sockets.contains(socket.socket) }
      // It is batond itself, or may be.
      if let daemon, owner == nil || [0, owner?.id].contains(daemon) { return nil }
      // The clusters of a witness share their port.
      let isForeign: Bool = owner?.name.hasPrefix("baton") == false
      return warning(
        at: address,
        "\(owner.map { "\($0)" } ?? "another program") is using UDP port \(settings.port), the heartbeat port",
        "stop it, or change `heartbeat.port` on all nodes"
      ).causing(isForeign ? .blockedPath(index: index, peer: nil) : nil)
    }
  }

  private func healthPorts(_ processes: [RunningProcess]) -> [Diagnostic] {
    let daemon = ExclusiveName.holder(of: LeaseGate.name(ofCluster: settings.cluster))
    return groups.compactMap(\.delivery.healthPort).compactMap { (port: UInt16) in
      guard let socket: Listener = (try? Listener.all(on: port, .tcp))?.first else { return nil }
      let owner: RunningProcess? = processes.first { $0.sockets.contains(socket.socket) }
      // It is batond itself, or may be.
      if let daemon, owner == nil || [0, owner?.id].contains(daemon) { return nil }
      return warning(
        "\(owner.map { "\($0)" } ?? "another program") is using TCP port \(port), a health port",
        "stop it, or change `health-port` on all nodes"
      ).causing(.missingResource(name: "tcp/\(port)"))
    }
  }

  /// Programs that move addresses as well. One in a container has a network of its own.
  private func rivals(_ processes: [RunningProcess]) -> [Diagnostic] {
    ["keepalived", "ucarp", "vrrpd", "uvrrpd", "pacemakerd"].compactMap { name in
      let process = processes.filter { $0.name == name }.min { $0.id < $1.id }
      guard let process, process.sharesNetwork else { return nil }
      return warning(
        "\(process) runs on this host and also manages VIPs",
        "make sure that it does not manage the VIPs in this file, or stop it"
      )
    }
  }

  /// Renewals of the lease that auditd would log, one with each heartbeat.
  private func audit(_ processes: [RunningProcess]) -> [Diagnostic] {
    guard settings.isGated, !groups.isEmpty, processes.contains(where: { $0.name == "auditd" }) else { return [] }
    let cause: String? = AuditCheck().cause(
      needsIPv6: groups.contains {
        $0.delivery.virtualMAC != nil || $0.virtualAddresses.contains { $0.address.family == .v6 }
      },
      lease: settings.timing.lease,
      etcdLease: configuration.etcd?.span
    )
    guard let cause else { return [] }
    return [
      warning(
        "auditd runs, and will log an nf_tables transaction with each heartbeat, about 1 GB a day at 100 ms: \(cause)",
        "change that, or copy baton-audit.rules from Baton's examples (/usr/share/doc/baton/examples) to /etc/audit/rules.d "
          + "and run `augenrules --load`"
      )
    ]
  }

  /// Probes that find a process by its name, where `/proc` shows each user its own alone (`hidepid`, proc(5)).
  private func hiddenProcesses() -> [Diagnostic] {
    guard Self.hidesProcesses else { return [] }
    return groups.flatMap(\.allProbes).compactMap { probe in
      guard case .watch(.process(let watch)) = probe.kind, watch.needsName else { return nil }
      return warning(
        "`/proc` is mounted with `hidepid`, so batond does not see the processes of other users, and probe \(quoted(probe.name)) "
          + "fails unless it runs as root",
        "mount it without `hidepid`, or with `hidepid=2,gid=` and a group that batond.service has as `SupplementaryGroups=`; or watch a pid "
          + "file alone"
      )
    }
  }

  private static var hidesProcesses: Bool {
    let mounts =
      (try? FileContent(path: "/proc/self/mountinfo", limit: 1 << 20))
      .map { String(decoding: $0.bytes, as: UTF8.self).split(separator: "\n") } ?? []
    // The fifth field is where it is mounted. What is mounted last counts.
    guard let mount = mounts.last(where: { $0.split(separator: " ").dropFirst(4).first == "/proc" }) else {
      return false
    }
    return mount.contains("hidepid=") && !mount.contains("hidepid=0") && !mount.contains("hidepid=off")
  }

  // MARK: Addresses

  /// VIPs that another program has added to this host.
  private func foreignAddresses() -> [Diagnostic] {
    let others: [InstalledAddress] = (try? AddressTable())?.addressesOfOthers ?? []
    let installed: [IPAddress: InstalledAddress] = Dictionary(others.map { ($0.address, $0) }) { first, _ in first }
    let quiet = InterfaceAddress.quiet()
    return groups.flatMap { group in
      group.virtualAddresses.compactMap { virtual in
        guard quiet[virtual.address] == nil || group.delivery.isRouted, let own = installed[virtual.address] else {
          return nil
        }
        return warning(
          at: virtual.address,
          "this host has \(quoted("\(virtual.address)")) by itself, on \(quoted(own.interface)): Baton did not add it, and cannot use it as a VIP of "
            + "group \(quoted(group.name)) until it is removed",
          // No command is named: the address may carry this ssh session, or the clients of a running keepalived.
          "if it is the host's own address, choose another VIP; otherwise stop the program that adds it when Baton is to "
            + "take over, or remove it from the host's network configuration"
        ).causing(.unusable(virtual))
      }
    }
  }
}

extension AddressTable {
  /// The addresses that Baton has not put there.
  fileprivate var addressesOfOthers: [InstalledAddress] { ((try? addresses()) ?? []).filter { !$0.isOurs } }
}
