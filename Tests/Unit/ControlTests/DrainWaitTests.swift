// What an operator sees of a drain, and when `--wait` returns.

import Control
import Testing

@testable import baton

@Suite struct DrainWaitTests {
  private let handover = DrainWait(node: "alpha", group: "web")
  private let maintenance = DrainWait(node: "alpha", group: nil)

  /// As alpha sees it, in maintenance.
  private func status(master: String, connections: Int? = nil) -> StatusReport {
    var group: GroupReport = Samples.web
    group.master = master
    group.state = master == "alpha" ? .master : .backup
    group.nodes[0].state = group.state
    group.nodes[1].state = master == "beta" ? .master : .backup
    group.nodes[0].draining = connections.map { DrainingReport(connections: $0, remainingMilliseconds: 28_400) }
    var status: StatusReport = Samples.status
    status.groups = [group]
    status.maintenance.on = true
    return status
  }

  private func isStuck(_ wait: DrainWait, _ status: StatusReport) -> Bool {
    if case .stuck = wait.progress(in: status) { true } else { false }
  }

  @Test func `no reboot is promised beside an unsupported release`() {
    var status = status(master: "beta")
    status.nodes[1].version = "0.3.0"
    let problem = "beta runs Baton 0.3.0, but the oldest supported release is 0.5.0"
    #expect(maintenance.progress(in: status) == .unserved(problem))
    #expect(handover.conclusion(in: status) == "alpha serves no clients; \(problem)")
  }

  @Test func `both wait for the last connection`() {
    for wait in [handover, maintenance] {
      #expect(
        wait.progress(in: status(master: "beta", connections: 3))
          == .pending(["alpha is draining 3 connections of web, for at most 29 s more"])
      )
      #expect(wait.progress(in: status(master: "beta")) == .done)
      #expect(wait.conclusion(in: status(master: "beta")) == "alpha serves no clients, and can be rebooted")
    }
  }

  @Test func `a port that neither node forwards does not hold up a reboot`() {
    var status = status(master: "beta")
    for index in 0...1 { status.groups[0].nodes[index].unforwardedVIP = "192.0.2.10" }
    #expect(maintenance.progress(in: status) == .done)
  }

  @Test func `both wait for the cloud`() {
    var status = status(master: "beta")
    status.groups[0].nodes[1].awaitsCloud = true
    for wait in [handover, maintenance] {
      #expect(wait.progress(in: status) == .pending(["waiting for the cloud to send web to beta"]))
    }
  }

  @Test(arguments: ["provider", "hook", "program", "BGP", "forward", "no node"])
  func `no reboot is advised while the successor does not serve`(fault: String) {
    var status = status(master: "beta")
    switch fault {
    case "provider": (status.groups[0].nodes[1].providerFails, status.groups[0].nodes[1].awaitsCloud) = (true, true)
    case "hook": status.groups[0].nodes[1].failedHooks = ["master"]
    case "program": status.groups[0].nodes[1].lacksPrograms = true
    case "forward": status.groups[0].nodes[1].unforwardedVIP = "192.0.2.10"
    case "BGP": status.groups[0].nodes[1].unrouted = 1
    default: status.groups[0].master = nil
    }
    let cause = if case .unserved(let cause) = maintenance.progress(in: status) { cause } else { "" }
    #expect(cause.contains(fault) && !handover.conclusion(in: status).contains("rebooted"))
  }

  @Test(arguments: [VoteReport.Answer.silent, .withheld])
  func `no reboot is advised while the master needs this node's vote`(witness: VoteReport.Answer) {
    var status = status(master: "beta")
    let others: [VoteReport.Voter] = [.init(node: "beta", answer: .withheld), .init(node: "gamma", answer: witness)]
    status.groups[0].votes = VoteReport(majority: 2, inForce: true, promisedTo: "beta", others: others)
    #expect((maintenance.progress(in: status) == .done) == (witness != .silent))
    #expect(handover.progress(in: status) == .done)
    #expect(handover.conclusion(in: status).contains("rebooted") == (witness != .silent))
  }

  @Test func `maintenance fails when only the standby's provider does`() {
    var status = status(master: "alpha")
    status.groups[0].nodes[1].providerFails = true
    #expect(isStuck(maintenance, status))
    status.groups[0].nodes[0].providerFails = true
    #expect(!isStuck(maintenance, status))
  }

  @Test func `a drain without connections is waited for, and not mentioned`() {
    let idle: StatusReport = status(master: "beta", connections: 0)
    #expect(handover.progress(in: idle) == .pending([]))
    #expect(!statusText(idle, on: Canvas()).contains("is draining"))
  }

  @Test func `a host that is master of another group cannot be rebooted`() {
    var status: StatusReport = status(master: "beta")
    status.groups.append(Samples.web)
    status.groups[1].name = "mail"
    #expect(handover.progress(in: status) == .done)
    #expect(handover.conclusion(in: status).contains("still serves 1 group"))
    #expect(maintenance.progress(in: status) == .pending(["alpha is handing mail over"]))
  }

  @Test func `waiting fails when the group stays or comes back`() {
    var back: StatusReport = status(master: "alpha")
    #expect(isStuck(handover, back) && !isStuck(maintenance, back))
    back.groups[0].nodes[1].eligible = false
    #expect(isStuck(maintenance, back))
  }

  @Test func `waiting fails when the old master is unreachable, or maintenance has ended`() {
    var status: StatusReport = status(master: "beta")
    #expect(isStuck(DrainWait(node: "gamma", group: "web"), status))
    status.maintenance.on = false
    #expect(isStuck(maintenance, status))
  }

  @Test func `a VIP that drains is not misplaced`() {
    let draining: StatusReport = status(master: "beta", connections: 1)
    #expect(!draining.findings.contains { $0.severity == .bad })
    #expect(status(master: "beta").findings.count { $0.severity == .bad } == 1)
    for text in [statusText(draining, on: Canvas()), groupText(draining.groups[0], in: draining, on: Canvas())] {
      #expect(text.contains("alpha is draining 1 connection, for at most 29 s more"))
    }
  }

  @Test func `drained and reset connections are told apart`() {
    #expect(
      ConnectionsReport(listed: 0, aborted: 1, tickled: 0, drained: 40).note
        == "drained 40 connections, and reset 1 connection"
    )
  }
}
