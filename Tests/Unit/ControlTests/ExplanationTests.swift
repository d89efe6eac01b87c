// `baton why` opens with the last move, also on a node that is not master.

import Base
import Control
import Testing

@Suite struct ExplanationTests {
  private func event(_ kind: EventKind, ago seconds: Int, _ fields: [String: String] = [:]) -> EventRecord {
    let time = Samples.status.time + .seconds(-seconds)
    return EventRecord(sequence: 1, time: time, level: .info, group: "web", kind: kind, message: "", fields: fields)
  }

  private var history: [EventRecord] {
    [
      event("transition", ago: 90, ["to": "master"]), event("peer", ago: 60), event("probe", ago: 9),
      event("transition", ago: 8, ["from": "master", "reason": "nginx died"]),
      event("master", ago: 8, ["node": "beta"]),
    ]
  }

  @Test func `a standby tells the move that it has seen`() {
    var web = Samples.web
    web.master = "beta"
    #expect(Samples.status.headline(of: web, history: history) == "web moved from alpha to beta 8 s ago: nginx died.")
    #expect(Samples.status.headline(of: web, history: [history[4]]) == "beta is master of web.")
    web.master = "gamma"
    let later = history + [event("master", ago: 2, ["node": "gamma"])]
    #expect(Samples.status.headline(of: web, history: later).hasPrefix("web moved from beta to gamma 2 s ago;"))
  }

  @Test func `events long before the last move are left out`() {
    var report = Samples.why
    report.transitions = history
    #expect(report.sinceLastMove.map(\.kind) == ["probe", "transition", "master"])
  }
}
