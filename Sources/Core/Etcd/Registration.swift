// Which agent speaks for a node, and which nodes it counts. Two agents of one name would have two votes where there is
// one. And an agent whose file has other nodes counts majorities that need not meet those of the others.

/// An agent, as it stands in the store.
struct Registration: Hashable, Sendable {
  let incarnation: UInt64
  /// All nodes of its cluster; a `*` comes first where there is no majority without the arbiter.
  let nodes: [String]
  /// The lease with which it goes.
  var lease: UInt64 = 0
  var revision: Int64 = 0

  var text: String { ([String(incarnation, radix: 16)] + nodes).joined(separator: " ") }

  static func key(of node: String, under prefix: String) -> String { "\(prefix)@\(node)" }

  /// The registrations of all nodes, by their names. Foreign text counts as an unknown agent's.
  static func all(in entries: [StoreEntry], under prefix: String) -> [String: Registration] {
    var registrations: [String: Registration] = [:]
    for entry in entries where entry.key.hasPrefix(prefix + "@") {
      let words = entry.text.split(separator: " ")
      registrations[String(entry.key.dropFirst(prefix.count + 1))] = Registration(
        incarnation: words.first.flatMap { UInt64($0, radix: 16) } ?? 0,
        nodes: words.dropFirst().map(String.init),
        lease: entry.lease,
        revision: entry.revision
      )
    }
    return registrations
  }
}
