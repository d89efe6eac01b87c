// The arbiter makes a majority with one node only because all nodes ask the same one. So each node names its etcd cluster in its heartbeats.
// While another node may be using a different one, etcd's vote stands in for no node's. What a node said last holds beyond its silence,
// which is just when it matters.

import Base

/// What a node knows of the etcd cluster that it asks.
struct ArbiterStore: Hashable, Codable, Sendable {
  let identity: StoreIdentity
  /// Whether none of the endpoints is known to belong to another one.
  let isUnanimous: Bool
  /// When it took the place of another one; nil for the first.
  let changedAt: Instant?
}

/// Why the arbiter's vote does not stand in for a node's.
package struct ArbiterDispute: Hashable, Codable, Sendable, CustomStringConvertible {
  /// The node that may be using another etcd cluster.
  package let node: String
  /// The one that it named last; nil when it names none.
  package let theirs: StoreIdentity?
  package let own: StoreIdentity

  package init(node: String, theirs: StoreIdentity?, own: StoreIdentity) {
    (self.node, self.theirs, self.own) = (node, theirs, own)
  }

  package var description: String {
    let remedy: String = "give all hosts endpoints of one cluster and reload"
    guard let theirs else {
      return
        "etcd's vote does not count: the endpoints are of different clusters, and \(node) has not said which it uses; \(remedy)"
    }
    let cause: String =
      theirs == own
      ? "this host changed to etcd cluster \(own) after it last heard \(node)"
      : "\(node) last used another etcd cluster (\(theirs)) than this host (\(own))"
    return
      "etcd's vote does not count: \(cause); \(remedy), or, if etcd was rebuilt and \(node) is off, restart batond here"
  }
}

extension Node {
  /// The first node that may be using another etcd cluster; nil when there is none.
  var arbiterDispute: ArbiterDispute? {
    guard let store = arbiterStore else { return nil }
    for session in sessions where !session.hasLeft && !isInAccord(session, with: store) {
      let name: String = directory.members.names[session.node]
      return ArbiterDispute(node: name, theirs: session.report?.arbiter, own: store.identity)
    }
    return nil
  }

  private func isInAccord(_ session: PeerSession, with store: ArbiterStore) -> Bool {
    // Release 0.1.0 names none, nor does a node that has not reached etcd yet.
    guard let theirs = session.report?.arbiter else { return store.isUnanimous }
    guard theirs == store.identity else { return false }
    // Two nodes that do not hear each other could each have changed to the other's.
    guard let changedAt = store.changedAt, let lastHeard = session.lastHeard else { return true }
    return lastHeard >= changedAt
  }

  /// How many votes the arbiter has now. In a dispute that is what all nodes together lack.
  var arbiterVotes: Int {
    arbiterDispute == nil ? settings.arbiterVotes : max(settings.majority - settings.nodes.count, 0)
  }

  /// Takes in which etcd cluster is asked from now on.
  mutating func useArbiter(_ identity: StoreIdentity, isUnanimous: Bool, at now: Instant) {
    guard settings.arbiter != nil else { return }
    var changedAt: Instant? = arbiterStore?.changedAt
    if let former = arbiterStore, former.identity != identity { (changedAt, arbiterLease) = (now, nil) }
    arbiterStore = ArbiterStore(identity: identity, isUnanimous: isUnanimous, changedAt: changedAt)
  }

  /// Tells the journal and the groups when a dispute begins or ends.
  mutating func settleDispute(_ turn: inout Turn) {
    guard arbiterStore != nil else { return }
    if settings.arbiter == nil { arbiterStore = nil }
    let dispute: ArbiterDispute? = arbiterDispute
    guard dispute != notedDispute else { return }
    notedDispute = dispute
    turn.outbox.journal(.arbiterDisputed(dispute))
    updateAll(&turn)
  }
}
