// What in the kernel's settings and its packet filter keeps heartbeats or clients away.

import Base
import ConfigFile
import Glibc
import LinuxNetwork
import Settings
import System

extension HostCheck {
  /// Without nf_tables, a host whose agent hangs goes on answering for a while.
  func gate() -> [Diagnostic] {
    guard settings.isGated, !groups.isEmpty else { return [] }
    do throws(LeaseGateError) {
      try LeaseGate(name: LeaseGate.name(ofCluster: settings.cluster)).rehearse(groups.flatMap(\.virtualAddresses))
    } catch {
      // Only root may ask.
      guard case .unavailable(let cause) = error else { return [withoutGate(error)] }
      return cause.code != EPERM || geteuid() == 0 ? [withoutGate(error)] : []
    }
    return []
  }

  private func withoutGate(_ error: LeaseGateError) -> Diagnostic {
    warning(
      "the gate (self-fencing in nf_tables) is unavailable on this host: \(error)",
      "run `modprobe -a \(LeaseGateError.modules)`, or set `gate: off` if a VIP may briefly outlive a dead agent"
    )
  }

  /// Chains that drop heartbeats for certain, each named once.
  func packetFilter() -> [Diagnostic] {
    guard let filter = try? PacketFilter() else { return [] }
    var known: [PacketFilter.Obstacle] = []
    var found: [Diagnostic] = []
    for (own, peer, hazard) in pairs {
      for heartbeat in [
        TrialPacket.heartbeat(from: peer.address, to: own, port: settings.port, .arriving),
        TrialPacket.heartbeat(from: own, to: peer.address, port: settings.port, .leaving),
      ] {
        guard let obstacle = filter.obstacle(to: heartbeat) else { continue }
        if let index = known.firstIndex(where: { $0.place == obstacle.place }) {
          found[index].hazards.append(hazard)
          continue
        }
        let message: String =
          "this host's firewall drops heartbeats \(heartbeat.direction == .arriving ? "from" : "to") \(quoted(peer.name)): "
          + obstacle.place
        known.append(obstacle)
        found.append(warning(at: peer.address, message, obstacle.opening(heartbeatPort: settings.port)).causing(hazard))
      }
    }
    return found
  }

  /// This host's and another one's address on each path.
  private var pairs: [(own: IPAddress, peer: (name: String, address: IPAddress), ifBlocked: Hazard)] {
    settings.nodes.enumerated().filter { $0.offset != settings.here }.flatMap { _, node in
      zip(settings.node.boundAddresses, node.addresses).enumerated().map { index, ends in
        (ends.0, (node.name, ends.1), Hazard.blockedPath(index: index, peer: node.name))
      }
    }
  }

  // MARK: Settings of interfaces

  /// The kernel drops what comes in by another interface than the answer would leave through (`rp_filter`). That is so
  /// where a host has two interfaces in one network.
  func returnPaths() -> [Diagnostic] {
    pairs.compactMap { own, peer, hazard in
      let holder = network.interfaces.first { $0.value.contains { $0.address == own } }
      guard own.family == .v4, let interface = holder?.key, setting("rp_filter", interface)?.value == 1,
        let route = try? Route.find(to: peer.address, through: nil, from: own),
        route.interface != Int32(bitPattern: if_nametoindex(interface))
      else { return nil }
      return warning(
        at: own,
        "heartbeats from \(quoted(peer.name)) to \(own) are dropped: they arrive on \(quoted(interface)), the return route uses "
          + "another interface, and `rp_filter` is 1",
        "\(Self.advice(toSet: "rp_filter", to: 2, on: interface)), or put each path in its own subnet"
      ).causing(hazard)
    }
  }

  /// Neighbours find an address only if the host answers for it.
  func neighbourAnswers() -> [Diagnostic] {
    var ignoring: [String: (scope: String, value: Int)] = [:]
    for interface in Set(groups.flatMap(\.virtualAddresses).map(\.interface)) {
      ignoring[interface] = setting("arp_ignore", interface)
    }
    return groups.filter { $0.supports(.announce) }.flatMap { group in
      group.virtualAddresses.filter { $0.address.family == .v4 }.compactMap { virtual -> Diagnostic? in
        let own = network.interfaces[virtual.interface] ?? []
        // The interface of a virtual MAC has the VIP without its subnet, and only `all` overrides its setting.
        if let ignore = ignoring[virtual.interface],
          ignore.value == 8
            || ignore.value == 2
              && (group.delivery.virtualMAC != nil && ignore.scope == "all"
                || !own.contains(where: { $0.spans(virtual.address) }))
        {
          return warning(
            at: virtual.address,
            "ARP requests for \(virtual.address) on \(quoted(virtual.interface)) get no reply: `arp_ignore` is "
              + "\(ignore.value)",
            Self.advice(toSet: "arp_ignore", to: 1, on: ignore.scope)
          ).causing(group.delivery.link == nil ? nil : .unusable(virtual))
        }
        guard group.delivery.isDirectReturn, let announce = setting("arp_announce", virtual.interface),
          announce.value < 2
        else {
          return nil
        }
        return warning(
          at: virtual.address,
          "as a real server, this host would send ARP requests with the VIP \(virtual.address) as their source: "
            + "`arp_announce` is \(announce.value)",
          Self.advice(toSet: "arp_announce", to: 2, on: virtual.interface)
        )
      }
    }
  }

  /// The command that changes an IPv4 setting. To raise a value, the interface's own suffices.
  static func advice(toSet name: String, to value: Int, on scope: String) -> String {
    "run `sysctl \(shellWord("net/ipv4/conf/\(scope)/\(name)=\(value)"))`"
      + (scope == "all" ? ", after you have set the present value on each other interface that needs it" : "")
  }

  /// A setting of an interface in IPv4. The greater one counts of its own value and that for all interfaces.
  func setting(_ name: String, _ interface: String) -> (scope: String, value: Int)? {
    let values = ["all", interface].compactMap { scope -> (scope: String, value: Int)? in
      let path = "net/ipv4/conf/\(scope)/\(name)"
      guard let file = try? FileContent(path: "/proc/sys/" + path, limit: 64) else { return nil }
      return Int(String(decoding: file.bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)).map { (scope, $0) }
    }
    return values.count == 2 ? values.max { $0.value < $1.value } : nil
  }
}

extension LocalNetwork.Address {
  /// Whether it is the host's own one in the network of another address.
  fileprivate func spans(_ other: IPAddress) -> Bool {
    address != other && prefixLength < address.width && shares(networkWith: other)
  }
}
