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

  /// Updates the `handover-only` list in force, and applies it to the reports of peers that do not apply it themselves.
  /// Docs/Design/Election.md#differing-lists
  mutating func reviewHandoverOnly(_ pass: inout Pass) {
    guard handovers.policy.isActive || !settings.handoverOnly.isEmpty || peers.hasHandoverOnlyRecord else { return }
    let new: HandoverOnlyRecord? = listInForce(pass.context)
    handovers.policy.adopt(new, in: id, &pass)
    handovers.moves.noteMaster(isHere: isMaster, terms, peers, pass.context)
    for node in peers.indices {
      let isOverruled: Bool = new?.list.nodes.contains(pass.context.ids[node]) == true && overrules(node, pass.context)
      peers[node].setOverruled(isOverruled)
    }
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

  /// Whether a `handover-only` peer is denied offers and votes although it reports being eligible.
  private func overrules(_ node: Int, _ context: Context) -> Bool {
    // Without a quorum nothing stops the peer from taking over, so a backup that ignored it would cause a split brain.
    guard HandoverOnlyPolicy.isUnaware(peers[node]), isMaster || needsMajority, peers[node].record?.drain == nil else {
      return false
    }
    let peer: WireID = context.ids[node]
    let invitations: [HandoverPhase] = [.demand, .offer, .release]
    return !records(context).compactMap(\.self).contains { report in
      report.displaced == Displacement(node: peer, isBarred: false)
        || report.handoverPeer == peer && invitations.contains(report.handover)
    }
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
