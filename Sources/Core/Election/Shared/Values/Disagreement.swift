import Base

/// A difference between a peer's configuration and this node's.
package struct Disagreement: Hashable, Codable, Sendable {
  /// The group's name in this node's configuration.
  package let group: String
  /// The other node's index in the configuration.
  package let node: Int
  /// A VIP of the group that the other node's configuration puts into a different or differently named group.
  package let address: IPAddress
  package internal(set) var count = 1

  package init(group: String, node: Int, address: IPAddress) {
    (self.group, self.node, self.address) = (group, node, address)
  }

  /// The affected VIPs as text, such as `10.0.0.5` or `10.0.0.5 and 2 more`.
  package var addresses: String { address.addressOrPort + (count == 1 ? "" : " and \(count - 1) more") }
}
