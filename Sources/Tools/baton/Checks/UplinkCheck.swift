// By default, Linux goes on using a next hop whose interface has no carrier. A master with two uplinks then still announces its VIPs
// over one, and sends replies into the other.

import BGP
import Base
import ConfigFile
import Glibc
import LinuxNetwork
import Settings
import System

/// Finds redundant uplinks without `ignore_routes_with_linkdown`.
struct UplinkCheck {
  let host: HostCheck

  private static let setting: String = "ignore_routes_with_linkdown"

  func diagnostics() -> [Diagnostic] {
    let vips: [IPAddress] = host.groups.filter(\.delivery.isRouted).flatMap(\.virtualAddresses).map(\.address)
    guard !vips.isEmpty else { return [] }
    // Replies and heartbeats need the uplinks.
    let families: [IPAddress.Family] = (vips + host.settings.node.boundAddresses).map(\.family).uniqued()
    return families.compactMap { (family: IPAddress.Family) -> Diagnostic? in
      let names: [String] = uplinks(family).compactMap(Self.name).filter { Self.isOff(on: $0, family) }.sorted()
      guard !names.isEmpty else { return nil }
      let version: Int = family == .v4 ? 4 : 6
      return host.warning(
        "`\(Self.setting)` is off for IPv\(version) on \(names.map { quoted($0) }.joined(separator: " and ")), so this host "
          + "keeps sending into an uplink that has lost its carrier, although it has another",
        "run `sysctl net.ipv\(version).conf.all.\(Self.setting)=1`, and put the setting into /etc/sysctl.d"
      )
    }
  }

  /// The interfaces that share a destination with another. A route with a worse metric counts only if its interface leads to a BGP
  /// peer, since a management network is no uplink.
  private func uplinks(_ family: IPAddress.Family) -> Set<Int32> {
    let peering: [Int32] = (host.settings.bgp?.peers ?? []).compactMap { peer -> Int32? in
      if let name: String = peer.interface { return Int32(bitPattern: if_nametoindex(name)) }
      return (try? Route.find(to: peer.address, through: nil, from: peer.source))?.interface
    }
    let all: [GatewayHop] = (try? GatewayHop.all(family)) ?? []
    var found: Set<Int32> = []
    for hops in Dictionary(grouping: all, by: \.destination).values {
      let best: UInt32? = hops.map(\.metric).min()
      let usable = Set<Int32>(hops.filter { $0.metric == best || peering.contains($0.interface) }.map(\.interface))
      if usable.count > 1 { found.formUnion(usable) }
    }
    return found
  }

  /// IPv4 obeys `all` or the interface. IPv6 obeys only the interface, to which a write to `all` is copied.
  private static func isOff(on interface: String, _ family: IPAddress.Family) -> Bool {
    let folders: [String] = family == .v4 ? ["ipv4/conf/all", "ipv4/conf/\(interface)"] : ["ipv6/conf/\(interface)"]
    return folders.allSatisfy {
      (try? FileContent(path: "/proc/sys/net/\($0)/\(setting)", limit: 64))?.bytes.first == UInt8(ascii: "0")
    }
  }

  private static func name(of index: Int32) -> String? {
    var buffer = [CChar](repeating: 0, count: Int(IF_NAMESIZE))
    guard if_indextoname(UInt32(bitPattern: index), &buffer) != nil else { return nil }
    return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }
}
