// What on this host keeps BGP sessions from coming up, or connections from surviving a change of anycast nodes.

import BGP
import Balancing
import Base
import ConfigFile
import Glibc
import LinuxNetwork
import Settings
import System

/// The host's part in routed groups.
struct RoutedCheck {
  let host: HostCheck

  func diagnostics(_ processes: [RunningProcess]) -> [Diagnostic] {
    guard let speaker: BGPSettings = host.settings.bgp else { return sloppyTCPDiagnostics() }
    let obstacles: [Diagnostic] = speaker.peers.compactMap { obstacle(to: $0, from: speaker) }
    let hazard: Hazard? = obstacles.count == speaker.peers.count ? .missingResource(name: "bgp") : nil
    return obstacles.map { $0.causing(hazard) } + foreignNextHops(of: speaker) + rivals(processes)
      + sloppyTCPDiagnostics()
  }

  private func obstacle(to peer: BGPPeer, from speaker: BGPSettings) -> Diagnostic? {
    let name: String = "the BGP peer \(quoted(peer.id))"
    if let source: IPAddress = peer.source, !host.network.addresses.contains(source) {
      return host.warning(
        at: source,
        "no interface of this host has \(quoted("\(source)")), the `source` for \(name)",
        "correct it, or remove `source`"
      )
    }
    let index: Int32? = peer.interface.map { Int32(bitPattern: if_nametoindex($0)) }
    if index == 0, let interface: String = peer.interface {
      return host.warning(
        at: peer.address,
        "this host has no interface \(quoted(interface)), through which \(name) is reached",
        "`ip link` lists the names"
      )
    }
    do throws(Errno) {
      let route = try Route.find(to: peer.address, through: index, from: peer.source)
      guard !route.isOnLink, peer.isSingleHop(from: speaker.autonomousSystem) else { return nil }
      return host.warning(
        at: peer.address,
        "\(name) is behind a router, and an eBGP session reaches only neighbours",
        "correct the address, or write `multihop: true` here and allow it on the peer"
      )
    } catch {
      guard [ENETUNREACH, EHOSTUNREACH].contains(error.code) else { return nil }
      return host.warning(at: peer.address, "this host has no route to \(name)", "correct the address, or add a route")
    }
  }

  private func foreignNextHops(of speaker: BGPSettings) -> [Diagnostic] {
    speaker.peers.flatMap(\.nextHops).uniqued().filter { !host.network.addresses.contains($0.unmapped) }.map {
      host.warning(
        at: $0,
        "no interface of this host has the `next-hop` \(quoted("\($0)"))",
        "correct or remove it, unless that address forwards to this host"
      )
    }
  }

  /// A router takes one session from an address.
  private func rivals(_ processes: [RunningProcess]) -> [Diagnostic] {
    let names: Set<String> = ["bgpd", "bird", "bird6", "gobgpd", "exabgp"]
    // Baton's peer may be that very daemon.
    let peers: [IPAddress] = host.settings.bgp?.peers.map(\.address) ?? []
    guard !peers.allSatisfy({ $0.isLoopback || host.network.addresses.contains($0) }),
      let process: RunningProcess = processes.first(where: { names.contains($0.name) && $0.sharesNetwork })
    else { return [] }
    return [
      host.warning(
        "\(process) runs on this host and also speaks BGP, and a router takes one session from an address",
        "give Baton other peers or another `source`; or remove `bgp`, and let that daemon export the VIPs"
      )
    ]
  }

  /// IPVS takes up a connection that began on another node only if it does not insist on the first packet.
  private func sloppyTCPDiagnostics() -> [Diagnostic] {
    let traffic: [ServiceTraffic] = host.groups.filter(\.delivery.isAnycast).flatMap(\.services).flatMap(\.traffic)
    let transports: [ServiceTraffic.Transport] = traffic.map {
      if case .port(_, _, let transport) = $0 { transport } else { .tcp }
    }
    return transports.uniqued().filter { $0 != .udp }.compactMap { transport in
      let name: String = "sloppy_\(transport.rawValue)"
      // The file comes with the module, and begins as 0.
      let file: FileContent? = try? FileContent(path: "/proc/sys/net/ipv4/vs/\(name)", limit: 64)
      guard (file?.bytes.first ?? UInt8(ascii: "0")) == UInt8(ascii: "0") else { return nil }
      return host.warning(
        "`\(name)` is off, so this host breaks the connections that routers move to it when an anycast node joins or leaves",
        "run `\(file == nil ? "modprobe ip_vs && " : "")sysctl net.ipv4.vs.\(name)=1`; to keep it, put the setting into "
          + "/etc/sysctl.d and `ip_vs` into /etc/modules-load.d"
      )
    }
  }
}
