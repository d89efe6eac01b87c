// A planned move: the successor has said that it is ready before the master lets go, and the master's kernel has
// confirmed that the addresses are gone before the successor adds them. Docs/Explanation/Election.md, "Handover".
//
//     master                    successor
//     offer      ────────────►  checks itself
//                ◄────────────  ready (or refuse)
//     removes the addresses
//     release    ────────────►  adds them, announces them
//                ◄────────────  master, with the next term
//
// Each side repeats its phase every few milliseconds until the other's next one is seen, and gives up after half a
// second. Giving up always ends with an ordinary election between nodes that know of each other. For the last part of that
// time a release is withdrawn: it names nobody any more, and whoever has accepted it till then can still be heard.

import Base

/// The handover that a node takes part in: what it sends, to whom, and for how long.
package struct Handover: Hashable, Codable, Sendable {
  /// What is sent.
  package let phase: HandoverPhase
  /// Whom it addresses; the wanted successor for a demand.
  package internal(set) var peer: Int
  /// Why the group is to move.
  package let cause: HandoverCause
  /// Since when this phase is sent.
  let since: Instant
  /// When it is sent again; a request rides on heartbeats instead.
  private(set) var repeatAt: Instant
  /// When it has failed.
  package internal(set) var deadline: Instant
  /// The hook that an offer waits for before it is carried out.
  package internal(set) var hook: AwaitedHook?
  /// A release that may not be accepted any more.
  package internal(set) var isWithdrawn = false
  /// Until when it is sent again and again. While hooks are waited for after that, heartbeats will do.
  private let fastUntil: Instant

  /// - Parameter patience: How long the other side may have to wait for hooks.
  init(
    _ phase: HandoverPhase,
    with peer: Int,
    cause: HandoverCause,
    patience: Duration = .zero,
    _ context: Context
  ) {
    self.phase = phase
    self.peer = peer
    self.cause = cause
    since = context.now
    repeatAt = context.now + context.phaseRepeat
    fastUntil = context.now + Context.phaseDeadline
    deadline = fastUntil + patience
  }

  /// Notes that it was sent.
  mutating func noteSent(_ context: Context) {
    let isPatient = context.now >= fastUntil && context.now < deadline
    repeatAt = context.now + (isPatient ? max(context.phaseRepeat, context.timing.interval) : context.phaseRepeat)
  }

  /// How long before a release has failed it may not be accepted any more.
  static let withdrawal: Duration = .milliseconds(200)
}

/// What still matters of handovers that are over.
struct PastHandovers: Hashable, Codable, Sendable {
  /// The last live master seen, for the reason of a takeover.
  var master: Int?
  /// The last release that the successor has not accepted.
  var unaccepted: UnacceptedRelease?
  /// Whether the operator moved the group away from here, so that this node does not take it back by preemption.
  var isPreemptionHeld = false

  struct UnacceptedRelease: Hashable, Codable, Sendable {
    let successor: String
    let term: UInt64
    /// When that turned out.
    let at: Instant
  }
}

extension Group {
  /// Goes to a phase, and has it sent at once and again.
  mutating func begin(_ new: Handover, _ context: Context, _ outbox: inout Outbox) {
    handover = new
    if new.phase != .request { _ = wait(for: .phaseRepeat, until: min(new.repeatAt, new.deadline), context) }
    outbox.isDirty = true
  }

  /// Ends what this node sends of a handover, which is nobody's failure. Always a change.
  private mutating func endHandover(_ outbox: inout Outbox) -> Bool {
    handover = nil
    outbox.isDirty = true
    return true
  }

  /// Looks whether the phase is answered, failed, or to be sent again. Whether the state changed.
  mutating func resolveHandover(_ context: Context, _ outbox: inout Outbox) -> Bool {
    guard let handover else { return false }
    let record = peers[handover.peer].record
    let answer = record.flatMap { $0.handoverPeer == context.ids[context.here] ? $0.handover : nil }
    switch handover.phase {
    case .none:
      self.handover = nil
      return true
    case .request:
      return false
    case .demand:
      // Ends with the operator's request.
      if request == nil { return endHandover(&outbox) }
    case .offer:
      guard isHolding else { return false }
      if answer == .ready {
        let reason: Reason = .handedOverTo(node: context.names[handover.peer], cause: handover.cause)
        guard prepareRelease(because: reason, context, &outbox) else { break }
        release(next: .handOver(to: handover.peer, cause: handover.cause), &outbox)
        return true
      }
      if answer == .refuse || !canSucceed(handover.peer, context) {
        let name = context.names[handover.peer]
        failOffer(to: handover.peer, because: "\(name) is not ready to take over", context, &outbox)
        return true
      }
    case .ready:
      guard offerer(context) == handover.peer, case .backup = state else { return endHandover(&outbox) }
    case .refuse:
      if offerer(context) != handover.peer { return endHandover(&outbox) }
    case .release:
      let isAlive = context.peers[handover.peer].isAlive
      if isAlive, let record, record.state == .master, record.term >= terms.current { return endHandover(&outbox) }
      // What it refused before it heard of the release, which names a new term, was the offer.
      if !isAlive || answer == .refuse && record.map({ $0.term >= terms.current }) ?? false {
        return releaseFailed(to: handover.peer, context, &outbox)
      }
      if !handover.isWithdrawn, !wait(for: .withdrawal, until: handover.deadline - Handover.withdrawal, context) {
        self.handover?.isWithdrawn = true
        outbox.isDirty = true
      }
    }
    return repeatPhase(context, &outbox)
  }

  /// Sends the phase again, or gives it up. Whether the state changed.
  private mutating func repeatPhase(_ context: Context, _ outbox: inout Outbox) -> Bool {
    // A hook that was run meanwhile may have given it more time.
    guard let handover else { return true }
    if !wait(for: .phaseDeadline, until: handover.deadline, context) {
      // A successor that is alive has to say that it has not taken over: its report may be what got lost.
      inquiry.takesAnyReport =
        handover.phase == .release && !hasReported(handover.peer, since: handover.deadline, context)
        && context.now < handover.deadline + patience(context)
      guard inquiry.takesAnyReport else { return expire(handover, context, &outbox) }
      inquiry.isDue = true
    }
    if !wait(for: .phaseRepeat, until: handover.repeatAt, context) {
      self.handover?.noteSent(context)
      outbox.isDirty = true
      _ = wait(for: .phaseRepeat, until: self.handover?.repeatAt ?? context.now, context)
    }
    return false
  }

  /// Whether a node has said how it stands after it heard what was sent here then; or, as it may not hear this node any
  /// more, at a later time, however long its heartbeats are on their way.
  private func hasReported(_ node: Int, since instant: Instant, _ context: Context) -> Bool {
    guard let said = peers[node].said, let answered = peers[node].answered else { return false }
    return answered >= instant || said - context.roundTrip >= instant
  }

  private mutating func expire(_ handover: Handover, _ context: Context, _ outbox: inout Outbox) -> Bool {
    let name = context.names[handover.peer]
    switch handover.phase {
    case .offer: failOffer(to: handover.peer, because: "\(name) did not answer the offer", context, &outbox)
    case .release: return releaseFailed(to: handover.peer, context, &outbox)
    case .none, .request, .demand, .ready, .refuse: self.handover = nil
    }
    return true
  }
}
