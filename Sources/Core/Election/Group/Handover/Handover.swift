// A planned move: the successor has said that it is ready before the master lets go, and the master's kernel has
// confirmed that the addresses are gone before the successor adds them. Docs/Design/Election.md#handover
//
//     master                    successor
//     offer      ────────────►  checks itself
//                ◄────────────  ready (or refuse)
//     removes the addresses
//     release    ────────────►  adds them, announces them
//                ◄────────────  master, with the next term
//
// Each side repeats its phase every few milliseconds until it sees the other's next phase, and gives up after half a
// second. Giving up always ends with an ordinary election between nodes that know of each other. For the last part of
// that time a release is withdrawn: it no longer names a successor, but an acceptance already sent can still arrive.

import Base
import Heartbeats
import Settings

/// The handover that a node takes part in: what it sends, to whom, and for how long.
package struct Handover: Hashable, Codable, Sendable {
  package let phase: HandoverPhase
  /// The index of the node to which this phase is sent. For a demand, it is the wanted successor instead.
  package internal(set) var peer: Int
  package let cause: HandoverCause
  /// When this node began to send this phase.
  let since: Instant
  /// When the phase is next repeated. A request is not repeated by this timer, but goes with the regular heartbeats.
  private(set) var repeatAt: Instant
  /// When the phase times out and the handover has failed.
  package internal(set) var deadline: Instant
  /// The `before-release` hook that the master waits for before it releases the group.
  package internal(set) var hook: AwaitedHook?
  /// Whether the release has been withdrawn, so that the successor may no longer accept it.
  package internal(set) var isWithdrawn = false
  /// Until when the phase is repeated every few milliseconds. Later, while hooks run, once per heartbeat interval is
  /// enough.
  private let fastUntil: Instant

  /// - Parameter timeout: The extra time that the phase gets, because the other side may have to wait for hooks.
  init(
    _ phase: HandoverPhase,
    with peer: Int,
    cause: HandoverCause,
    timeout: Duration = .zero,
    _ context: Context
  ) {
    self.phase = phase
    self.peer = peer
    self.cause = cause
    since = context.now
    repeatAt = context.now + context.phaseRepeat
    fastUntil = context.now + Timing.phaseDeadline
    deadline = fastUntil + timeout
  }

  mutating func noteSent(_ context: Context) {
    let isPatient = context.now >= fastUntil && context.now < deadline
    repeatAt = context.now + (isPatient ? max(context.phaseRepeat, context.timing.interval) : context.phaseRepeat)
  }

  /// Lets an offer wait for the `before-release` hook.
  mutating func await(_ hook: AwaitedHook) { (self.hook, deadline) = (hook, hook.until + Timing.phaseDeadline) }

  /// How long before its deadline an unanswered release is withdrawn, so that it can no longer be accepted.
  static let withdrawal: Duration = .milliseconds(200)
}
