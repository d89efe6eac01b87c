// Routes and rules as people write them for ip(8): a word says what the next one is.

struct RoutingWords {
  /// `route` or `rule`.
  let noun: String
  private var rest: ArraySlice<String>

  init(_ text: String, of noun: String) {
    self.noun = noun
    rest = text.split { $0 == " " || $0 == "\t" }.map(String.init)[...]
  }

  mutating func next() -> String? { rest.popFirst() }

  /// What follows a word.
  mutating func value(of word: String) throws(UnreadableText) -> String {
    guard let value = rest.popFirst() else { throw UnreadableText("\(quoted(word)) of a \(noun) lacks its value") }
    return value
  }

  mutating func address(of word: String) throws(UnreadableText) -> IPAddress {
    let text = try value(of: word)
    guard let address = IPAddress(text) else {
      if let slip = NumberSlips.leadingZeros(inAddress: text) { throw slip }
      throw UnreadableText("expected an IP address after \(quoted(word)), found \(quoted(text))")
    }
    return address
  }

  mutating func number(of word: String, in range: ClosedRange<UInt32>) throws(UnreadableText) -> UInt32 {
    let text = try value(of: word)
    let number = text.hasPrefix("0x") ? UInt32(text.dropFirst(2), radix: 16) : UInt32(text)
    guard let number, range.contains(number) else {
      throw UnreadableText(
        "expected a number from \(range.lowerBound) to \(range.upperBound) after \(quoted(word)), found \(quoted(text))"
      )
    }
    return number
  }

  func unknown(_ word: String, _ known: [String]) -> UnreadableText {
    let isOurs = ["proto", "protocol", "scope"].contains(word)
    return UnreadableText(
      "a \(noun) has no \(quoted(word)) here",
      isOurs
        ? "leave it out: Baton sets it" : didYouMean(word, among: known) ?? "it takes \(alternatives(known, "and"))"
    )
  }
}

/// The kernel's routing tables, by number.
package enum RoutingTable {
  /// The one that is used where nothing else is said (RT_TABLE_MAIN of linux/rtnetlink.h).
  package static let main: UInt32 = 254

  /// Reads a number, `main` or `default`. Other names are each host's own.
  package static func number(_ text: String) throws(UnreadableText) -> UInt32 {
    switch text {
    case "main": return main
    case "default": return 253
    case "local", "255":
      throw UnreadableText("the table `local` belongs to the kernel", "use another one, such as `100`")
    default:
      guard let number = UInt32(text), number > 0 else {
        throw UnreadableText(
          "expected the number of a routing table, found \(quoted(text))",
          "names in /etc/iproute2/rt_tables may differ between hosts: write the number"
        )
      }
      return number
    }
  }
}
