// The `handover-only` lists of a group, as nodes exchange and store them.

import Base

/// The `handover-only` list of a master. Of two lists, the greater one is the later.
package struct HandoverOnlyList: Hashable, Comparable, Codable, Sendable {
  package let term: UInt64
  /// Numbers the lists of one term from 1. It is 0 if the master has sent no list.
  package let revision: UInt32
  /// The `handover-only` nodes, in ascending order of their IDs.
  package let nodes: [WireID]

  package init(term: UInt64, revision: UInt32 = 0, nodes: [WireID] = []) {
    (self.term, self.revision, self.nodes) = (term, revision, nodes.sorted())
  }

  /// Parses the form that is stored in etcd, which the `text` property produces. Returns nil if it is malformed.
  package init?(text: String) {
    let words: [Substring] = text.split(separator: " ")
    let nodes: [WireID] = words.dropFirst(2).compactMap { UInt32($0, radix: 16).map(WireID.init(rawValue:)) }
    guard words.count == nodes.count + 2, nodes.count <= HandoverOnlyRecord.mostNodes, let term = UInt64(words[0]),
      let revision = UInt32(words[1])
    else { return nil }
    self.init(term: term, revision: revision, nodes: nodes)
  }

  /// The list as it is stored in etcd: term, revision and node IDs, separated by spaces.
  package var text: String { (["\(term)", "\(revision)"] + nodes.map(\.description)).joined(separator: " ") }

  package var isKnown: Bool { revision > 0 }

  package func replaced(by new: [WireID], in newTerm: UInt64) -> HandoverOnlyList {
    guard newTerm == term else { return HandoverOnlyList(term: newTerm, revision: 1, nodes: new) }
    return isKnown && new == nodes
      ? self : HandoverOnlyList(term: term, revision: min(revision, .max - 1) + 1, nodes: new)
  }

  package static func < (a: HandoverOnlyList, b: HandoverOnlyList) -> Bool {
    guard (a.term, a.revision) == (b.term, b.revision) else { return (a.term, a.revision) < (b.term, b.revision) }
    return a.nodes.lexicographicallyPrecedes(b.nodes)
  }
}

/// The latest master's list as one node knows it, beside the list in that node's file.
package struct HandoverOnlyRecord: Hashable, Codable, Sendable {
  package static let mostNodes: Int = 16

  package let list: HandoverOnlyList
  /// The `handover-only` nodes in the node's own configuration file, in ascending order of their IDs.
  package let file: [WireID]

  package init(list: HandoverOnlyList, file: [WireID]) { (self.list, self.file) = (list, file.sorted()) }

  var encodedSize: Int { 14 + 4 * (list.nodes.count + file.count) }
}
