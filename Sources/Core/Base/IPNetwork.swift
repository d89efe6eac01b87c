// The addresses that have their first bits in common, as a route or a rule names them.

package struct IPNetwork: Hashable, Codable, Sendable, CustomStringConvertible {
  /// Its first address.
  package let address: IPAddress
  /// How many bits all its addresses have in common, 0 to 32 or 128.
  package let prefixLength: Int

  /// The network that an address is in.
  package init(of address: IPAddress, prefixLength: Int) {
    self.prefixLength = min(max(prefixLength, 0), address.width)
    self.address = address.network(self.prefixLength)
  }

  /// Reads `10.1.0.0/16`, or `10.1.2.3` for one address alone.
  package init(_ text: String) throws(UnreadableText) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard let address = parts.first.flatMap({ IPAddress($0) }) else {
      if let slip = NumberSlips.leadingZeros(inAddress: parts.first ?? "") { throw slip }
      throw UnreadableText("expected a network, found \(quoted(text))", "write, for example, `10.1.0.0/16`")
    }
    guard let length = parts.count == 2 ? Int(parts[1]) : address.width, (0...address.width).contains(length) else {
      throw UnreadableText("expected a prefix length from 0 to \(address.width), found \(quoted(text))")
    }
    self.init(of: address, prefixLength: length)
    guard self.address == address else {
      throw UnreadableText("\(quoted(text)) is an address within a network", "write \(quoted("\(self)"))")
    }
  }

  package var family: IPAddress.Family { address.family }

  /// Whether all addresses of the family are in it.
  package var isEverything: Bool { prefixLength == 0 }

  package func contains(_ other: IPAddress) -> Bool {
    other.family == family && other.network(prefixLength) == address
  }

  /// `10.1.0.0/16`, and `10.1.2.3` for one address alone.
  package var description: String { prefixLength == address.width ? "\(address)" : "\(address)/\(prefixLength)" }
}
