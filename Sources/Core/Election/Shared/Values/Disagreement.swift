import Base

/// A difference between a peer's configuration and this node's.
package struct Disagreement: Hashable, Codable, Sendable {
  /// The group, as it is called here.
  package let group: String
  /// The other node, by its position.
  package let node: Int
  /// An address of the group that is in another one there, or in one of another name.
  package let address: IPAddress
  package internal(set) var count = 1

  package init(group: String, node: Int, address: IPAddress) {
    (self.group, self.node, self.address) = (group, node, address)
  }

  /// `10.0.0.5`, or `10.0.0.5 and 2 more`.
  package var addresses: String { address.addressOrPort + (count == 1 ? "" : " and \(count - 1) more") }
}
