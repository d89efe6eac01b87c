// Applies the `handover-only` list that is in force, and tells the operator of a move that waits for a command.
// Docs/Design/Election.md#manual-moves

import Base
import Heartbeats
import Settings

extension Group {
  /// Whether a node gets the group only by a manual handover.
  func isHandoverOnly(_ node: Int, _ context: Context) -> Bool { handovers.policy.lists(node, settings, context) }

  func awaitsOperator(_ context: Context) -> Bool {
    isHandoverOnly(context.here, context) && !isMaster && !handovers.moves.mayResume(terms, peers, context)
      && !HandoverOnlyMoves.isAsked(handovers, terms, peers, context)
      && !peers.masters(context).contains { ownership.isInvited(by: $0, peers, context) }
  }

  /// Updates the `handover-only` list in force. Docs/Design/Election.md#differing-lists
  mutating func reviewHandoverOnly(_ pass: inout Pass) {
    guard handovers.policy.isActive || !settings.handoverOnly.isEmpty || peers.hasHandoverOnlyRecord else { return }
    handovers.policy.adopt(listInForce(pass.context), in: id, &pass)
    handovers.moves.noteMaster(isHere: isMaster, terms, peers, pass.context)
  }

  private func listInForce(_ context: Context) -> HandoverOnlyRecord? {
    guard case .native = election else { return nil }
    let standing: HandoverOnlyPolicy.Standing =
      isMaster
      ? .master(term: terms.current) : .follower(isVacant: publicState != .initial && evidenceOfMaster(context) == nil)
    return handovers.policy.next(as: standing, settings, peers, context)
  }

  /// Adopts the `handover-only` list stored in etcd if it is newer, since no peer may have told this node of the last
  /// move.
  mutating func hear(listOfArbiter text: String) {
    guard !isMaster, let own = handovers.policy.record(settings), let list = HandoverOnlyList(text: text),
      list > own.list,
      terms.isInReach(list.term)
    else { return }
    terms.hear(list.term, ofMaster: true)
    handovers.policy.adopt(fromArbiter: list, settings)
  }

  mutating func reviewPendingMove(_ pass: inout Pass) {
    guard handovers.policy.isActive || handovers.moves.pending != nil else { return }
    var move: PendingMove?
    if handovers.policy.isActive, publicState != .initial {
      move = PendingMove(records(pass.context), isVacant: evidenceOfMaster(pass.context) == nil, settings, pass.context)
    }
    handovers.moves.review(move, of: settings.name, &pass)
  }
}
