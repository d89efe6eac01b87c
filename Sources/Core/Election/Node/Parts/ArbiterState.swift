// The arbiter and one node are a safe majority only if all nodes use the same arbiter, so each node names its etcd
// cluster in its heartbeats. While a peer may be using a different cluster, etcd's vote cannot replace a node's vote. A
// peer's last report stays valid after the peer falls silent, which is exactly when the arbiter is needed.

import Base
import Etcd
import Heartbeats

/// The etcd cluster that a node uses as its arbiter.
struct ArbiterStore: Hashable, Codable, Sendable {
  let identity: StoreIdentity
  /// Whether no configured endpoint is known to belong to a different etcd cluster.
  let isUnanimous: Bool
  /// When this etcd cluster replaced a different one; nil if it is the first that the agent has used.
  let changedAt: Instant?
}

/// The arbiter state that all groups of a node share.
struct ArbiterState: Hashable, Codable, Sendable {
  var lease: ArbiterLease?
  /// The vote requests that were last sent to the arbiter.
  var claims: [LockRequest] = []
  private(set) var store: ArbiterStore?
  /// The dispute over the etcd cluster that was last logged.
  private var notedDispute: ArbiterDispute?
  /// How long an answer takes: the lesser of the last two, so that one slow answer changes nothing.
  private(set) var latency: Duration = .zero
  private var lastLatency: Duration?

  mutating func note(latency new: Duration) { (latency, lastLatency) = (min(lastLatency ?? new, new), new) }

  /// Records which etcd cluster is in use. A change of cluster discards the etcd lease.
  mutating func use(_ identity: StoreIdentity, isUnanimous: Bool, at now: Instant) {
    var changedAt: Instant? = store?.changedAt
    if let former = store, former.identity != identity { (changedAt, lease) = (now, nil) }
    store = ArbiterStore(identity: identity, isUnanimous: isUnanimous, changedAt: changedAt)
  }

  /// The first node that may be using another etcd cluster; nil when there is none.
  func dispute(_ sessions: [PeerSession], _ members: Members) -> ArbiterDispute? {
    guard let store, let session = sessions.first(where: { !$0.hasLeft && !isInAccord($0, with: store) }) else {
      return nil
    }
    return ArbiterDispute(node: members.names[session.node], theirs: session.report?.arbiter, own: store.identity)
  }

  /// Logs when the nodes begin or cease to disagree on the etcd cluster, and returns `.changed` in that case.
  mutating func reviewDispute(isConfigured: Bool, _ sessions: [PeerSession], _ members: Members, _ outbox: inout Outbox)
    -> RuleResult
  {
    guard store != nil else { return .settled }
    if !isConfigured { store = nil }
    let dispute: ArbiterDispute? = dispute(sessions, members)
    guard dispute != notedDispute else { return .settled }
    notedDispute = dispute
    outbox.journal(.arbiterDisputed(dispute))
    return .changed
  }

  private func isInAccord(_ session: PeerSession, with store: ArbiterStore) -> Bool {
    // A peer names no etcd cluster if it has not reached etcd yet.
    guard let theirs = session.report?.arbiter else { return store.isUnanimous }
    guard theirs == store.identity else { return false }
    // A report from before this node changed its etcd cluster does not count: two nodes that do not hear each other
    // could each have switched to the other's cluster.
    guard let changedAt = store.changedAt, let lastHeard = session.lastHeard else { return true }
    return lastHeard >= changedAt
  }
}
