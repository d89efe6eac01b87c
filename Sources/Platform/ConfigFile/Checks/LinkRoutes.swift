// The host's routes to networks on its own links, from the kernel's lists for people (proc(5), /proc/net/route).

import Base
import System

enum LinkRoutes {
  /// The networks by interface, without those of single addresses.
  static var current: [String: [LocalNetwork.Address]] {
    let routes = lines(of: "/proc/net/route").compactMap(v4) + lines(of: "/proc/net/ipv6_route").compactMap(v6)
    return Dictionary(grouping: routes.filter { $0.1.prefixLength < $0.1.address.width }, by: \.0)
      .mapValues { $0.map(\.1) }
  }

  /// `eth0 000200C0 00000000 0001 0 0 0 00FFFFFF …`: interface, network, router, flags, three counters and the mask, with
  /// the bytes of addresses in the order of a little-endian machine.
  static func v4(_ fields: [Substring]) -> (String, LocalNetwork.Address)? {
    guard fields.count > 7, let network = UInt32(fields[1], radix: 16), UInt32(fields[2], radix: 16) == 0,
      let mask = UInt32(fields[7], radix: 16), mask != 0
    else { return nil }
    let address = IPAddress(v4: UInt32(bigEndian: network))
    return (String(fields[0]), LocalNetwork.Address(address, prefixLength: mask.nonzeroBitCount))
  }

  /// `20010db8… 40 0000… 00 0000… …  eth0`: network and its prefix length, the source's, the router, … and the interface.
  static func v6(_ fields: [Substring]) -> (String, LocalNetwork.Address)? {
    guard fields.count > 9, let network = UInt128(fields[0], radix: 16), let prefix = Int(fields[1], radix: 16),
      UInt128(fields[4], radix: 16) == 0, prefix > 0
    else { return nil }
    return (String(fields[9]), LocalNetwork.Address(IPAddress(v6: network), prefixLength: prefix))
  }

  private static func lines(of path: String) -> [[Substring]] {
    guard let file = try? FileContent(path: path, limit: 4 << 20) else { return [] }
    return String(decoding: file.bytes, as: UTF8.self).split(separator: "\n").map { line in
      line.split { $0 == " " || $0 == "\t" }
    }
  }
}
