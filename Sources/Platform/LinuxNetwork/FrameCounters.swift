// The kernel's counters of received frames. They show how busy a link is; `ReceptionCounter` tells whether it works.

import System

package enum FrameCounters {
  /// The sum for some interfaces of the calling thread's network namespace; nil if any of them is unknown. `lo` does not
  /// count, since it receives also on a host that is cut off.
  package static func received(on interfaces: Set<String>) -> UInt64? {
    guard let table = read("dev"), let all = received(on: interfaces, in: table) else { return nil }
    // A switch sends IPv6 multicasts of its own, also to a port that it has cut off.
    return interfaces.subtracting(["lo"]).reduce(all) { $0 &- multicasts(on: $1) }
  }

  private static func multicasts(on interface: String) -> UInt64 {
    let line: Substring? = read("dev_snmp6/\(interface)")?.split(separator: "\n").first {
      $0.hasPrefix("Ip6InMcastPkts")
    }
    return line?.split(whereSeparator: \.isWhitespace).last.flatMap { UInt64($0) } ?? 0
  }

  private static func read(_ name: String) -> String? {
    let file = try? FileContent(path: "/proc/thread-self/net/\(name)", limit: 16 << 20)
    return file.map { String(decoding: $0.bytes, as: UTF8.self) }
  }

  /// The same from the text of /proc/net/dev, whose lines begin with name, bytes and packets.
  package static func received(on interfaces: Set<String>, in table: String) -> UInt64? {
    let wanted: Set<String> = interfaces.subtracting(["lo"])
    let counts: [UInt64] = table.split(separator: "\n").compactMap { line in
      let fields: [Substring] = line.split(maxSplits: 3) { $0 == " " || $0 == ":" }
      return fields.count > 2 && wanted.contains(String(fields[0])) ? UInt64(fields[2]) : nil
    }
    return !wanted.isEmpty && counts.count == wanted.count ? counts.reduce(0, &+) : nil
  }
}
