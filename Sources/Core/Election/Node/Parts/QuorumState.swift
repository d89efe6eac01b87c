// A node's quorum state.
//
// Majorities of two sets that differ by one node have a node in common; of others they may have none. A reload that
// would change more is refused, but an agent that starts finds whatever file is there. So it makes no promise by a file
// that has other nodes than the last one on which all agreed, until they agree again: then it can be master by the
// others' votes alone. Nodes that the file leaves out are not asked: before restarting only a majority of the hosts,
// the operator must stop the rest.

import Base
import Heartbeats

/// A node's part in the quorum, whichever group it is about.
struct QuorumState: Hashable, Codable, Sendable {
  /// Until when this node makes no promise, since it has just begun.
  var muteUntil = Instant(nanoseconds: 0)
  /// When the last regular heartbeat was sent, and when it is asked for again while no majority has answered it.
  var sentAt = Instant(nanoseconds: 0)
  var askAt: Instant?
  var arbiter = ArbiterState()
  /// The nodes on which all have last agreed; nil before they ever have. And whether those are the nodes of this file.
  private var voters: Set<String>?
  private var isAgreed: Bool = false

  init(voters: Set<String>?) { self.voters = voters }

  /// Whether the nodes are so different from those before that this one makes no promise.
  func hasOtherVoters(_ members: Members) -> Bool {
    guard !isAgreed, let voters else { return false }
    return voters.symmetricDifference(members.names).count > 1
  }

  /// Begins to ask whether the others have the same nodes, after a start or a reload.
  mutating func reviewVoters(_ members: Members) { isAgreed = voters == Set(members.names) }

  /// Adopts the file's nodes once all that were there before, and still are, run the same configuration.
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
