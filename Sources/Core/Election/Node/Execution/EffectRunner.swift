// The only interpreter of a node's effects, for the daemon and the simulator. It does nothing itself. The caller asks
// for the next effect, carries that out, says how it went, and asks again; the process may be stopped, late or killed
// between any two of these.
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
    /// It is left out, since the lease that it needs is lost.
    case leaveOut(Effect)
  }

  private var rest: ArraySlice<Effect>
  /// When the lease ends under which the rest was decided; nil when there is none, or all of it has been given up.
  private var limit: Instant?
  /// How the lease was lost, if it was: the first loss counts. Once all effects are run it is the node's next input,
  /// `Input.leaseLost`, before any other.
  package private(set) var loss: LeaseLoss?

  package init(_ effects: [Effect] = []) { rest = effects[...] }

  package var isDone: Bool { rest.isEmpty }
  /// The effect that comes next; nil when all are run.
  package var upcoming: Effect? { rest.first }

  /// Says what becomes of the next effect; nil when all are run.
  ///
  /// - Parameter now: The time by the node's clock. An agent that was held up sends nothing that was decided under a
  ///   lease that has run out since: a backup may hold the addresses by now.
  package mutating func next(at now: Instant) -> Step? {
    guard let effect = rest.popFirst() else { return nil }
    switch effect {
    case .limit(let until): limit = until
    case .send, .advertise: if let limit, now >= limit { noteLoss(.expired) }
    // The guardian has not heard of the renewal in time. It has closed the gate, and told the peers that this agent is
    // gone.
    case .beat: if let limit, now >= limit + Timing.kernelTick { noteLoss(.expired) }
    default: break
    }
    return loss != nil && effect.isUnderLease ? .leaveOut(effect) : .carryOut(effect)
  }

  /// Notes that the lease could not be begun, renewed or used.
  package mutating func noteLoss(_ new: LeaseLoss) { loss = loss ?? new }
}
