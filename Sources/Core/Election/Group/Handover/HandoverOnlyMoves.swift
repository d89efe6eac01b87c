// Some nodes get a group only by `baton handover`. Such a node is ineligible until the operator asks, so that no peer
// waits for it or offers it the group. Docs/Design/Election.md#manual-moves

import Base
import Settings

struct HandoverOnlyMoves: Hashable, Codable, Sendable {
  private struct Tenure: Hashable, Codable {
    let node: WireID
    let term: UInt64
  }

  /// The newest master that this node has seen or been.
  private var last: Tenure?
  /// The move that waits for the operator, set once it has waited long enough to be reported.
  private(set) var pending: PendingMove?
  private var pendingSince: Instant?

  // MARK: Eligibility

  mutating func noteMaster(isHere: Bool, _ terms: Terms, _ peers: PeerTable, _ context: Context) {
    if isHere { return last = Tenure(node: context.ids[context.here], term: terms.current) }
    guard let master = peers.newest(of: peers.masters(context)), let term = peers[master].record?.term else { return }
    // A witness may still consider an earlier master alive after a later one has died, so the term never goes back.
    if term >= last?.term ?? 0 { last = Tenure(node: context.ids[master], term: term) }
  }

  /// Whether a node was master in the highest known term.
  func wasLastMaster(_ node: Int, _ terms: Terms, _ context: Context) -> Bool {
    last == Tenure(node: context.ids[node], term: terms.current)
  }

  func wasMaster(_ node: WireID, since term: UInt64) -> Bool {
    last.map { $0.node == node && $0.term >= term } ?? false
  }

  /// Whether this node was the last master, so that a `handover-only` node may take the group without the operator.
  /// After a restart a peer must confirm that, since the state file cannot tell what has happened meanwhile.
  func mayResume(_ terms: Terms, _ peers: PeerTable, _ context: Context) -> Bool {
    guard peers.incumbent(context) == nil else { return false }
    return wasLastMaster(context.here, terms, context)
      || peers.indices.contains { node in
        peers.report(of: node, context).map { $0.namesLastMaster && $0.term == terms.current } ?? false
      }
  }

  /// Whether the operator has asked, on any node, that this node take the group, or a successor is handing it back
  /// after a hiccup or a restart.
  static func isAsked(_ handovers: Handovers, _ terms: Terms, _ peers: PeerTable, _ context: Context) -> Bool {
    if handovers.request?.target == context.here || handovers.current?.phase == .ready { return true }
    return peers.indices.contains { node in
      guard let record = peers.report(of: node, context), record.handoverPeer == context.ids[context.here] else {
        return false
      }
      switch record.handover {
      case .demand: return record.term >= terms.current
      case .offer, .release: return [.operator, .hiccup, .returned].contains(record.cause)
      case .none, .request, .ready, .refuse: return false
      }
    }
  }

  // MARK: Telling the operator

  /// Records the pending move. A short-lived one, as while agents start, is not journaled.
  mutating func review(_ move: PendingMove?, of group: String, _ pass: inout Pass) {
    pendingSince = move == nil ? nil : pendingSince ?? pass.now
    if let pendingSince, pass.wait(for: .pendingMove, until: pendingSince + Timing.vacancy) == .pending { return }
    guard move != pending else { return }
    pending = move
    pass.journal(.group(group, .movePending(move)))
  }
}
