// Each request reaches its handler, or is refused with a reason.

import Control
import Election
import Testing

@testable import Agent
@testable import ControlServer
@testable import Journal

@Suite("Requests")
struct RequestRouterTests {
  private let stage = ServicesStage()

  @Test func `an agent that is starting says so`() {
    let starting = Response.failure(Failure(.busy, "the agent is starting", hint: "ask again in a moment"))
    for command in [Command.status(group: nil, watch: false), .why(group: "web"), .handover(group: "web", to: nil)] {
      #expect(stage.answer(command) == starting)
    }
  }

  @Test func `the status has all groups, or the one that is asked for`() throws {
    stage.connect()
    for group in [nil, "web"] {
      guard case .status(let report)? = stage.answer(.status(group: group, watch: false)) else {
        Issue.record("no status")
        return
      }
      #expect(report.node == "alpha" && report.nodes.map(\.name) == ["alpha", "beta", "gamma"])
      #expect(report.groups.map(\.name) == ["web"] && report.groups[0].state == .initial)
    }
  }

  @Test func `an unknown group or probe is refused with those that there are`() {
    stage.connect()
    for command in [Command.status(group: "mail", watch: false), .why(group: "mail"), .probes(group: "mail")] {
      #expect(stage.answer(command) == .failure(.unknownGroup("mail", known: ["web"])))
    }
    let missing = Failure(.unknownProbe, "there is no probe \"http\"", hint: "no probes are configured")
    #expect(stage.answer(.probe(name: "http", group: nil)) == .failure(missing))
  }

  @Test func `why has the group's own events and a sentence`() throws {
    stage.connect()
    stage.journal.note(.group("web", .transition(from: .initial, to: .backup, term: 1, reason: .listened)))
    stage.journal.note(.group("mail", .transition(from: .initial, to: .backup, term: 1, reason: .listened)))
    guard case .why(let report)? = stage.answer(.why(group: "web")) else {
      Issue.record("no answer")
      return
    }
    #expect(report.transitions.map(\.group) == ["web"])
    #expect(report.headline == report.group.obstacles.first?.cause)
  }

  @Test func `the numbers count what the journal was told, for groups that are configured`() throws {
    stage.connect()
    stage.journal.configure(DriverStage.settings())
    let reason = Reason.masterDead(node: "beta", silence: .milliseconds(180), challenges: 9)
    for term in 1...20 as ClosedRange<UInt64> {
      stage.journal.note(.group("web", .transition(from: .backup, to: .master, term: term, reason: reason)))
    }
    let run = HookReport.Run(time: .now, succeeded: false, result: "status 1", tookMilliseconds: 4)
    stage.journal.note(.hookRan(group: "web", hook: "master", run))
    let looks = Collector<Snapshot>()
    stage.status.look { if case .success(let snapshot) = $0 { looks.take(snapshot) } }
    stage.loop.run()
    let snapshot = try #require(looks.all.first)
    let report = StatsReport(try stage.status.report(snapshot), snapshot, stage.journal.tally, [:])
    #expect(report.status.node == "alpha" && report.peers.map(\.node) == ["beta", "gamma"])
    #expect(report.transitions == [TransitionStats(group: "web", to: .master, reason: "master dead", count: 20)])
    #expect(report.hooks == [HookStats(group: "web", hook: "master", runs: 1, failures: 1)])
    #expect(report.residentBytes > 1_000_000 && report.processorSeconds > 0)
    var settings = DriverStage.settings()
    settings.groups = []
    stage.journal.configure(settings)
    stage.loop.run()
    #expect(stage.journal.tally.transitions.isEmpty && stage.journal.tally.hooks.isEmpty)
  }

  @Test func `events are those of the journal, and changes go to the node`() {
    stage.connect()
    for node in ["beta", "gamma"] { stage.journal.note(.peerAlive(node: node)) }
    stage.loop.run()
    guard case .events(let records)? = stage.answer(.events(since: 1, limit: 10, follow: false)) else {
      Issue.record("no events")
      return
    }
    #expect(records.map(\.kind) == ["peer"] && records.first?.fields == ["node": "gamma", "became": "alive"])
    #expect(stage.answer(.handover(group: "web", to: "beta")) == .failure(Failure(.refused, "web to beta")))
    #expect(stage.answer(.maintenance(on: true, forSeconds: 60)) == .failure(Failure(.refused, "true for 60 s")))
  }
}
