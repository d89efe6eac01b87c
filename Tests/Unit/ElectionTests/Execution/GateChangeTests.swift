// How a kernel that takes its time over the gate is asked for a lease that ends when it should.

import Base
import Testing

@testable import Election

@Suite("Changes of the gate")
struct GateChangeTests {
  private let start = Instant(nanoseconds: 5_000_000_000)

  /// What a kernel that takes so long each time is asked for, up to the end.
  private func steps(of lease: Duration, taking times: [Duration]) -> [GateChange.Step] {
    var change = GateChange(until: start + lease)
    var now = start
    var times = times[...]
    var steps: [GateChange.Step] = []
    while steps.count < 10 {
      let step = change.next(at: now)
      steps.append(step)
      if case .done = step { break }
      guard case .ask = step else { continue }
      now = now + (times.popFirst() ?? .zero)
      change.answered(at: now)
    }
    return steps
  }

  @Test("A kernel that is quick is asked once for what is left")
  func quick() {
    #expect(steps(of: .milliseconds(175), taking: [.milliseconds(1)]) == [.ask(for: .milliseconds(175)), .done(nil)])
  }

  @Test("One that took its time is asked again, with that time reckoned in")
  func slow() {
    #expect(
      steps(of: .milliseconds(175), taking: [.milliseconds(20), .milliseconds(20)])
        == [.ask(for: .milliseconds(175)), .ask(for: .milliseconds(135)), .done(nil)]
    )
  }

  @Test("One that takes longer each time is believed in the end")
  func slower() {
    let times: [Duration] = [.milliseconds(20), .milliseconds(60), .milliseconds(200)]
    let steps = steps(of: .seconds(1), taking: times)
    #expect(steps.count == 4 && steps.last == .done(nil))
  }

  @Test("A gate that may be open for too long is closed, and the lease is lost")
  func tooSlow() {
    #expect(
      steps(of: .milliseconds(30), taking: [.milliseconds(20)])
        == [.ask(for: .milliseconds(30)), .close, .done(.expired)]
    )
    #expect(
      steps(of: .milliseconds(30), taking: [.milliseconds(40)])
        == [.ask(for: .milliseconds(30)), .close, .done(.expired)]
    )
  }

  @Test("A lease that somebody else ended goes on; one that was over does not, whatever others did")
  func endedByOthers() {
    func mayGoOn(_ rest: Duration, isUndisturbed: Bool = false, isIntact: Bool = true) -> Bool {
      GateChange.wasEndedByOthers(
        rest: rest,
        tick: .milliseconds(4),
        isUndisturbed: isUndisturbed,
        isIntact: isIntact
      )
    }
    #expect(mayGoOn(.milliseconds(60)), "the kernel is never so early")
    #expect(mayGoOn(.milliseconds(5), isIntact: false), "it is not the same gate")
    #expect(!mayGoOn(.milliseconds(5)), "the kernel may be early by as much")
    #expect(!mayGoOn(.milliseconds(60), isUndisturbed: true))
    #expect(!mayGoOn(.zero, isIntact: false))
    #expect(!mayGoOn(.milliseconds(-5), isIntact: false))
  }

  @Test("Nothing is asked for when the lease is over")
  func over() {
    #expect(steps(of: .zero, taking: []) == [.done(.expired)])
  }
}
