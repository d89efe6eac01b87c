import Base

/// A doubt whether all nodes use the same etcd cluster. While it lasts, etcd's vote cannot replace a node's.
package struct ArbiterDispute: Hashable, Codable, Sendable, CustomStringConvertible {
  /// The node that may be using another etcd cluster.
  package let node: String
  /// The etcd cluster that the other node last reported, or nil if it reports none.
  package let theirs: StoreIdentity?
  package let own: StoreIdentity

  package init(node: String, theirs: StoreIdentity?, own: StoreIdentity) {
    (self.node, self.theirs, self.own) = (node, theirs, own)
  }

  package var description: String {
    let remedy: String = "give all hosts endpoints of one cluster and reload"
    guard let theirs else {
      return
        "etcd's vote does not count: the endpoints belong to different clusters, "
        + "and \(node) has not reported which it uses; \(remedy)"
    }
    let cause: String =
      theirs == own
      ? "this host changed to etcd cluster \(own) after it last heard \(node)"
      : "\(node) last used a different etcd cluster (\(theirs)) than this host (\(own))"
    return
      "etcd's vote does not count: \(cause); \(remedy), or, if etcd was rebuilt and \(node) is off, restart batond here"
  }
}
