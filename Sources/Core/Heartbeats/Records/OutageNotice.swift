// The node that sees an outage end tells the others, so that all journals have the same figures. The election reads
// none of this.

import Base

/// An outage, as one node tells it to another.
package struct OutageNotice: Hashable, Codable, Sendable {
  /// Tells it from all others: each is sent several times.
  package let id: UInt64
  package let groups: [WireID]
  /// How long before the heartbeat it began, and how long it lasted, in microseconds; no length while it goes on.
  package let age: Int64
  package let length: Int64?
  /// Where it came from, by the number in Docs/Reference/WireFormat.md.
  package let origin: UInt8
  package let isPlanned: Bool
  /// Printable ASCII.
  package let cause: String

  /// With these the longest fits on every path, beside all that a heartbeat says of its host.
  package static let mostGroups: Int = 32
  package static let longestCause: Int = 100
  /// Up to 35 years.
  package static let spans: Range<Int64> = 0..<1 << 50

  /// Keeps as much of the groups and the cause as may be sent.
  package init(
    id: UInt64,
    groups: [WireID],
    age: Int64,
    length: Int64?,
    origin: UInt8,
    isPlanned: Bool,
    cause: String
  ) {
    (self.id, self.groups) = (id, Array(groups.prefix(Self.mostGroups)))
    (self.age, self.length, self.origin, self.isPlanned) = (age, length, origin, isPlanned)
    self.cause = Self.sendable(cause)
  }

  /// A cause as it arrives at the other nodes.
  package static func sendable(_ cause: String, upTo length: Int = longestCause) -> String {
    let bytes: [UInt8] = cause.utf8.prefix(length).map { (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?") }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The bytes that it takes in a heartbeat.
  package var encodedSize: Int { 3 + 28 + 4 * groups.count + cause.utf8.count }
}
