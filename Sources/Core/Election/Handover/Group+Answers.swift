// The successor's side of a handover: it answers offers, and accepts what is released to it.

import Base

extension Group {
  /// Accepts the group if its old master has released it to this node. Whether it did.
  mutating func acceptRelease(_ context: Context, _ outbox: inout Outbox) -> Bool {
    for node in peers.indices {
      guard let record = release(of: node, context), !isTaken(record.term, besides: node, context) else { continue }
      let reason = Reason.handedOverBy(node: context.names[node], cause: record.cause)
      let isDone = promote(
        term: terms.accepting(record.term),
        because: reason,
        masterSince: peers[node].masterSince,
        context,
        &outbox
      )
      if isDone { terms.noteAccepted(record.term) }
      return isDone
    }
    return false
  }

  /// What a live node has said that has released the group to this one, which has neither accepted nor refused it.
  private func release(of node: Int, _ context: Context) -> GroupRecord? {
    guard context.peers[node].isAlive, let record = peers[node].record, record.handover == .release,
      record.handoverPeer == context.ids[context.here], terms.isOpen(record.term)
    else { return nil }
    return record
  }

  /// Whether there is one.
  func hasRelease(_ context: Context) -> Bool { peers.indices.contains { release(of: $0, context) != nil } }

  /// Whether somebody else is master with the term of a release, or a later one: the release has come too late.
  private func isTaken(_ term: UInt64, besides releaser: Int, _ context: Context) -> Bool {
    peers.indices.contains { node in
      guard node != releaser, context.peers[node].isAlive, let record = peers[node].record else { return false }
      return record.state == .master && record.term >= term
    }
  }

  /// Says that this node is ready, to a master that offers.
  mutating func answerOffers(_ context: Context, _ outbox: inout Outbox) {
    guard let master = offerer(context), let record = peers[master].record else { return }
    if record.handover == .release, !terms.isOpen(record.term) { return refuseOffers(context, &outbox) }
    if handover?.phase == .ready, handover?.peer == master { return }
    if !isElectable(context) { return refuseOffers(context, &outbox) }
    // Without a vote of its own, it might wait for a majority while nobody answers.
    if let ballot = ballot(context), needsMajority, wait(for: .vote, until: ballot.muteUntil, context) { return }
    // Asked before it is said, so that the addresses are nowhere only for as long as they ever are.
    let reason = Reason.handedOverBy(node: context.names[master], cause: record.cause)
    guard obtain(.hook, for: reason, context, &outbox) else { return }
    let patience = settings.hooks[.beforeRelease]?.timeout ?? .zero
    begin(Handover(.ready, with: master, cause: record.cause, patience: patience, context), context, &outbox)
  }

  /// Says that this node cannot take over, to a master that offers or has released. A release that was refused is never
  /// accepted: the old master takes the group back as soon as it hears that.
  mutating func refuseOffers(_ context: Context, _ outbox: inout Outbox) {
    guard let master = offerer(context), handover?.phase != .release else { return }
    if let record = peers[master].record, record.handover == .release { terms.noteRefused(record.term) }
    if handover?.phase == .refuse, handover?.peer == master { return }
    begin(Handover(.refuse, with: master, cause: .operator, context), context, &outbox)
  }

  /// The live node that offers the group to this one, or has released it. A release that was accepted counts as well: once
  /// this node is not master any more it refuses it, for the old master may never have heard that it was.
  func offerer(_ context: Context) -> Int? {
    peers.indices.first { node in
      guard context.peers[node].isAlive, let record = peers[node].record,
        record.handoverPeer == context.ids[context.here]
      else { return false }
      return record.handover == .offer || record.handover == .release
    }
  }
}
