// Which nodes are the voters. Majorities of two sets that differ by one node have a node in common; of others they may have none. A reload
// that would change more is refused, but an agent that starts finds whatever file is there. So it makes no promise by a file that has
// other nodes than the last one on which all agreed, until they agree again: then it can be master by the others' votes alone. Those that
// the file leaves out are not asked: whoever restarts a majority of the hosts without the rest must have stopped that.

import Base

extension Node {
  /// Whether the nodes are so different from those before that this one makes no promise.
  var hasOtherVoters: Bool {
    guard !polling.isAgreed, let former = polling.voters else { return false }
    return former.symmetricDifference(directory.members.names).count > 1
  }

  /// Begins to ask whether the others have the same nodes, after a start or a reload.
  mutating func reviewVoters() { polling.isAgreed = polling.voters == Set(directory.members.names) }

  /// Keeps the nodes for the next incarnation once all that were there before, and still are, run the same configuration.
  mutating func agreeOnVoters(_ turn: inout Turn) {
    guard !polling.isAgreed else { return }
    let former = polling.voters ?? []
    let isAgreed = sessions.allSatisfy { session in
      !former.contains(directory.members.names[session.node]) || session.report?.fingerprint == directory.fingerprint
    }
    guard isAgreed else { return }
    let voters = Set(directory.members.names)
    (polling.voters, polling.isAgreed) = (voters, true)
    turn.outbox.effects.append(.keepVoters(voters.sorted()))
    updateAll(&turn)
  }
}
