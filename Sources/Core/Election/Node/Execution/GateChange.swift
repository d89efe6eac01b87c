// One change of the lease gate, step by step. The kernel counts what is left of a lease from when it comes to that, not
// from when it was asked, and another transaction may hold it up; a lease would live for as much longer as it waited.
// So a kernel that took its time is asked again, with that time reckoned in.

import Base
import Settings

/// What the kernel is asked for until the lease ends when it should.
package struct GateChange: Hashable, Sendable {
  package enum Step: Hashable, Sendable {
    /// Ask the kernel for a lease that lives for so long from when it comes to it, and report how that went.
    case ask(for: Duration)
    /// Close the gate: the lease may live for too long.
    case close
    /// Over; how the lease was lost, if it was.
    case done(LeaseLoss?)
  }

  /// Whether a lease that the kernel calls over was ended by another program, such as a firewall that has loaded a
  /// saved copy of the gate. It may go on then.
  ///
  /// - Parameters:
  ///   - rest: What is left of it by the node's clock.
  ///   - tick: What the kernel counts in.
  ///   - isUndisturbed: Whether no other program has changed anything since it was last renewed.
  ///   - isIntact: Whether the gate is still the one that was put up.
  package static func wasEndedByOthers(
    rest: Duration,
    tick: Duration,
    isUndisturbed: Bool,
    isIntact: @autoclosure () -> Bool
  ) -> Bool {
    guard rest > .zero, !isUndisturbed else { return false }
    // The kernel itself is early by less than two ticks.
    return rest > tick * 2 || !isIntact()
  }

  private let until: Instant
  private var next: Next = .ask
  private var askedAt: Instant?
  /// How long the kernel is reckoned to take.
  private var reckoned: Duration = .zero
  private var attempts = 0

  private enum Next: Hashable, Sendable {
    case ask, close
    case done(LeaseLoss?)
  }

  /// How often it is asked at most.
  private static let most = 3

  /// - Parameter until: The end of the lease, by the node's clock.
  package init(until: Instant) { self.until = until }

  /// Whether the kernel is to be asked, for the first time or again.
  package var isOpen: Bool { next == .ask }

  package mutating func next(at now: Instant) -> Step {
    switch next {
    case .ask:
      let rest = until - now - reckoned
      if rest > .zero {
        attempts += 1
        askedAt = now
        return .ask(for: rest)
      }
      next = .done(.expired)
      return attempts > 0 ? .close : .done(.expired)
    case .close:
      next = .done(.expired)
      return .close
    case .done(let loss): return .done(loss)
    }
  }

  /// The kernel has done what it was asked for. If that took too long for the lease to end when it should, it is asked
  /// again; if each attempt is slower, the last is accepted, since the node is late then and will find that out. Where
  /// no earlier lease vouches for this one, or the kernel took its time over it, the clock decides.
  package mutating func answered(at now: Instant) {
    let took = askedAt.map { now - $0 } ?? .zero
    if attempts < Self.most, took > reckoned + Timing.gateDelay {
      reckoned = took
    } else {
      next = now < until ? .done(nil) : .close
    }
  }
}
