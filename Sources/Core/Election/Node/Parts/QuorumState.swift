// A node's quorum state.
//
// The majorities of two voter sets are certain to overlap only if the sets differ by at most one node. A reload that
// changes more is refused, but a starting agent must use whatever file it finds. If that file differs by more from the
// last agreed voters, the node casts no vote until the nodes agree again, and can be master only by the others' votes.
// Nodes that the file leaves out are not asked, so the operator must stop them before restarting only a majority of the
// hosts.

import Base
import Heartbeats

/// The quorum state that all groups of a node share.
struct QuorumState: Hashable, Codable, Sendable {
  /// Until when this node casts no vote, because its agent has just started.
  var muteUntil = Instant(nanoseconds: 0)
  /// When the last regular heartbeat was sent. `askAt` is when to ask the voters again if no majority has answered it.
  var sentAt = Instant(nanoseconds: 0)
  var askAt: Instant?
  /// When this node last lost its quorum lease.
  var lostAt: Instant?
  var arbiter = ArbiterState()
  /// The voters that all nodes last agreed on; nil if they never have. `isAgreed` says whether the configured nodes
  /// match.
  private var voters: Set<String>?
  private var isAgreed: Bool = false

  init(voters: Set<String>?) { self.voters = voters }

  /// Whether the configured nodes differ from the last agreed voters by more than one node, so that this node must not
  /// vote.
  func hasOtherVoters(_ members: Members) -> Bool {
    guard !isAgreed, let voters else { return false }
    return voters.symmetricDifference(members.names).count > 1
  }

  /// Checks, after a start or a reload, whether the configured nodes are still the agreed voters.
  mutating func reviewVoters(_ members: Members) { isAgreed = voters == Set(members.names) }

  /// Adopts the configured nodes as the voters once all remaining previous voters run the same configuration as this
  /// node.
  mutating func agree(_ sessions: [PeerSession], _ settingsIndex: SettingsIndex) -> RuleResult {
    guard !isAgreed else { return .settled }
    isAgreed = sessions.allSatisfy { [voters] session in
      voters?.contains(settingsIndex.members.names[session.node]) != true
        || session.report?.fingerprint == settingsIndex.fingerprint
    }
    if isAgreed { voters = Set(settingsIndex.members.names) }
    return isAgreed ? .changed : .settled
  }
}
