// A group's view of one peer. Node-wide facts, such as liveness, belong to the session and come with the context.

import Base
import Heartbeats

/// A peer's last report on a group. It is forgotten when the peer falls silent, since it may be stale.
package struct PeerRecord: Hashable, Codable, Sendable {
  /// What the node said last; nil when it has said nothing in its present incarnation.
  package var record: GroupRecord?
  /// When it said that, as if the fastest heartbeat were on its way for no time; nil as above.
  private(set) var said: Instant?
  /// When this node sent the last heartbeat that the peer had received by then.
  private(set) var answered: Instant?
  /// Since when it has served as master, by this node's clock, as far as it has ever said so.
  private(set) var masterSince: Instant?
  /// When it began to say that it goes first; nil while it does not.
  private(set) var resumesSince: Instant?
  /// The fingerprint of the configuration under which it last spoke of the group in its present incarnation.
  private var spokenUnder: UInt64?
  /// Whether its agent restarted since it was last seen to be master.
  private(set) var hasRestarted = false
  /// Whether a term of its present incarnation was refused.
  private var hasRefusedTerm = false
  /// Until when it is not asked again after a refusal.
  var refusedUntil: Instant?
  /// When a new configuration brought the node; nil for one that was in it from the start.
  let joinedAt: Instant?
  /// When this node took back a vote that the other one still wanted; nil once that has reported since.
  var revokedAt: Instant?
  /// When `master` or `before-promote` last ended there, by its own clock, as far as it has ever said so.
  var hookEndedAt: Instant?
  /// Whether it fell silent while this node was master, and has not spoken since: it may be running `before-promote`.
  var mayPromoteUnheard = false
  /// Whether the node reports being eligible, and `record` says instead that it awaits the operator.
  private(set) var isOverruled: Bool = false

  init(joinedAt: Instant? = nil) { self.joinedAt = joinedAt }

  /// The record as the node has sent it.
  private var reported: GroupRecord? {
    guard isOverruled, var sent = record else { return record }
    (sent.isEligible, sent.awaitsOperator) = (true, false)
    return sent
  }

  /// Whether the node is known to know the group, and so reports on it if asked.
  func knowsGroup(_ status: PeerStatus) -> Bool {
    record != nil || status.fingerprint != nil && status.fingerprint == spokenUnder
  }

  /// Whether it has said last that it is master, or has said nothing since it was held for dead.
  var mayBeMaster: Bool { record.map { $0.state == .master } ?? (spokenUnder != nil) }

  /// Whether it may take this node's answers for a vote: as a master, or as one that has become that unheard.
  var mayCountOnVote: Bool { mayBeMaster || revokedAt != nil }

  /// Whether it has spoken of the group since then.
  func hasSpoken(since start: Instant) -> Bool { said.map { $0 >= start } ?? false }

  /// Whether it has spoken of the group after it had heard a claim that was made here then. That it has heard anything
  /// since is not enough: not every heartbeat speaks of the group.
  func hasAnswered(claimOf claim: Instant, _ status: PeerStatus) -> Bool {
    guard status.isTwoWay else { return hasSpoken(since: claim) }
    return record?.hearsClaim == true && answered.map { $0 >= claim } ?? false
  }

  /// Notes that the node has spoken. Whether that tells anything new.
  mutating func note(_ new: GroupRecord, said: Instant, answering: Instant, under fingerprint: UInt64?) -> Bool {
    (self.said, answered, spokenUnder) = (said, answering, fingerprint)
    guard let revoked = revokedAt, answering >= revoked else { return reported != new }
    revokedAt = nil
    return true
  }

  /// What the node has said counts no longer.
  mutating func forget() {
    (record, said, answered, refusedUntil, revokedAt, isOverruled) = (nil, nil, nil, nil, nil, false)
  }

  mutating func setOverruled(_ new: Bool) {
    guard new != isOverruled else { return }
    isOverruled = new
    record?.isEligible = !new
    record?.awaitsOperator = new
  }

  /// Stores a report that is news.
  ///
  /// - Parameter masterSince: What the report says of that, by this node's clock.
  mutating func store(_ new: GroupRecord, masterSince: Instant?) {
    mayPromoteUnheard = false
    setOverruled(false)
    // Converted once, so that it stays the same whatever the heartbeats' delays are.
    if new.masterSince != record?.masterSince { self.masterSince = masterSince ?? self.masterSince }
    // The cause of its refusal is gone.
    if new.isEligible, record?.isEligible == false { refusedUntil = nil }
    resumesSince = new.resumes == nil ? nil : record?.resumes == nil ? said : resumesSince
    record = new
    if new.state == .master { hasRestarted = false }
  }

  /// Replaces a term that is out of reach with the node's last one. The rest of the report counts.
  ///
  /// - Returns: Whether this is the first time in the node's present incarnation.
  mutating func refuseTerm(of new: inout GroupRecord) -> Bool {
    defer { hasRefusedTerm = true }
    new.term = record?.term ?? 0
    return !hasRefusedTerm
  }

  /// Forgets what the node said in an earlier incarnation.
  mutating func restart() {
    forget()
    (spokenUnder, hasRestarted, hasRefusedTerm, mayPromoteUnheard) = (nil, true, false, false)
  }
}

extension GroupRecord {
  /// How much the weights of failing probes have taken from the sender's priority.
  var lostPoints: Int { Int(priority) - Int(effectivePriority) }
  var reachability: Reachability { Reachability(unrouted: Int(unrouted), bgpSessions: bgpSessions) }
}
