// How `baton why --at` tells the past.

import Control
import Testing

@testable import baton

@Suite("The past")
struct PastTextTests {
  private func transition(to state: String, ago span: Duration) -> EventRecord {
    EventRecord(
      sequence: 1,
      time: Samples.ago(span),
      level: .notice,
      group: "web",
      kind: "transition",
      message: "web: it is \(state)",
      fields: ["to": state, "reason": "the agent started"]
    )
  }

  private func start(aliveUntil: Timestamp) -> EventRecord {
    EventRecord(
      sequence: 1,
      time: Samples.time,
      level: .warning,
      group: nil,
      kind: "start",
      message: "the agent began",
      fields: ["aliveUntil": "\(aliveUntil)"]
    )
  }

  @Test func `the last transition before that time says how the group stood`() {
    let events = [transition(to: "backup", ago: .seconds(100)), transition(to: "master", ago: .seconds(70))]
    let past = PastStanding(of: "web", at: Samples.ago(.seconds(10)), events, next: nil)
    #expect(past.headline.contains("had been master of web for 60 s: the agent started."), "\(past.headline)")
    #expect(pastText(past, on: Canvas()).contains("web: it is backup"))
  }

  @Test func `a time after the last sign of life is unknown, whatever happened before`() {
    let events = [transition(to: "master", ago: .seconds(70))]
    let time = Samples.ago(.seconds(10))
    let dead = PastStanding(of: "web", at: time, events, next: start(aliveUntil: Samples.ago(.seconds(20))))
    #expect(dead.headline.hasPrefix("No data for web at \(time): the agent was last known to be running"))
    let alive = PastStanding(of: "web", at: time, events, next: start(aliveUntil: Samples.ago(.seconds(5))))
    #expect(alive.headline.contains("had been master"))
    #expect(PastStanding(of: "web", at: time, [], next: nil).headline.contains("does not reach back"))
  }
}
