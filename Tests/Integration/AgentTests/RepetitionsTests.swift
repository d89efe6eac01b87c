// What is said again and again is counted, and what else happens is not lost.

import Base
import Control
import Election
import Testing

@testable import Agent
@testable import Journal

@Suite("Repetitions")
struct RepetitionsTests {
  private let stage = ServicesStage()
  private static let window = JournalService.window

  private func note(_ event: Event, times: Int = 1) {
    for _ in 0..<times { stage.journal.note(event) }
    stage.loop.run()
  }

  /// The messages that are kept, and how often each is.
  private var kept: [String: Int] {
    stage.journal.last(1000, after: nil).reduce(into: [:]) { $0[$1.message, default: 0] += 1 }
  }

  @Test func `of a flood the first are shown, and then how many there were`() {
    note(.late(.milliseconds(300)), times: 500)
    note(.peerAlive(node: "beta"))
    let late = "the agent woke up 300 ms late"
    #expect(kept == [late: Repetitions.burst, "beta is up": 1])
    stage.loop.advanceTime(by: Self.window)
    #expect(kept["\(late) (the last of \(500 - Repetitions.burst) similar events)"] == 1)
    #expect(stage.journal.last(1, after: nil).first?.fields["repeats"] == "\(500 - Repetitions.burst)")

    // It goes on, and is one line in each window.
    note(.late(.milliseconds(301)), times: 3)
    #expect(kept["the agent woke up 301 ms late"] == nil)
    stage.loop.advanceTime(by: Self.window)
    #expect(kept["the agent woke up 301 ms late (the last of 3 similar events)"] == 1)

    // Once it has been quiet, it is news again.
    stage.loop.advanceTime(by: Self.window)
    note(.late(.milliseconds(302)))
    #expect(kept["the agent woke up 302 ms late"] == 1)
  }

  @Test func `the hooks of many groups leave room for why they ran, and for one that fares otherwise`() {
    note(.peerAlive(node: "beta"))
    for number in 1...2000 {
      let cause = number == 1500 ? "odd" : "usual"
      stage.journal.note(HostEvent.hookSkipped(group: "g\(number)", hook: "master", term: 1, cause: cause))
    }
    stage.loop.run()
    stage.loop.advanceTime(by: Self.window)
    #expect(kept["beta is up"] == 1)
    #expect(kept["g1500: hook master of term 1 was skipped: odd"] == 1)
    let held = 1999 - Repetitions.mostHooks - Repetitions.burst
    #expect(stage.journal.last(1, after: nil).first?.fields["repeats"] == "\(held)")
  }

  @Test func `what differs in more than a number is not the same`() {
    for number in 0..<50 { note(.peerAlive(node: "node\(number)")) }
    #expect(kept.count == 50)
  }
}
