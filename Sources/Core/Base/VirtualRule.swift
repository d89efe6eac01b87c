// A rule that a host has for as long as it has the addresses of a group: which packets go by another routing table.

package struct VirtualRule: Hashable, Codable, Sendable {
  /// Where the packets come from; nil for anywhere.
  package let from: IPNetwork?
  /// Where they go to; nil for anywhere.
  package let to: IPNetwork?
  /// The interface that they come in through; nil for any.
  package var interface: String?
  /// The mark that a packet filter has given them; nil for any.
  package let mark: UInt32?
  /// The number of the routing table that they go by.
  package let table: UInt32
  /// The rule with the lowest number is asked first.
  package let priority: UInt32

  /// Right before the main table, which the kernel asks at 32766 (fib_default_rules_init of net/ipv4/fib_rules.c).
  package static let usualPriority: UInt32 = 32_765
  /// The kernel's own rules are at both ends.
  package static let priorityRange: ClosedRange<UInt32> = 1...32_765

  /// - Throws: If the arguments conflict.
  package init(
    from: IPNetwork?,
    to: IPNetwork? = nil,
    interface: String? = nil,
    mark: UInt32? = nil,
    table: UInt32,
    priority: UInt32 = usualPriority
  ) throws(UnreadableText) {
    guard let family = from?.family ?? to?.family else {
      throw UnreadableText(
        "a rule without `from` and `to` may be for IPv4 or IPv6",
        "write `from 0.0.0.0/0` or `from ::/0` for packets from anywhere"
      )
    }
    guard to.map({ $0.family == family }) ?? true else {
      throw UnreadableText("`from` and `to` are of different families", "write a rule for each")
    }
    (self.from, self.to, self.interface, self.mark) = (from, to, interface, mark)
    (self.table, self.priority) = (table, priority)
  }

  package var family: IPAddress.Family { (from ?? to)?.family ?? .v4 }

  /// The same rule where interfaces have other names.
  package func renamingInterface(_ name: (String) -> String) -> VirtualRule {
    var rule = self
    rule.interface = interface.map(name)
    return rule
  }
}

extension VirtualRule: CustomStringConvertible {
  private static let words = ["from", "to", "iif", "fwmark", "table", "priority"]

  /// Reads a rule as `ip rule add` takes it: `from 192.0.2.10 table 100`.
  package init(_ text: String) throws(UnreadableText) {
    var words = RoutingWords(text, of: "rule")
    var (from, to): (IPNetwork?, IPNetwork?)
    var interface: String?
    var (mark, table): (UInt32?, UInt32?)
    var priority = Self.usualPriority
    while let word = words.next() {
      switch word {
      case "from": from = try Self.network(try words.value(of: word))
      case "to": to = try Self.network(try words.value(of: word))
      case "iif": interface = try words.value(of: word)
      case "fwmark": mark = try words.number(of: word, in: 1...UInt32.max)
      case "table", "lookup": table = try RoutingTable.number(try words.value(of: word))
      case "priority", "pref": priority = try words.number(of: word, in: Self.priorityRange)
      default: throw words.unknown(word, Self.words)
      }
    }
    guard let table else {
      throw UnreadableText("\(quoted(text)) names no table", "write, for example, `from 192.0.2.10 table 100`")
    }
    try self.init(from: from, to: to, interface: interface, mark: mark, table: table, priority: priority)
  }

  /// A network; nil for `all`.
  package static func network(_ text: String) throws(UnreadableText) -> IPNetwork? {
    text == "all" ? nil : try IPNetwork(text)
  }

  /// The same in the words of `ip rule`.
  package var description: String {
    [
      from.map { "from \($0)" }, to.map { "to \($0)" }, interface.map { "iif \($0)" }, mark.map { "fwmark \($0)" },
      "table \(table)", priority == Self.usualPriority ? nil : "priority \(priority)",
    ].compactMap(\.self).joined(separator: " ")
  }
}
