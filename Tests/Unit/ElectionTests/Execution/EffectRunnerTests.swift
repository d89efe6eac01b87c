// What may still be done once the lease is over: effect by effect, as the daemon and the simulator ask for them.

import Base
import Election
import Heartbeats
import Settings
import Testing

@Suite("Running effects")
struct EffectRunnerTests {
  private static let start = Instant(nanoseconds: 1_000_000_000)
  private static let end = start + .milliseconds(175)
  private static let late = end + .nanoseconds(1)

  private static let limit = Effect.limit(until: end)
  private static let renew = Effect.renewLease(.node, until: end)
  private static let open = Effect.openGate([], until: end)
  private static let close = Effect.closeGate([])
  private static let beat = Effect.beat(until: end, isHolding: true)
  private static let begin = Effect.beginLease(.node, until: end)
  private static let send = Effect.send(
    Heartbeat(
      cluster: 0,
      sender: .none,
      receiver: .none,
      bootID: 1,
      receiverBootID: 0,
      path: 0,
      sequence: 1,
      sentAt: 0,
      echo: 0,
      echoAge: 0,
      challenge: 0,
      response: 0,
      loss: 0,
      interval: 100_000,
      flags: [],
      version: .current,
      fingerprint: 0,
      groups: []
    ),
    to: 1
  )

  /// Runs effects, each at its time; which of them are carried out, and the loss that the node is told of.
  private func run(_ effects: [(Effect, at: Instant)], losing losses: [Effect: LeaseLoss] = [:]) -> (
    [Effect], LeaseLoss?
  ) {
    var runner = EffectRunner(effects.map(\.0))
    var carriedOut: [Effect] = []
    for (effect, time) in effects {
      #expect(runner.upcoming == effect)
      guard case .carryOut(effect)? = runner.next(at: time) else { continue }
      carriedOut.append(effect)
      if let loss = losses[effect] { runner.noteLoss(loss) }
    }
    #expect(runner.isDone && runner.next(at: Self.late) == nil)
    return (carriedOut, runner.loss)
  }

  @Test("in time, everything is carried out in order")
  func inTime() {
    let effects = [Self.beat, Self.limit, Self.send, Self.renew, Self.open, Self.close]
    let (done, loss) = run(effects.map { ($0, at: Self.start) })
    #expect(done == effects && loss == nil)
  }

  @Test("once the lease is over, nothing is sent, renewed or opened, and all else is done")
  func late() {
    let effects = [Self.limit, Self.close, Self.send, Self.renew, Self.open, Self.beat]
    let (done, loss) = run(effects.map { ($0, at: Self.end) })
    #expect(done == [Self.limit, Self.close, Self.beat])
    #expect(loss == .expired)
  }

  @Test("what was sent before the lease ended stays sent; the rest is left out")
  func lateHalfway() {
    let (done, loss) = run([
      (Self.limit, Self.start), (Self.send, Self.start), (Self.send, Self.late), (Self.renew, Self.late),
    ])
    #expect(done == [Self.limit, Self.send])
    #expect(loss == .expired)
  }

  @Test("a lease that was renewed in time is lost when the guardian hears of that too late", arguments: [false, true])
  func lateBeat(isLate: Bool) {
    let time = isLate ? Self.end + Timing.kernelTick : Self.late
    let (done, loss) = run([(Self.limit, Self.start), (Self.renew, Self.start), (Self.beat, time)])
    #expect(done == [Self.limit, Self.renew, Self.beat])
    #expect(loss == (isLate ? .expired : nil))
  }

  @Test(
    "no address is announced whose gate did not open",
    arguments: [nil, LeaseLoss.expired, .refused("nf_tables: ENOMEM"), .quorumExpired]
  )
  func announcement(loss: LeaseLoss?) {
    let announce = Effect.announce(group: WireID(name: "web"), [], isFirst: true)
    let (done, _) = run([(Self.open, Self.start), (announce, Self.start)], losing: loss.map { [Self.open: $0] } ?? [:])
    #expect(done.contains(announce) == (loss == nil))
  }

  @Test("an agent that has given everything up may say so, however late it is")
  func withoutLease() {
    let (done, loss) = run([(Self.close, Self.late), (Self.send, Self.late)])
    #expect(done == [Self.close, Self.send] && loss == nil)
  }

  @Test("a lease that the kernel refuses takes with it what follows, and the first loss counts")
  func refused() {
    let refusal = LeaseLoss.refused("nf_tables: ENOMEM")
    let effects = [Self.limit, Self.begin, Self.open, Self.send, Self.close].map { ($0, at: Self.start) }
    let (done, loss) = run(effects, losing: [Self.begin: refusal, Self.close: .expired])
    #expect(done == [Self.limit, Self.begin, Self.close])
    #expect(loss == refusal)
  }
}
