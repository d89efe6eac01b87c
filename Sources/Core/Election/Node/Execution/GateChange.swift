// Drives one change of the gate's lease. The kernel starts the lease's timeout when it processes the request, and
// another nf_tables transaction may delay that, which would extend the lease by the delay. So after a slow request, the
// request is repeated with the timeout shortened by the measured delay.

import Base
import Settings

/// A state machine that repeats a request to the kernel until the kernel's lease expires at the intended time.
package struct GateChange: Hashable, Sendable {
  package enum Step: Hashable, Sendable {
    /// The caller must ask the kernel for a lease with this timeout, and then report the answer.
    case ask(for: Duration)
    /// The caller must close the gate, because the kernel's lease may last too long.
    case close
    /// The change is finished. The value says how the lease was lost, or is nil on success.
    case done(LeaseLoss?)
  }

  /// Whether a lease that the kernel reports as expired was really removed by another program, such as a firewall that
  /// restored a saved copy of the gate. In that case the lease may continue.
  ///
  /// - Parameters:
  ///   - rest: The time left of the lease on the node's clock.
  ///   - tick: The resolution of the kernel's timeouts.
  ///   - isUndisturbed: Whether no other program has changed the ruleset since the last renewal.
  ///   - isIntact: Whether the gate is still the one that the agent installed.
  package static func wasEndedByOthers(
    rest: Duration,
    tick: Duration,
    isUndisturbed: Bool,
    isIntact: @autoclosure () -> Bool
  ) -> Bool {
    guard rest > .zero, !isUndisturbed else { return false }
    // The kernel's own rounding ends a lease less than two ticks early, so anything earlier has another cause.
    return rest > tick * 2 || !isIntact()
  }

  private let until: Instant
  private var next: Next = .ask
  private var askedAt: Instant?
  /// The estimated delay until the kernel processes a request.
  private var reckoned: Duration = .zero
  private var attempts = 0

  private enum Next: Hashable, Sendable {
    case ask, close
    case done(LeaseLoss?)
  }

  /// The maximum number of requests to the kernel for one change.
  private static let most = 3

  /// - Parameter until: The end of the lease, by the node's clock.
  package init(until: Instant) { self.until = until }

  /// Whether a request to the kernel is still due, either the first or a retry.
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

  /// Records that the kernel has completed the request. A request that was so slow that the lease would end too late is
  /// repeated. If every attempt is slower than the one before, the last is accepted, because the node is then late and
  /// will notice that itself. If the lease's end has already passed on the node's clock, the gate is closed.
  package mutating func answered(at now: Instant) {
    let took = askedAt.map { now - $0 } ?? .zero
    if attempts < Self.most, took > reckoned + Timing.gateDelay {
      reckoned = took
    } else {
      next = now < until ? .done(nil) : .close
    }
  }
}
