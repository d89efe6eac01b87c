// Two real hosts and a witness, and cuts that would leave a pair with two masters.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("Quorum")
  struct QuorumTests {
    @Test("However the network splits, one host answers, and never two", arguments: ["master-alone", "between-both"])
    func partitions(event: String) throws { try live(through: event) }

    @Test(
      "The same through deaths and planned moves",
      arguments: ["standby-alone", "witness-returns", "two-die", "handover", "failed-probe"]
    )
    func furtherEvents(event: String) throws { try live(through: event) }

    @Test("A standby takes over with the vote of etcd, over TLS")
    func etcd() throws { try live(through: "power-off", etcd: EtcdPlan(members: 1, speaksTLS: true)) }

    @Test(
      "With etcd in place of the witness, one host answers too",
      arguments: ["master-alone", "between-both", "handover"]
    )
    func etcdEvents(event: String) throws {
      try live(through: event, etcd: EtcdPlan(members: 1, speaksTLS: false))
    }

    @Test("The same when etcd itself fails", arguments: ["witness-returns", "etcd-away", "leader-dies"])
    func etcdFaults(event: String) throws {
      var etcd = EtcdPlan(members: event == "leader-dies" ? 3 : 1, speaksTLS: false)
      // etcd takes one to two seconds for each attempt to elect a leader, which the default lease does not always outlast.
      if event == "leader-dies" { etcd.lease = .seconds(8) }
      try live(through: event, etcd: etcd)
    }

    @Test("Hundreds of groups get their votes at the start, in a handover and after a power-off")
    func manyGroups() throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      var measurement = ScaleMeasurement(agent: try Baton(directory: BatonTests.programs))
      (measurement.loads, measurement.hasWitness) = ([.init(groups: 200)], true)
      (measurement.interval, measurement.duration) = (.seconds(1), .seconds(2))
      let findings = try measurement.run(workspace: workspace) { _ in }
      let table = Finding.text(findings, of: "scale")
      // At rest, there and back, through a flush of the firewall, and through a reload.
      #expect(findings.compactMap { $0.figures["lostLeases"] } == [0, 0, 0, 0], "\(table)")
      // There is a time only where all addresses came: the start, the handover, the power-off, and the kernel alone.
      #expect(findings.count { $0.figures["milliseconds"] != nil } == 4, "\(table)")
      #expect(findings.allSatisfy { $0.passed ?? $0.budget.isEmpty }, "\(table)")
    }

    private func live(through event: String, etcd: EtcdPlan? = nil) throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      var measurement = QuorumMeasurement(agent: try Baton(directory: BatonTests.programs))
      (measurement.events, measurement.runs, measurement.etcd) = ([event], 1, etcd)
      (measurement.interval, measurement.slack) = (BatonTests.interval, BatonTests.slack)
      measurement.duration = .seconds(5)
      let finding = try #require(try measurement.run(workspace: workspace) { _ in }.first)
      let remarks: Comment = "\(finding.measured); allowed: \(finding.budget)"
      #expect(finding.figures["twoHostsMilliseconds"] == 0, remarks)
      #expect(finding.figures["stateChanges"] == 0, remarks)
      #expect(finding.figures["problems"] == 0, remarks)
      #expect(finding.passed == true, remarks)
    }
  }
}
