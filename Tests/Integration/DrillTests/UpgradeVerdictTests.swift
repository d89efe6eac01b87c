// When an upgrade costs clients more than a restart of the older release.

import Base
import Testing

@testable import Drill

@Suite("The verdict on an upgrade")
struct UpgradeVerdictTests {
  private func run(_ outage: Int, baseline: Int?, late: Int = 0, twoHosts: Int = 0) -> UpgradeResult {
    var step = Measurement(client: ClientLog([]), answers: AnswerLog(questions: [], period: .zero), partition: nil)
    step.outage = .milliseconds(outage)
    step.certainOutage = .milliseconds(outage - late)
    step.twoHostsInError = .milliseconds(twoHosts)
    return UpgradeResult(
      manner: baseline == nil ? .agentKilled : .masterFirst,
      size: 2,
      from: "1",
      to: "2",
      steps: [step],
      versions: [],
      baseline: baseline.map { .milliseconds($0) }
    )
  }

  private func status(_ runs: UpgradeResult...) throws -> Int32 {
    UpgradeResult.status(of: [try #require(UpgradeResult.deciding(among: runs))], failures: 0)
  }

  @Test("The same outage passes on a slow machine and fails on a fast one")
  func baseline() throws {
    #expect(try status(run(8, baseline: 6)) == 0)
    #expect(try status(run(8, baseline: 5)) == 1)
    #expect(try status(run(8, baseline: 5, late: 4)) == 2)
  }

  @Test("A slow baseline excuses no takeover and no second master")
  func failures() throws {
    #expect(try status(run(180, baseline: 180)) == 1)
    #expect(try status(run(2, baseline: 9, twoHosts: 5)) == 1)
  }

  @Test("A killed process has the budget of its scenario")
  func killed() throws {
    #expect(try status(run(10, baseline: nil)) == 0)
    #expect(try status(run(11, baseline: nil)) == 1)
  }

  @Test("Of several runs the median of the differences decides, unless one has failed")
  func median() throws {
    let (good, slow) = (run(9, baseline: 9), run(6, baseline: 2))
    #expect(slow.isOnlySlow && !good.isOnlySlow)
    #expect(try status(slow, good, run(3, baseline: 2)) == 0)
    #expect(try status(slow, good, run(15, baseline: 2)) == 1)
    #expect(try status(good, good, run(180, baseline: 2)) == 1)
    #expect(try status(good, good, run(2, baseline: 2, twoHosts: 5)) == 1)
  }

  @Test("Each way of restarting has a baseline", arguments: Upgrade.Manner.allCases)
  func manners(manner: Upgrade.Manner) {
    #expect((manner.baseline == nil) == [.guardianKilled, .agentKilled].contains(manner))
    // The older release would refuse the new key.
    #expect(manner.baseline != .newKey)
  }
}
