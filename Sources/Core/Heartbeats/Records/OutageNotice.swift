// The node that sees an outage end tells the others, so that all journals have the same figures. The election reads
// none of this.

import Base

/// An outage, as one node tells it to another.
package struct OutageNotice: Hashable, Codable, Sendable {
  /// Identifies the outage, so that repeated notices of it can be recognised.
  package let id: UInt64
  package let groups: [WireID]
  /// How long before the heartbeat the outage began, in microseconds. `length` has the same unit, and is nil while the
  /// outage goes on.
  package let age: Int64
  package let length: Int64?
  /// The code for the outage's origin, as listed in Docs/Design/WireFormat.md.
  package let origin: UInt8
  package let isPlanned: Bool
  /// The cause as printable ASCII, of at most `longestCause` bytes.
  package let cause: String
  /// Whether clients may have been served.
  package var isUncertain: Bool = false

  /// The most groups in one notice. With this limit and `longestCause`, any notice fits into a heartbeat on every path,
  /// together with the host record.
  package static let mostGroups: Int = 32
  package static let longestCause: Int = 100
  /// The valid range of `age` and `length` in microseconds, which is about 35 years.
  package static let spans: Range<Int64> = 0..<1 << 50

  /// Creates a notice, truncating `groups` and `cause` to what a heartbeat may carry.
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

  /// Returns the cause truncated to `length` bytes, with `?` for every byte that is not printable ASCII.
  package static func sendable(_ cause: String, upTo length: Int = longestCause) -> String {
    let bytes: [UInt8] = cause.utf8.prefix(length).map { (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?") }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The bytes that the notice takes in a heartbeat.
  package var encodedSize: Int { 3 + 28 + 4 * groups.count + cause.utf8.count }
}
