// What is noted is kept, logged and handed on.

import Control
import Election
import Health
import Testing

@testable import Agent
@testable import Journal

@Suite("Journal service")
struct JournalServiceTests {
  private let stage = ServicesStage()

  @Test func `events of node and host are numbered together, logged, and handed to those who follow`() {
    let heard = Collector<EventRecord>()
    stage.journal.follow(heard.take)
    stage.journal.note(.peerAlive(node: "beta"))
    stage.journal.note(.gateRestored)
    stage.loop.run()
    #expect(heard.all.map(\.sequence) == [1, 2] && heard.all.map(\.kind) == ["peer", "lease"])
    let found = Collector<[EventRecord]>()
    stage.journal.find(10, found.take)
    #expect(found.all == [heard.all])
    stage.journal.writer.finish()
    #expect(stage.lines.all.map { $0.prefix { $0 != " " } } == ["info", "warning"])
  }

  @Test func `a defect is an error that asks to be reported`() {
    stage.journal.note(.defect("web does not settle"))
    stage.loop.run()
    stage.journal.writer.finish()
    let line = "error internal error, please report it: web does not settle cause=web does not settle kind=defect"
    #expect(stage.lines.all == [line])
  }

  @Test func `when a verdict on the service here changed is remembered`() {
    stage.journal.note(.group("web", .probeChanged(probe: "http", of: nil, isPassing: true, detail: "passed")))
    stage.journal.note(.group("web", .probeChanged(probe: "dns", of: "beta", isPassing: true, detail: "passed")))
    stage.loop.run()
    #expect(stage.journal.probeChanges.keys.map { $0 } == [ProbeName(group: "web", probe: "http")])
  }
}
