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
// Each side repeats its phase every few milliseconds until the other's next one is seen, and gives up after half a
// second. Giving up always ends with an ordinary election between nodes that know of each other. For the last part of
// that time a release is withdrawn: it names no successor any more, and an acceptance already sent can still be heard.

import Base
import Heartbeats
import Settings

/// The handover that a node takes part in: what it sends, to whom, and for how long.
package struct Handover: Hashable, Codable, Sendable {
  package let phase: HandoverPhase
  /// The addressee; the wanted successor for a demand.
  package internal(set) var peer: Int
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

  /// How long before a release has failed it may not be accepted any more.
  static let withdrawal: Duration = .milliseconds(200)
}
