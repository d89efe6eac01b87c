// The tools follow the daemon's ranks and its verdict on a stop.

import Control
import Testing

@testable import baton

@Suite struct SuccessionTests {
  /// Alpha is master; beta has the effective priority 60, and gamma 50.
  private func status(_ change: (inout GroupReport) -> Void = { _ in }) -> StatusReport {
    var status = Samples.status
    var web = Samples.web
    web.virtualAddresses[1].present = true
    web.nodes[0].lacking = 0
    (web.nodes[2].state, web.nodes[2].eligible, web.nodes[2].effectivePriority) = (.backup, true, 50)
    change(&web)
    status.groups = [web]
    return status
  }

  private func obstacle(_ change: (inout GroupReport) -> Void) -> StopObstacle? {
    status(change).withStopVerdict.groups[0].stopObstacle
  }

  @Test func `published ranks decide, and without them VIPs and priorities`() {
    #expect(status().groups[0].standbyNames == ["beta", "gamma"])
    #expect(status { $0.nodes[1].lacking = 1 }.groups[0].standbyNames == ["gamma", "beta"])
    #expect(status { ($0.nodes[1].rank, $0.nodes[2].rank) = (3, 2) }.groups[0].standbyNames == ["gamma", "beta"])
  }

  @Test func `a successor with fewer VIPs than the master is a finding, and forbids a stop`() {
    var status = status { ($0.nodes[1].lacking, $0.nodes[2].lacking) = (1, 1) }
    #expect(status.findings.first?.severity == .exposed && status.withStopVerdict.safeToStop == false)
    status.groups[0].nodes[0].lacking = 1
    #expect(status.findings.first?.severity == .warning && status.withStopVerdict.safeToStop == true)
  }

  @Test func `the detection time of heartbeats is not promised for VRRP`() {
    var status = status()
    for index in status.nodes.indices { status.nodes[index].detectionMilliseconds = 180 }
    #expect(status.takeoverTime(of: status.groups[0]) == .milliseconds(180))
    status.groups[0].safety = "vrrp"
    #expect(status.takeoverTime(of: status.groups[0]) == nil)
  }

  @Test(arguments: ["alpha", "beta"]) func `a deaf master or successor fails diagnose`(master: String) {
    var status = status { $0.master = master }
    status.nodes[1].hearsUs = false
    #expect(status.findings.first { $0.text.contains("does not receive") }?.severity == .exposed)
  }

  @Test func `each obstacle has its word`() {
    let votes = VoteReport(
      majority: 2,
      inForce: true,
      promisedTo: nil,
      others: [.init(node: "beta", answer: .withheld)]
    )
    #expect(obstacle { $0.nodes.removeLast(2) } == .noStandby)
    #expect(obstacle { ($0.safety, $0.nodes) = ("vrrp", [$0.nodes[0]]) } == .unknownStandby)
    #expect(obstacle { ($0.state, $0.master, $0.votes) = (.witness, "beta", votes) } == .noMajority)
    #expect(obstacle { ($0.state, $0.master, $0.votes) = (.witness, nil, votes) } == nil)
  }

  @Test func `a VIP that the successor lacks forbids a stop while it stays`() {
    #expect(obstacle { $0.nodes[1].missingAddresses = "10.0.0.5" } == nil, "gamma has all VIPs")
    let status = status { ($0.nodes[1].missingAddresses, $0.nodes[2].missingAddresses) = ("10.0.0.5", "10.0.0.6") }
    #expect(status.withStopVerdict.groups[0].stopObstacle == .missingAddresses)
    #expect(status.addingStopVerdict { $1.node == "beta" }.safeToStop == false)
    #expect(status.addingStopVerdict { $1.node == "gamma" }.safeToStop == true)
  }

  @Test func `only the voters that the successor reaches count`() {
    func status(voters: [String], betaLacks: [String]?) -> StatusReport {
      var others = voters.map { VoteReport.Voter(node: $0, answer: .granted) }
      others[0].unreached = betaLacks
      let votes = VoteReport(majority: (voters.count + 1) / 2 + 1, inForce: true, promisedTo: nil, others: others)
      return self.status { $0.votes = votes }.withStopVerdict
    }
    let (three, five) = (["beta", "gamma"], ["beta", "gamma", "delta", "epsilon"])
    #expect(status(voters: three, betaLacks: nil).safeToStop == true)
    let exposed = status(voters: three, betaLacks: ["gamma"])
    #expect(exposed.groups[0].stopObstacle == .noMajority && exposed.findings.first?.severity == .exposed)
    #expect(exposed.findings.contains { $0.text.hasPrefix("beta has no contact with gamma") })
    #expect(status(voters: five, betaLacks: ["gamma"]).safeToStop == true)
    #expect(status(voters: five, betaLacks: ["gamma", "delta"]).safeToStop == false)
  }

  @Test(arguments: [false, true]) func `so does etcd`(isLacking: Bool) {
    var beta = VoteReport.Voter(node: "beta", answer: .granted)
    beta.lacksArbiter = isLacking
    let votes = VoteReport(
      majority: 2,
      inForce: true,
      promisedTo: nil,
      others: [beta],
      arbiter: .init(answer: .notAsked)
    )
    #expect(obstacle { $0.votes = votes } == (isLacking ? .noMajority : nil))
  }

  @Test func `status and diagnose show every finding once`() {
    var status = Samples.status
    status.lease.timesLate = 1
    status.groups.removeLast()
    status.groups[0].nodes[1].eligible = false
    #expect(Set(status.findings.map(\.severity)) == [.notice, .warning, .exposed, .bad])
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    let lines = statusText(status, verbose: true, on: Canvas()).split(separator: "\n")
    for finding in status.findings {
      #expect(lines.count { $0 == finding.line } == 1)
      #expect(diagnosis.items.count { $0.text == finding.line } == 1)
    }
  }

  @Test func `faults of the host are red, and only warnings for diagnose`() {
    var status = status { $0.state = .fault }
    status.lease.gate = .unavailable
    status.lease.guardian = nil
    status.unappliedFile = UnappliedFile(path: "baton.yaml", cause: .invalid, reason: "typo")
    status.nodes[1].paths[0].problem = "EPERM"
    let canvas = Canvas(isColoured: true)
    for text in [statusText(status, on: canvas), groupText(status.groups[0], in: status, on: canvas)] {
      for words in ["is unavailable", "guardian", "typo", "EPERM", "fault state"] {
        let lines = text.split(separator: "\n").filter { $0.contains(words) }
        #expect(lines.map { $0.prefix(5) } == [canvas.paint("x", .bad).prefix(5)], "\(words)")
        #expect(status.findings.first { $0.text.contains(words) }?.severity == .warning)
      }
    }
  }
}
