// The master's side of a handover: it offers the group, and takes it back should the successor fail.

import Base

extension Group {
  /// Whether a node could take over now.
  func canSucceed(_ node: Int, _ context: Context) -> Bool {
    guard context.peers[node].isTwoWay, eligibleRank(of: node, context) != nil, peers[node].record?.state == .backup
    else { return false }
    return peers[node].refusedUntil.map { $0 <= context.now } ?? true
  }

  /// The highest-ranked node that could take over; nil when there is none.
  func bestSuccessor(_ context: Context) -> Int? {
    peers.indices.filter { canSucceed($0, context) }
      .compactMap { node in eligibleRank(of: node, context).map { (node, $0) } }
      .max { $0.1 < $1.1 }?.0
  }

  /// The same for a move that nothing forces: no address is given up for it.
  func equalSuccessor(_ context: Context) -> Int? {
    bestSuccessor(context).flatMap { isLessAble($0, context) ? nil : $0 }
  }

  /// Whether a node can serve fewer of the addresses than the one that holds the group.
  func isLessAble(_ node: Int, than master: Int? = nil, _ context: Context) -> Bool {
    let lacking = { (node: Int) in
      node == context.here ? coverage.gaps.count : Int(peers[node].record?.lacking ?? 0)
    }
    return lacking(node) > lacking(master ?? context.here)
  }

  /// Asks a node whether it can take over, unless many other groups move first. Whether it did.
  mutating func offer(
    to successor: Int,
    cause: HandoverCause,
    _ context: Context,
    _ outbox: inout Outbox
  ) -> Bool {
    if cause != .operator, waitForSlot(of: .handover, context, &outbox) { return false }
    let patience = settings.hooks[.beforePromote]?.timeout ?? .zero
    begin(Handover(.offer, with: successor, cause: cause, patience: patience, context), context, &outbox)
    // What the node answered to an earlier offer is no answer to this one.
    peers[successor].record?.handover = .none
    outbox.journal(.handoverBegan(group: settings.name, to: context.names[successor], cause: cause))
    return true
  }

  /// Gives an offer up; the group stays here, unless there is another successor to be asked.
  mutating func failOffer(
    to successor: Int,
    because cause: String,
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    notifyIfPreparedInVain()
    handover = nil
    // One that has died meanwhile is asked anew when it is heard again.
    if context.peers[successor].isAlive { peers[successor].refusedUntil = context.now + .seconds(10) }
    outbox.isDirty = true
    outbox.journal(.handoverFailed(group: settings.name, to: context.names[successor], cause: cause))
    if let request, request.target == successor { answer(.refused(cause), &outbox) }
  }

  /// The successor has not accepted what was released to it: the election goes on without it. Always a change.
  mutating func releaseFailed(to successor: Int, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let name = context.names[successor]
    failOffer(to: successor, because: "\(name) did not take over", context, &outbox)
    past = PastHandovers(
      unaccepted: PastHandovers.UnacceptedRelease(
        successor: name,
        term: terms.current,
        at: max(context.now, context.selfDoubtUntil ?? context.now)
      )
    )
    guard incumbent(context) == nil else { return true }
    let ineligibility = ineligibility(context)
    let mayTakeBack =
      switch state {
      // What it has just read may be older than what it has just sent.
      case .backup: (ineligibility == nil || ineligibility == .maintenance) && !context.isInSelfDoubt
      case .fault: ineligibility.map { mayStay(though: $0, context) } ?? false
      case .initial, .master: false
      }
    if mayTakeBack { _ = promote(term: terms.next, because: .successorFailed(node: name), context, &outbox) }
    return true
  }

  /// Takes back what nobody has accepted since this node let go of it, once all others are as sick: the last of them may have
  /// fallen ill while it waited for the successor, or this node for the answer of a hook. Whether it did. Permits that were
  /// asked for anything else end with a fault.
  mutating func takeBackInSickness(_ sickness: Ineligibility, _ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let release = past.unaccepted, release.term == terms.current, handover == nil, incumbent(context) == nil,
      mayStay(though: sickness, context)
    else {
      dropPermits(&outbox)
      return false
    }
    if permits.hook == nil {
      guard permits.pause.refusal == nil, !context.isInSelfDoubt, fadingLink(context) == nil else { return false }
      // One that was well may have taken it meanwhile.
      if lacksReport(context, from: { _, peer, _ in !peer.hasSpoken(since: release.at) }) {
        requestReports(context, &outbox)
        return false
      }
    }
    return promote(term: terms.next, because: .successorFailed(node: release.successor), context, &outbox)
  }
}
