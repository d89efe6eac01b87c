// Addresses in few words. Most groups have addresses that follow each other, and each such row is one span. Where there
// are more rows than may be named, the narrowest gaps between them count as well. So a node may be thought to have an
// address that it does not have, and never the other way round.

/// A set of addresses, as spans.
public struct AddressSpans: Hashable, Codable, Sendable {
  /// Each within one family; spans computed here are in ascending order.
  package let spans: [ClosedRange<IPAddress>]

  /// The most spans that a group's addresses are described by.
  package static let most = 24

  package init(spans: [ClosedRange<IPAddress>]) { self.spans = spans }

  /// No address.
  public init() { spans = [] }

  package init(of addresses: some Sequence<IPAddress>, most: Int = most) {
    var spans: [ClosedRange<IPAddress>] = []
    for address in addresses.sorted() {
      if let last = spans.last, last.upperBound.isFollowed(by: address) {
        spans[spans.count - 1] = last.lowerBound...address
      } else {
        spans.append(address...address)
      }
    }
    self.spans = Self.joined(spans, most: most)
  }

  /// Whether there is no address.
  public var isEmpty: Bool { spans.isEmpty }

  package func contains(_ address: IPAddress) -> Bool { spans.contains { $0.contains(address) } }

  /// Whether gaps may have been closed, so that not every address of the spans need be there.
  package var mayBeWidened: Bool { spans.count >= Self.most }

  /// The addresses that are not among the others.
  package func subtracting(_ others: AddressSpans) -> AddressSpans {
    let cuts: [ClosedRange<IPAddress>] = others.spans.sorted { $0.lowerBound < $1.lowerBound }
    var rest: [ClosedRange<IPAddress>] = []
    for span in spans {
      var start: IPAddress? = span.lowerBound
      for cut in cuts {
        guard let first = start, cut.lowerBound <= span.upperBound else { break }
        guard cut.upperBound >= first else { continue }
        if first < cut.lowerBound { rest.append(first...first.with(cut.lowerBound.number - 1)) }
        start = cut.upperBound < span.upperBound ? first.with(cut.upperBound.number + 1) : nil
      }
      if let start { rest.append(start...span.upperBound) }
    }
    return AddressSpans(spans: rest)
  }

  /// Closes the narrowest gaps until there are few enough spans.
  private static func joined(_ spans: [ClosedRange<IPAddress>], most: Int) -> [ClosedRange<IPAddress>] {
    guard spans.count > most else { return spans }
    let gaps = spans.indices.dropFirst().filter { spans[$0].lowerBound.family == spans[$0 - 1].lowerBound.family }
      .map { (width: spans[$0].lowerBound.number - spans[$0 - 1].upperBound.number, index: $0) }
      .sorted { ($0.width, $0.index) < ($1.width, $1.index) }
    let closed = Set(gaps.prefix(spans.count - most).map(\.index))
    var joined: [ClosedRange<IPAddress>] = []
    for (index, span) in spans.enumerated() {
      if closed.contains(index), let last = joined.popLast() {
        joined.append(last.lowerBound...span.upperBound)
      } else {
        joined.append(span)
      }
    }
    return joined
  }
}

extension IPAddress {
  /// Another address of the same family.
  fileprivate func with(_ number: UInt128) -> IPAddress {
    family == .v4 ? IPAddress(v4: UInt32(truncatingIfNeeded: number)) : IPAddress(v6: number)
  }

  /// Whether another address is the next one, or the same.
  fileprivate func isFollowed(by other: IPAddress) -> Bool {
    family == other.family && other.number - number <= 1
  }
}
