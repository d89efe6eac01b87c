// Plain `make drill` fails for Baton's faults, and not for those of a busy machine.

import Base
import Testing

@testable import Drill

@Suite struct LenientJudgeTests {
  private let interval = Duration.milliseconds(100)

  /// Times are in milliseconds. `late` is the part of the outage in which the machine stalled.
  private func run(outage: Int = 0, late: Int = 0, stall: Int = 0, takeovers: Int = 1) -> Measurement {
    var run = Measurement(client: ClientLog([]), answers: AnswerLog(questions: [], period: .zero), partition: nil)
    run.outage = .milliseconds(outage)
    run.certainOutage = .milliseconds(outage - late)
    run.longestStall = .milliseconds(stall)
    run.takeovers = takeovers
    return run
  }

  /// The row after these attempts, of which the last recurs.
  private func row(_ scenario: Scenario, attempts: [ScenarioRun.Watched]) -> DrillSuite.Result {
    let budget = scenario.budget(interval: interval)
    var result = DrillSuite.Result(scenario: scenario, agent: "baton", budget: budget, isJudged: true)
    result.lenientJudge = LenientJudge(scenario, budget: budget, interval: interval)
    var rest = attempts
    result.add { rest.count > 1 ? rest.removeFirst() : rest[0] }
    return result
  }

  private func row(_ scenario: Scenario, _ runs: Measurement...) -> DrillSuite.Result {
    row(scenario, attempts: runs.map { (.success($0), $0.longestStall) })
  }

  private func status(_ row: DrillSuite.Result) -> Int32 { Conclusion([row], interval: interval).status }

  @Test func `a fine miss is a remark, which the exact budget does not pass`() {
    var result = row(.stop, run(outage: 5))
    #expect(status(result) == 0)
    #expect(Report.text([result], interval: interval).contains("remark on stop: outage 5 ms, budget 4 ms"))
    result.lenientJudge = nil
    #expect(status(result) == 2)
    #expect(row(.stop, run(outage: 4)).remarks.isEmpty)
  }

  @Test func `an outage fails from 100 ms over its budget`() {
    #expect(status(row(.stop, run(outage: 103))) == 0)
    #expect(status(row(.stop, run(outage: 104), run())) == 1)
    #expect(status(row(.powerOff, run(outage: 309))) == 0)
    #expect(status(row(.powerOff, run(outage: 311))) == 1)
  }

  @Test func `a stall excuses only itself and the longer timeout`() {
    #expect(status(row(.stop, run(outage: 130, late: 30, stall: 30))) == 0)
    #expect(status(row(.powerOff, run(outage: 311, stall: 49))) == 1)
    #expect(status(row(.powerOff, run(outage: 609, stall: 100))) == 0)
    #expect(status(row(.powerOff, run(outage: 611, stall: 100), run())) == 1)
    #expect(status(row(.powerOff, run(outage: 3_311, stall: 9_000), run())) == 1)
  }

  @Test func `no stall excuses two masters or a hung client`() {
    var split = run(stall: 900, takeovers: 3)
    split.twoHostsInError = .milliseconds(5)
    #expect(row(.stop, split, run()).verdict == .missed(["two hosts answered for 5 ms, allowed 0 s"]))
    var hung = run(stall: 900, takeovers: 3)
    hung.connections.hung = 1
    #expect(row(.stop, hung, run()).verdict == .missed(["1 of 1 connections hung"]))
  }

  @Test func `a needless takeover fails unless the machine stalled`() {
    #expect(status(row(.quiet, run(stall: 49))) == 1)
    #expect(status(row(.handover, run(takeovers: 2))) == 1)
    #expect(status(row(.quiet, run(stall: 50), run())) == 1)
    let stalled = row(.quiet, run(stall: 50))
    #expect(status(stalled) == 0)
    #expect(stalled.remarks.last == "1 changes of master, allowed 0; the machine stalled for 50 ms")
  }

  @Test func `a missing takeover is tried again after a stall, but never excused`() {
    var stuck = run(takeovers: 0)
    stuck.problems = ["waited in vain"]
    #expect(status(row(.handover, stuck, run())) == 1)
    stuck.longestStall = .milliseconds(80)
    #expect(status(row(.handover, stuck, run())) == 0)
    #expect(row(.handover, stuck, run()).remarks == ["repeated after a stall of 80 ms: waited in vain"])
    #expect(status(row(.handover, stuck)) == 1)
    #expect(row(.handover, stuck).repetitions.count == 5)
  }

  @Test func `so is a failed set-up`() {
    var failed: ScenarioRun.Watched = (.failure(.init("start", "baton", "it ended")), .zero)
    let good: ScenarioRun.Watched = (.success(run()), .zero)
    #expect(status(row(.stop, attempts: [failed, good])) == 1)
    failed.stall = .seconds(1)
    #expect(status(row(.stop, attempts: [failed, good])) == 0)
    #expect(status(row(.stop, attempts: [failed])) == 1)
  }

  @Test func `the report fits 100 columns and ends with one sentence`() {
    var wide = run(takeovers: 0)
    wide.outage = .microseconds(888_800)
    wide.twoHosts = wide.outage
    wide.twoHostsToTheEnd = true
    var rows = Scenario.allCases.map { row($0, wide) }
    rows[0].runs.append(wide)
    let lines = Report.text(rows, interval: interval).split(separator: "\n")
    #expect(lines.filter { $0.count > 100 } == [])
    #expect(lines.last == "Baton passed all \(rows.count) scenarios.")
  }
}
