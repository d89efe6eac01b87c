// What the drill makes of the connections that it counted.

import Base
import Testing

@testable import Drill

@Suite("The verdict on connections")
struct ConnectionVerdictTests {
  private static let interval: Duration = .milliseconds(100)

  private func run(_ tally: ConnectionTally, takeovers: Int = 1) -> Measurement {
    let answers = AnswerLog(questions: [], period: .milliseconds(5))
    var run = Measurement(client: ClientLog([]), answers: answers, partition: nil)
    run.connections = tally
    run.takeovers = takeovers
    return run
  }

  @Test("A connection that hangs is a miss, unless the agent promises no resets")
  func hung() {
    var budget: Budget = Scenario.powerOff.budget(interval: Self.interval)
    let hanging: Measurement = run(ConnectionTally(resets: [.milliseconds(5)], hung: 1))
    #expect(budget.verdict(on: [run(ConnectionTally(resets: [.milliseconds(5)]))]) == .pass)
    #expect(budget.verdict(on: [hanging]) == .missed(["1 of 2 connections hung"]))
    budget.allowsHanging = true
    #expect(budget.verdict(on: [hanging]) == .pass)
  }

  @Test("A reset is a miss where the address stayed")
  func needlessReset() {
    let budget: Budget = Scenario.quiet.budget(interval: Self.interval)
    #expect(budget.verdict(on: [run(ConnectionTally(finished: 2), takeovers: 0)]) == .pass)
    let verdict: Verdict = budget.verdict(on: [run(ConnectionTally(finished: 1, resets: [.zero]), takeovers: 0)])
    #expect(verdict == .missed(["1 of 2 connections were reset, though the address stayed"]))
  }

  @Test("A row adds up the connections of its runs")
  func row() throws {
    var result = DrillSuite.Result(
      scenario: .stop,
      agent: "other",
      budget: Budget(),
      isJudged: false
    )
    result.runs = [
      run(ConnectionTally(finished: 3, resets: [.milliseconds(40)], hung: 4)),
      run(ConnectionTally(resets: [.milliseconds(70)], hung: 5)),
    ]
    let line: Substring = try #require(
      Report.text([result], interval: Self.interval).split(separator: "\n").first { $0.hasPrefix("stop") }
    )
    #expect(line.split(separator: " ").suffix(2) == ["2", "9"])
  }

  @Test("Many clients miss their budget by one that hangs, one that is late, or a lost lease")
  func crowd() {
    func passes(_ tally: ConnectionTally, lostLeases: Int = 0) -> Bool? {
      let outcome: ConnectionMeasurement.Outcome = .init(tally: tally, outage: .zero, lostLeases: lostLeases)
      return ConnectionMeasurement.finding(.handover, outcome, within: .milliseconds(250)).passed
    }
    #expect(passes(ConnectionTally(resets: [.milliseconds(250)])) == true)
    #expect(passes(ConnectionTally(resets: [.zero, .milliseconds(251)])) == false)
    #expect(passes(ConnectionTally(resets: [.zero], hung: 1)) == false)
    #expect(passes(ConnectionTally(resets: [.zero]), lostLeases: 1) == false)
    let smaller = ConnectionTally(resets: [.zero, .seconds(1)])
    #expect(ConnectionMeasurement.linearBound(for: 20, after: smaller) == .seconds(15))
  }
}
