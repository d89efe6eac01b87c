// The kernel's counters of received frames.

import System

package enum FrameCounters {
  /// The sum for some interfaces of the calling thread's network namespace; nil if any of them is unknown. `lo` does not
  /// count, since it receives also on a host that is cut off.
  package static func received(on interfaces: Set<String>) -> UInt64? {
    guard let file = try? FileContent(path: "/proc/thread-self/net/dev", limit: 16 << 20) else { return nil }
    return received(on: interfaces, in: String(decoding: file.bytes, as: UTF8.self))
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
