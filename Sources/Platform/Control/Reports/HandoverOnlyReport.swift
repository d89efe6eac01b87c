/// The `handover-only` list in force, which is the latest master's.
package struct HandoverOnlyReport: Codable, Hashable, Sendable {
  package var nodes: [String]
  /// The live nodes that follow the list although their files have another.
  package var differing: [String]
  /// Always empty. It stays because the JSON key is released.
  package var unaware: [String] = []

  package init(nodes: [String], differing: [String]) { (self.nodes, self.differing) = (nodes, differing) }

  var notes: [String] {
    guard !differing.isEmpty else { return [] }
    let list: String = "`handover-only: [\(nodes.joined(separator: ", "))]`"
    return ["the latest master's \(list) overrules the file on \(differing.joined(separator: ", "))"]
  }
}
