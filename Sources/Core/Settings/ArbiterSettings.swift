// An arbiter outside of the cluster, such as etcd, in the place of a witness.

import Etcd

/// The tie-breaking voter outside the cluster.
package struct ArbiterSettings: Hashable, Codable, Sendable {
  /// What it keeps of this cluster is below this: two nodes that look in different places have two arbiters.
  package var prefix: String
  package var onLoss: ArbiterLoss

  package init(prefix: String, onLoss: ArbiterLoss = .keep) { (self.prefix, self.onLoss) = (prefix, onLoss) }
}

/// What a master does while the arbiter does not answer.
package enum ArbiterLoss: String, Hashable, Codable, Sendable, CaseIterable {
  /// It goes on for as long as all nodes agree: all, since one of them and the arbiter are a majority as well.
  case keep = "keep-while-all-nodes-agree"
  /// It lets go.
  case drop
}

extension ClusterSettings {
  /// As whom an agent of this node claims the arbiter's vote.
  ///
  /// - Parameter span: How long a vote lives whose holder has fallen silent.
  package func claimant(incarnation: UInt64, after predecessor: UInt64?, span: Duration) -> Claimant.Identity {
    var identity = Claimant.Identity(
      node: node.name,
      incarnation: incarnation,
      prefix: arbiter?.prefix ?? "/",
      span: span
    )
    identity.predecessor = predecessor
    identity.nodes = (arbiter?.onLoss == .drop ? ["*"] : []) + nodes.map(\.name).sorted()
    return identity
  }

  /// How many votes the arbiter has: one less than are needed.
  package var arbiterVotes: Int {
    switch arbiter?.onLoss {
    case nil: 0
    case .keep?: nodes.count - 1
    case .drop?: nodes.count
    }
  }
}
