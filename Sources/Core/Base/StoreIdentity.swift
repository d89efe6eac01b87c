// Which etcd an answer comes from. Votes of two different ones are no majority with a voter in common.

/// Tells one etcd cluster from another.
package struct StoreIdentity: Hashable, Codable, Sendable, CustomStringConvertible {
  /// etcd's own cluster id. It is a hash of the peer URLs and the token, so all clusters with default settings have the
  /// same.
  package let cluster: UInt64
  /// A random number that the first node to ask has written there, which tells those apart.
  package let mark: UInt64

  package init(cluster: UInt64, mark: UInt64) { (self.cluster, self.mark) = (cluster, mark) }

  package var description: String { "\(String(cluster, radix: 16))/\(String(mark, radix: 16))" }
}
