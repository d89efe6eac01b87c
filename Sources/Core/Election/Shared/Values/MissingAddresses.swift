// A node serves only the VIPs that its own configuration names, so a move to a node with another file may lose some.
// Nodes whose configurations differ report their addresses, and the comparison is made here.

import Base

/// The VIPs that one node has in a group and another node lacks.
package struct MissingAddresses: Hashable, Codable, Sendable, CustomStringConvertible {
  /// The missing VIPs. Empty if the two nodes' lists are only known to differ.
  package let named: AddressSpans

  private static let mostShown: Int = 4

  package init(named: AddressSpans) { self.named = named }

  /// The text that follows "lacks" in a message, such as `10.0.0.5, 10.0.0.8-10.0.0.9`.
  package var description: String {
    guard !named.isEmpty else { return "some VIPs or has additional ones" }
    let shown: [String] = named.spans.prefix(Self.mostShown).map {
      $0.lowerBound == $0.upperBound ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)"
    }
    return shown.joined(separator: ", ") + (named.spans.count > shown.count ? " and more" : "")
  }

  /// Returns the message that refuses a move to the node that lacks these VIPs, with the remedy.
  package func refusal(toMove group: String, to node: String) -> String {
    "\(group) cannot move to \(node), whose configuration lacks \(self); use the same configuration on all nodes"
  }
}
