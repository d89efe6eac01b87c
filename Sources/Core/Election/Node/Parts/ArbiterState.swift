// The arbiter makes a majority with one node only because all nodes ask the same one. So each node names its etcd
// cluster in its heartbeats. While another node may be using a different one, etcd's vote stands in for no node's. A
// node's last report holds beyond its silence, which is just when it matters.

import Base
import Etcd
import Heartbeats

/// What a node knows of the etcd cluster that it asks.
struct ArbiterStore: Hashable, Codable, Sendable {
  let identity: StoreIdentity
  /// Whether none of the endpoints is known to belong to another one.
  let isUnanimous: Bool
  /// When it took the place of another one; nil for the first.
  let changedAt: Instant?
}

/// What a node knows of the arbiter, whichever group it is about.
struct ArbiterState: Hashable, Codable, Sendable {
  var lease: ArbiterLease?
  /// The votes that were asked for last.
  var claims: [LockRequest] = []
  private(set) var store: ArbiterStore?
  /// What the journal was told last.
  private var notedDispute: ArbiterDispute?
  /// How long an answer takes: the lesser of the last two, so that one slow answer changes nothing.
  private(set) var latency: Duration = .zero
  private var lastLatency: Duration?

  mutating func note(latency new: Duration) { (latency, lastLatency) = (min(lastLatency ?? new, new), new) }

  /// Takes in which etcd cluster is asked from now on.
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

  /// Tells the journal when a dispute begins or ends.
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
    // Release 0.1.0 names none, nor does a node that has not reached etcd yet.
    guard let theirs = session.report?.arbiter else { return store.isUnanimous }
    guard theirs == store.identity else { return false }
    // Two nodes that do not hear each other could each have changed to the other's.
    guard let changedAt = store.changedAt, let lastHeard = session.lastHeard else { return true }
    return lastHeard >= changedAt
  }
}
