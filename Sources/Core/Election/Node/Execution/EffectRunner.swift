// Steps through the effects that a node returns, for both the daemon and the simulator, without doing any I/O. The
// caller asks for the next effect, performs it, reports the result, and asks again. The process may be stopped, delayed
// or killed between any two of these steps.
//
//     var runner = EffectRunner(node.handle(input, at: now, using: &generator))
//     while let step = runner.next(at: clock.now) {
//       if case .carryOut(let effect) = step, let loss = perform(effect) { runner.noteLoss(loss) }
//     }
//     if let loss = runner.loss { … } // the node's next input, before any other

import Base
import Settings

/// Runs the effects of one input.
package struct EffectRunner: Sendable {
  package enum Step: Hashable, Sendable {
    case carryOut(Effect)
    /// The caller must skip the effect, because the lease that it needs is lost.
    case leaveOut(Effect)
  }

  private var rest: ArraySlice<Effect>
  /// The end of the lease under which the remaining effects were decided; nil if there is no lease or it was given up.
  private var limit: Instant?
  /// The first loss of the lease, if any. After the last effect, the caller must pass it to the node as
  /// `Input.leaseLost`, before any other input.
  package private(set) var loss: LeaseLoss?

  package init(_ effects: [Effect] = []) { rest = effects[...] }

  package var isDone: Bool { rest.isEmpty }
  /// The effect that comes next; nil when all are run.
  package var upcoming: Effect? { rest.first }

  /// Returns the next effect and whether to perform or skip it; nil when no effects remain.
  ///
  /// - Parameter now: The time on the node's clock. A delayed agent must send nothing that was decided under a lease
  ///   that has since expired, because a backup may hold the VIPs by then.
  package mutating func next(at now: Instant) -> Step? {
    guard let effect = rest.popFirst() else { return nil }
    switch effect {
    case .limit(let until): limit = until
    case .send, .advertise: if let limit, now >= limit { noteLoss(.expired) }
    // The guardian missed the renewal, so it has already closed the gate and told the peers that this agent is dead.
    case .beat: if let limit, now >= limit + Timing.kernelTick { noteLoss(.expired) }
    default: break
    }
    return loss != nil && effect.isUnderLease ? .leaveOut(effect) : .carryOut(effect)
  }

  /// Notes that the lease could not be begun, renewed or used.
  package mutating func noteLoss(_ new: LeaseLoss) { loss = loss ?? new }
}
