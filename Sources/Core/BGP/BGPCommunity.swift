// Labels on a route that routers' policies act on.

import Base

/// A community (RFC 1997) or a large one (RFC 8092).
package enum BGPCommunity: Hashable, Comparable, Sendable, CustomStringConvertible {
  case standard(UInt16, UInt16)
  case large(UInt32, UInt32, UInt32)

  /// How many one route can have. With these, an UPDATE still has room for more than 100 prefixes.
  package static let mostPerRoute: Int = 128

  private static let wellKnown: KeyValuePairs<String, BGPCommunity> = [
    "graceful-shutdown": .standard(0xffff, 0),
    "no-export": .standard(0xffff, 0xff01),
    "no-advertise": .standard(0xffff, 0xff02),
    "no-export-subconfed": .standard(0xffff, 0xff03),
  ]

  /// Reads `65000:1`, `4200000000:1:2` or a well-known name such as `no-export`.
  package init(_ text: String) throws(UnreadableText) {
    if let known = Self.wellKnown.first(where: { $0.key == text }) {
      self = known.value
      return
    }
    let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
    let numbers: [UInt32] = parts.compactMap { $0.allSatisfy(\.isNumber) ? UInt32($0) : nil }
    guard numbers.count == parts.count, (2...3).contains(numbers.count) else {
      throw UnreadableText(
        "expected a community, found \(quoted(text))",
        didYouMean(text, among: Self.wellKnown.map(\.key))
          ?? "write, for example, `65000:1`, `65000:1:2` or `no-export`"
      )
    }
    if numbers.count == 3 {
      self = .large(numbers[0], numbers[1], numbers[2])
    } else if let high = UInt16(exactly: numbers[0]), let low = UInt16(exactly: numbers[1]) {
      self = .standard(high, low)
    } else {
      throw UnreadableText(
        "both numbers of a community are at most 65535, found \(quoted(text))",
        "write a large community, such as `\(numbers[0]):0:\(numbers[1])`"
      )
    }
  }

  package var description: String {
    switch self {
    case .standard(let high, let low): Self.wellKnown.first { $0.value == self }?.key ?? "\(high):\(low)"
    case .large(let global, let first, let second): "\(global):\(first):\(second)"
    }
  }
}

extension BGPCommunity: Codable {
  package init(from decoder: any Decoder) throws {
    let container: any SingleValueDecodingContainer = try decoder.singleValueContainer()
    let text: String = try container.decode(String.self)
    guard let community = try? BGPCommunity(text) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "\(text) is no community")
    }
    self = community
  }

  package func encode(to encoder: any Encoder) throws {
    var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
    try container.encode(description)
  }
}
