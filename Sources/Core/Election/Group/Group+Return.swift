// An orderly stop only suspends a manual handover. The chosen node asks for the group when it is back, and the master
// grants that unless it knows better. It is an ordinary handover, so a mistake costs a move, but never a second master.
// Docs/Design/Election.md#a-manual-handover-lasts

import Base
import Heartbeats
import Settings

extension GroupSettings {
  /// Whether a manual handover outlasts a restart of its node. It does not where a second move may have side effects.
  package var returnsAfterRestart: Bool { preempt && !mayPromote && !probes.contains(where: \.kind.asksRole) }

  /// The time from a node's stop to its last chance to ask for the group. Its drain and `preempt-delay` are no absence.
  fileprivate var returnPeriod: Duration { .seconds(15 * 60) + (delivery.drainOrOverlap ?? .zero) + preemptDelay }
}

extension Group {
  /// Whether this node has yet to get the group back after a restart.
  package var expectsReturn: Bool { ownership.record.suspended != nil && !isMaster }

  /// Remembers where the operator has last put the group.
  private mutating func reviewChoice(_ context: Context) {
    for node in peers.indices where context.peers[node].isAlive {
      guard let record = peers[node].record, record.term >= terms.current else { continue }
      if record.lastingSince != nil { handovers.choice = context.ids[node] }
      if record.handover == .release, record.handoverPeer != .none, record.cause.isOperatorsChoice {
        handovers.choice = record.handoverPeer
      }
    }
    if isMaster, isChosen { handovers.choice = context.ids[context.here] }
  }

  // MARK: The chosen node

  /// Suspends the manual handover when its master stops, and then restores or drops it.
  mutating func reviewSuspendedHandover(_ pass: inout Pass) {
    reviewChoice(pass.context)
    if isMaster, pass.context.isLeaving, settings.returnsAfterRestart,
      let handover = ownership.record.handover ?? ownership.record.suspended?.handover
    {
      let isListed: Bool = isHandoverOnly(pass.here, pass.context)
      ownership.record.suspended = .init(handover: handover, since: pass.now, wasHandoverOnly: isListed)
      handovers.returnRequestEnds = nil
      return
    }
    guard let suspended = ownership.record.suspended else { return }
    guard !isOverruled(suspended, pass.context) else { return ownership.record.suspended = nil }
    if isMaster {
      guard isUndisputedOwner(pass.context) else { return }
      ownership.record.handover = ownership.record.handover ?? suspended.handover
      ownership.record.suspended = nil
      pass.tellPeers()
    } else if handover?.phase != .ready {
      let end: Instant = suspended.since + settings.returnPeriod
      guard pass.wait(for: .damping, until: handovers.returnRequestEnds ?? end) == .over else { return }
      ownership.record.suspended = nil
    }
  }

  private func isOverruled(_ suspended: OwnerRecord.SuspendedHandover, _ context: Context) -> Bool {
    guard case .native = election, settings.returnsAfterRestart, !context.isInMaintenance,
      suspended.handover.priorities == priorityDigest(context),
      suspended.wasHandoverOnly || !isHandoverOnly(context.here, context),
      handovers.choice == nil || handovers.choice == context.ids[context.here]
    else { return true }
    return peers.masters(context).contains { !hasSamePriority($0) }
  }

  /// Whether the node's file gives it the priority that this node's file does.
  private func hasSamePriority(_ node: Int) -> Bool {
    peers[node].record.map { Int($0.priority) } == settings.priorities[node]
  }

  /// Whether the group is this master's for good. A host that has booted behind a slow switch port may yet meet the
  /// real master.
  private func isUndisputedOwner(_ context: Context) -> Bool {
    guard ownership.isOwner else { return false }
    if case .handedOverBy = reason { return true }
    return !peers.knowsOtherMaster(of: settings, context)
      && peers.members(of: settings, context).contains { peers.report(of: $0, context) != nil }
  }

  /// When this node may ask the master for the group of its suspended handover; nil if it may not. It must be as healthy
  /// as the master, or the group would leave again at once.
  func returnTime(from master: Int, _ context: Context) -> Instant? {
    guard expectsReturn, let record = requestableMaster(master, context), record.displaced?.isBarred != false,
      lostPoints(context) <= record.lostPoints, !isLessAble(context.here, than: master, context)
    else { return nil }
    // A `handover-only` node becomes a candidate only with the offer.
    return max(provenAt(context) ?? since + settings.preemptDelay, backupHookEnds)
  }

  /// Limits the request, since a master does not say that it declines. The time suffices for one more offer after a
  /// failed one.
  mutating func noteReturnRequest(_ pass: inout Pass) {
    guard handovers.returnRequestEnds == nil else { return }
    handovers.returnRequestEnds = pass.now + timeout(pass.context) + .seconds(5) + pass.context.pacing
    pass.wait(for: .damping, until: handovers.returnRequestEnds)
  }

  /// Whether the request is sent as a `demand`. Release 0.5.0 obeys that, and ignores the request of a lower rank. It
  /// knows of no later choice of the operator, so the group must not have moved since this node's stop.
  var demandsReturn: Bool {
    handover?.phase == .request && handover?.cause == .returned && publicState == .backup
      && terms.current == Terms.after(ownership.record.masterTerm)
  }

  // MARK: The master

  /// Whether this master gives the group back to a node that asks for it after a restart. The time is checked here too,
  /// because a host that has rebooted has only its wall clock to go by.
  func grantsReturn(to node: Int, _ context: Context) -> Bool {
    settings.returnsAfterRestart && context.now < since + settings.returnPeriod
      && (handovers.choice == nil || handovers.choice == context.ids[node]) && hasSamePriority(node)
      && !context.outdatedNodes.contains(node) && !probes.holdsFailback
      && peers.canSucceed(node, byOperator: true, context) && !isLessAble(node, context) && isLossless(node, context)
  }
}
