// Two real hosts and a witness, and cuts that would leave a pair with two masters.

import Drill
import Testing

extension BatonTests {
  @Suite("Quorum")
  struct QuorumTests {
    @Test(
      "However the network splits, one host answers, and never two",
      arguments: [.masterAlone, .standbyAlone, .betweenBoth, .witnessReturns, .twoDie, .handover, .failedProbe]
        as [QuorumMeasurement.Event]
    )
    func partitions(event: QuorumMeasurement.Event) throws { try live(through: event) }

    @Test(
      "The same with etcd in place of the witness",
      arguments: [.powerOff, .masterAlone, .betweenBoth, .witnessReturns, .etcdAway, .leaderDies, .handover]
        as [QuorumMeasurement.Event]
    )
    func etcd(event: QuorumMeasurement.Event) throws {
      try live(
        through: event,
        etcd: EtcdPlan(members: event == .leaderDies ? 3 : 1, speaksTLS: event == .powerOff)
      )
    }

    @Test("Hundreds of groups get their votes at the start, in a handover and after a power-off")
    func manyGroups() throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      var measurement = ScaleMeasurement(agent: try Baton(directory: BatonTests.programs))
      (measurement.loads, measurement.hasWitness) = ([.init(groups: 200)], true)
      (measurement.interval, measurement.duration) = (.seconds(1), .seconds(2))
      // It is a miss where the addresses do not come.
      for finding in try measurement.run(workspace: workspace, narrate: { _ in }) {
        #expect(finding.passed != false, "\(finding.subject): \(finding.measured)")
      }
    }

    private func live(through event: QuorumMeasurement.Event, etcd: EtcdPlan? = nil) throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      var measurement = QuorumMeasurement(agent: try Baton(directory: BatonTests.programs))
      (measurement.events, measurement.runs, measurement.etcd) = ([event], 1, etcd)
      // A debug build on a busy machine is slower than the budget, and still nobody is missed or doubled.
      (measurement.interval, measurement.duration) = (.milliseconds(300), .seconds(5))
      measurement.fallbackService = [BatonTests.programs + "/failover-drill", "serve"]
      let finding = try #require(try measurement.run(workspace: workspace) { _ in }.first)
      #expect(
        finding.measured.contains("two hosts 0 s") && !finding.measured.contains("in vain"),
        "\(finding.measured)"
      )
    }
  }
}
