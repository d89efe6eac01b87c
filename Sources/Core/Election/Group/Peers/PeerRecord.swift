// A group's view of one peer. Node-wide facts, such as liveness, belong to the session and come with the context.

import Base
import Heartbeats

/// A peer's last report on a group. It is forgotten when the peer falls silent, since it may be stale.
package struct PeerRecord: Hashable, Codable, Sendable {
  /// The peer's latest report; nil if it has sent none since it restarted or fell silent.
  package var record: GroupRecord?
  /// When the peer sent `record`, by this node's clock, assuming that the fastest heartbeat had no delay. Nil without a
  /// record.
  private(set) var said: Instant?
  /// When this node sent the last heartbeat that the peer had received before it sent `record`.
  private(set) var answered: Instant?
  /// When the peer became master, converted to this node's clock; nil if it has never reported that.
  private(set) var masterSince: Instant?
  /// When the peer began to ask to resume as master ahead of higher-ranked nodes; nil while it does not ask.
  private(set) var resumesSince: Instant?
  /// The fingerprint of the peer's configuration when it last reported on the group; nil after a restart of its agent.
  private var spokenUnder: UInt64?
  /// Whether the peer's agent has restarted since the peer was last seen to be master.
  private(set) var hasRestarted = false
  /// Whether an implausibly high term from the peer has been rejected since its agent started.
  private var hasRefusedTerm = false
  /// Until when the peer is not offered the group again, after it has refused a handover.
  var refusedUntil: Instant?
  /// When a reload added the peer to the cluster; nil if it was in the configuration at startup.
  let joinedAt: Instant?
  /// When this node took back a vote that the peer still wanted; nil once the peer has answered a later heartbeat.
  var revokedAt: Instant?
  /// When the peer's `master` or `before-promote` hook last ended, by the peer's clock; nil if it never reported that.
  var hookEndedAt: Instant?
  /// Whether the peer fell silent while this node was master and has not reported since, so that it may be running
  /// `before-promote`.
  var mayPromoteUnheard = false
  /// Since when the peer, as a master that does not hear this node, has reported that it receives no frames.
  var quietSince: Instant?
  /// Until when the peer is disregarded as a master, because it receives no frames.
  var deafUntil: Instant?
  var isDeaf: Bool { deafUntil != nil }

  init(joinedAt: Instant? = nil) { self.joinedAt = joinedAt }

  /// Whether the peer is known to have the group in its configuration, and so reports on it if asked.
  func knowsGroup(_ status: PeerStatus) -> Bool {
    record != nil || status.fingerprint != nil && status.fingerprint == spokenUnder
  }

  /// Whether the peer may be master: its last report says so, or its report was forgotten when it was declared dead.
  var mayBeMaster: Bool { record.map { $0.state == .master } ?? (spokenUnder != nil) }

  /// Whether the peer may count this node's heartbeats as a vote, because it is master or may have become master
  /// unheard.
  var mayCountOnVote: Bool { mayBeMaster || revokedAt != nil }

  /// Whether the peer has sent a report on the group at or after `start`.
  func hasSpoken(since start: Instant) -> Bool { said.map { $0 >= start } ?? false }

  /// Whether the peer has reported on the group after it heard the claim that this node made at the given time. That
  /// the peer has received some later heartbeat is not enough, since not every heartbeat mentions the group.
  func hasAnswered(claimOf claim: Instant, _ status: PeerStatus) -> Bool {
    guard status.isTwoWay else { return hasSpoken(since: claim) }
    return record?.hearsClaim == true && answered.map { $0 >= claim } ?? false
  }

  /// Records the times of a report from the peer. The report is a change if it differs from the last, or
  /// acknowledges a revoked vote.
  mutating func note(_ new: GroupRecord, said: Instant, answering: Instant, under fingerprint: UInt64?) -> RuleResult {
    (self.said, answered, spokenUnder) = (said, answering, fingerprint)
    guard let revoked = revokedAt, answering >= revoked else { return record == new ? .settled : .changed }
    revokedAt = nil
    return .changed
  }

  /// Discards the peer's last report and everything derived from it.
  mutating func forget() {
    (record, said, answered, refusedUntil, revokedAt) = (nil, nil, nil, nil, nil)
  }

  /// Stores a new or changed report from the peer.
  ///
  /// - Parameter masterSince: The report's `masterSince`, converted to this node's clock.
  mutating func store(_ new: GroupRecord, masterSince: Instant?) {
    mayPromoteUnheard = false
    // The converted time is stored only when the reported one changes, so that heartbeat delays do not make it drift.
    if new.masterSince != record?.masterSince { self.masterSince = masterSince ?? self.masterSince }
    // A peer that has just become eligible no longer has its reason to refuse a handover.
    if new.isEligible, record?.isEligible == false { refusedUntil = nil }
    resumesSince = new.resumes == nil ? nil : record?.resumes == nil ? said : resumesSince
    record = new
    if new.state == .master { hasRestarted = false }
  }

  /// Replaces an implausibly high term in `new` with the peer's previous term. The rest of the report still counts.
  ///
  /// - Returns: Whether this is the first such term since the peer's agent started.
  mutating func refuseTerm(of new: inout GroupRecord) -> Bool {
    defer { hasRefusedTerm = true }
    new.term = record?.term ?? 0
    return !hasRefusedTerm
  }

  /// Forgets what the peer reported before its agent restarted.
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
