// Outages in heartbeats.

import Base
import Heartbeats
import Testing

@testable import Wire

@Suite("Outage blocks")
struct OutageCodecTests {
  private func notice(age: Int64, length: Int64?) -> OutageNotice {
    let groups: [WireID] = (1...100).map { WireID(rawValue: $0) }
    let cause = String(repeating: "long\n", count: 100)
    return OutageNotice(id: 7, groups: groups, age: age, length: length, origin: 2, isPlanned: true, cause: cause)
  }

  private func reread(_ notice: OutageNotice, without missing: Int = 0) -> OutageNotice? {
    var writer = ByteWriter(size: 0)
    writer.write(notice)
    #expect(writer.bytes.count == notice.encodedSize)
    return writer.bytes.dropFirst(3).dropLast(missing).withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      return reader.readOutage()
    }
  }

  @Test(arguments: [Int64?.none, 0, 900]) func `the longest notice arrives whole, on every path`(length: Int64?) {
    let sent: OutageNotice = notice(age: 900, length: length)
    #expect(reread(sent) == sent && !sent.cause.contains("\n"))
    #expect(Heartbeat.emptySize + sent.encodedSize + 150 <= Heartbeat.safeSize)
  }

  @Test func `one that is cut short or ends in the future is left out`() {
    #expect(reread(notice(age: 900, length: 1), without: 1) == nil)
    #expect(reread(notice(age: 900, length: 901)) == nil && reread(notice(age: .max, length: nil)) == nil)
  }
}
