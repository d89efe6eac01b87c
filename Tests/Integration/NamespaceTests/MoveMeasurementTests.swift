// That `measure moves` sees both ends of a move, and judges by the median.

import Testbed
import Testing

@testable import Drill

@Suite("The measurement of planned moves")
struct MoveMeasurementTests {
  @Test("The median of 100 values lies between the 40th and the 61st, and decides the verdict")
  func statistics() {
    let times = (1...100).reversed().map { Duration.milliseconds($0) }
    #expect(MoveMeasurement.finding("", times).figures == ["median": 50.5, "low": 40, "high": 61])
    #expect(MoveMeasurement.finding("", times, budget: .milliseconds(50)).passed == false)
    #expect(MoveMeasurement.finding("", times, budget: .milliseconds(51)).passed == true)
  }

  @Test("Both builds announce after the release", .enabled(if: Privilege.isSufficient, "needs root"))
  func lab() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let programs = BatonTests.programs
    let findings = try MoveMeasurement(
      directory: programs,
      baseline: programs,
      interval: BatonTests.interval,
      handovers: 3
    )
    .run(workspace: workspace) { _ in }
    #expect(findings.count { $0.passed != nil } == 2)
    #expect(findings.count { $0.passed == nil && $0.figures["low", default: 0] > 0 } == 4)
  }
}
