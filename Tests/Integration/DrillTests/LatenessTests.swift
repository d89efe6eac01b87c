// What may be held against an agent on a busy machine, and what may not.

import Base
import Testing

@testable import Drill

private func span(_ from: Double, _ to: Double) -> Range<Instant> {
  Instant(nanoseconds: Int64((from * 1_000_000).rounded()))..<Instant(nanoseconds: Int64((to * 1_000_000).rounded()))
}

@Suite("When the machine was late")
struct LatenessTests {
  @Test("Time in which two threads were late counts once")
  func overlap() {
    let lateness = Lateness([span(30, 40), span(10, 20), span(15, 25), span(20, 22)])
    #expect(lateness.spans == [span(10, 25), span(30, 40)])
    #expect(lateness.longest == .milliseconds(15))
  }

  @Test(
    "Of a stretch of time only what lies in it counts",
    arguments: [(0, 100, 25), (12, 35, 18), (26, 29, 0), (40, 50, 0), (11, 12, 1)]
  )
  func window(from: Double, to: Double, milliseconds: Int) {
    let lateness = Lateness([span(10, 25), span(30, 40)])
    #expect(lateness.total(in: span(from, to)) == .milliseconds(milliseconds))
  }

  @Test("The client is late when an attempt starts after it was due, by more than its timer is inexact")
  func client() {
    let starts = [0, 1, 2.2, 3.1, 9.1, 10.1]
    let log = ClientLog(
      starts.map { Attempt(start: span($0, $0).lowerBound, latency: .microseconds(200), host: 0) }
    )
    #expect(log.lateness(period: .milliseconds(1)).spans == [span(4.1, 9.1)])
  }
}

@Suite("What is judged")
struct JudgementTests {
  /// An outage of some milliseconds against 3 ms, while the machine was late from 2 ms on for so long.
  private func judgement(outage: Double, late: Double) -> Reading.Judgement {
    let lateness = Lateness(late > 0 ? [span(2, 2 + late)] : [])
    return Reading(longestOf: [span(0, outage)], lateness: lateness).judgement(allowed: .milliseconds(3))
  }

  @Test("What kept to its budget has passed, however late the machine was")
  func passed() {
    #expect(judgement(outage: 2, late: 0) == .passed)
    #expect(judgement(outage: 3, late: 1) == .passed)
    #expect(judgement(outage: 3.04, late: 0) == .passed)
  }

  @Test("What the machine's lateness does not explain is missed")
  func missed() {
    #expect(judgement(outage: 4, late: 0) == .missed)
    #expect(judgement(outage: 40, late: 33) == .missed)
    // Late, but not during the outage.
    let after = Reading(longestOf: [span(0, 4)], lateness: Lateness([span(4, 50)]))
    #expect(after.judgement(allowed: .milliseconds(3)) == .missed)
  }

  @Test("What it may explain tells nothing")
  func noisy() {
    #expect(judgement(outage: 4, late: 1) == .noisy)
    #expect(judgement(outage: 35, late: 33) == .noisy)
  }

  @Test("A short outage on a machine in time is not hidden by a longer one on a late one")
  func twoOutages() {
    let reading = Reading(longestOf: [span(0, 30), span(50, 55)], lateness: Lateness([span(1, 29)]))
    #expect(reading == Reading(measured: .milliseconds(30), certain: .milliseconds(5)))
    #expect(reading.judgement(allowed: .milliseconds(3)) == .missed)
    #expect(reading.judgement(allowed: .milliseconds(10)) == .noisy)
  }

  @Test(
    "A figure never looks like the limit that it missed",
    arguments: [
      (Duration.microseconds(3_310), Duration.milliseconds(3), "3.3 ms"),
      (.microseconds(2_100_300), .milliseconds(2_100), "2100.3 ms"),
      (.milliseconds(2_101), .milliseconds(2_100), "2101 ms"),
      (.microseconds(3_040), .milliseconds(3), "3040 µs"),
      (.milliseconds(3), .milliseconds(3), "3 ms"),
    ]
  )
  func digits(measured: Duration, allowed: Duration, text: String) {
    #expect(measured.readable(besides: allowed) == text)
  }
}

@Suite("What a drill amounts to")
struct ConclusionTests {
  private func run(
    outage: Duration = .zero,
    certain: Duration? = nil,
    twoHosts: Duration = .zero,
    takeovers: Int = 0,
    standstill: Duration = .zero
  ) -> Measurement {
    var run = Measurement(client: ClientLog([]), answers: AnswerLog(questions: [], period: .zero), partition: nil)
    run.outage = outage
    run.certainOutage = certain ?? outage
    run.twoHostsInError = twoHosts
    run.takeovers = takeovers
    run.standstill = standstill
    return run
  }

  private func result(_ run: Measurement?, _ scenario: Scenario = .stop, isJudged: Bool = true) -> DrillSuite.Result {
    let budget = scenario.budget(interval: .milliseconds(100))
    var result = DrillSuite.Result(scenario: scenario, agent: "baton", budget: budget, isJudged: isJudged)
    if let run { result.runs = Array(repeating: run, count: 5) }
    return result
  }

  private func status(_ results: DrillSuite.Result...) -> Int32 {
    Conclusion(results, interval: .milliseconds(100)).status
  }

  private var good: Measurement { run(outage: .milliseconds(2)) }
  private var bad: Measurement { run(outage: .milliseconds(9)) }
  private var noisy: Measurement { run(outage: .milliseconds(9), certain: .milliseconds(2)) }

  @Test("The exit status is 0 only if every row was judged and passed, 1 for a miss, else 2")
  func statuses() {
    #expect(status(result(good), result(good)) == 0)
    #expect(status(result(good), result(noisy)) == 2)
    #expect(status(result(noisy), result(bad), result(good)) == 1)
    #expect(status(result(good), result(nil)) == 2)
    #expect(status(result(good), result(bad, isJudged: false)) == 0)
  }

  @Test("Two hosts that answer are a miss on any machine")
  func twoHosts() {
    let both = run(outage: .seconds(9), twoHosts: .milliseconds(5), standstill: .seconds(9))
    #expect(status(result(both)) == 1)
  }

  @Test("A change of master is excused only by a standstill that can end a lease")
  func standstill() {
    func verdict(_ standstill: Duration) -> Int32 {
      status(result(run(takeovers: 1, standstill: standstill), .quiet))
    }
    #expect(verdict(.milliseconds(49)) == 1)
    #expect(verdict(.milliseconds(50)) == 2)
  }

  @Test("A single run may pass but not miss a median")
  func fewRuns() {
    var single = result(nil)
    single.runs = [good]
    #expect(single.verdict == .pass)
    single.runs = [bad]
    #expect(status(single) == 2 && single.noisiest == nil)
  }

  @Test("The run that the machine disturbed most is known, if it disturbed any")
  func disturbed() {
    var mixed = result(nil)
    mixed.runs = [good, noisy, run(outage: .milliseconds(9), certain: .milliseconds(1))]
    #expect(mixed.noisiest == 2)
    #expect(result(good).noisiest == nil && result(nil).noisiest == nil)
  }
}
