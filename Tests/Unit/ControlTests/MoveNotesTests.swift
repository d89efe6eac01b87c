// What an operator reads of VIPs that a configuration lacks, and of a held failback.

import Testing

@testable import Control
@testable import baton

@Suite struct MoveNotesTests {
  private func status(_ change: (inout GroupReport) -> Void) -> StatusReport {
    var status: StatusReport = Samples.status
    status.groups = [Samples.web]
    change(&status.groups[0])
    return status
  }

  private func texts(_ status: StatusReport) -> [String] {
    [statusText(status, on: Canvas()), groupText(status.groups[0], in: status, on: Canvas())]
  }

  @Test func `a VIP that the master lacks is not listed, and is named as not served`() {
    let status: StatusReport = status { group in
      (group.state, group.master) = (.backup, "beta")
      group.virtualAddresses[1].unserved = true
    }
    for text in texts(status) {
      #expect(!text.contains("2001:db8::100/64") && text.contains("10.0.0.100/24"))
      #expect(text.contains("nobody serves 2001:db8::100, which the configuration of master beta lacks"))
    }
  }

  @Test func `a standby says that the master cannot serve all VIPs`() {
    let status: StatusReport = status { ($0.state, $0.master, $0.nodes[1].lacking) = (.backup, "beta", 1) }
    for text in texts(status) { #expect(text.contains("nobody serves 1 VIP that master beta cannot use")) }
  }

  @Test func `a standby that lacks a VIP fails diagnose, and maintenance does not wait for it`() {
    var status: StatusReport = status { $0.nodes[1].missingAddresses = "10.0.0.100" }
    status.maintenance.on = true
    for text in texts(status) + [status.forecast(for: status.groups[0])] { #expect(text.contains("lacks 10.0.0.100")) }
    #expect(
      status.groups[0].findings(on: "alpha").contains {
        $0.severity == .exposed && $0.text.contains("beta lacks 10.0.0.100")
      }
    )
    guard case .stuck(let cause, _) = DrainWait(node: "alpha", group: nil).progress(in: status) else {
      Issue.record("it would wait for ever")
      return
    }
    #expect(cause.contains("beta lacks 10.0.0.100"))
  }

  @Test func `a held failback is named with its way out, and is no warning`() {
    let status: StatusReport = status { $0.nodes[1].failbackHeld = true }
    for text in texts(status) {
      #expect(text.contains("failback to beta is held after a manual handover; `baton handover web --to beta`"))
    }
    #expect(status.groups[0].findings(on: "alpha") == Samples.web.findings(on: "alpha"))
  }

  @Test func `a manual handover names only the node that ends it, held or not`() {
    let status: StatusReport = status {
      ($0.manualHandover, $0.nodes[1].failbackHeld) = (.init(failbackTo: "gamma"), true)
      ($0.nodes[2].state, $0.nodes[2].eligible) = (.backup, true)
    }
    for text in texts(status) {
      #expect(text.contains("`baton handover web --to gamma`") && !text.contains("--to beta"))
    }
  }

  @Test(arguments: ["not heard", "maintenance"])
  func `no handover is advised to a node that could not take the group`(reason: String) {
    var group = Samples.web
    group.manualHandover = .init(failbackTo: "beta")
    group.rideThrough = RideThroughReport(limit: .seconds(3), provisionalFor: nil, barred: "beta")
    (group.nodes[1].failbackDampedSeconds, group.nodes[1].effectivePriority) = (17, 200)
    #expect(group.moveNotes.count { $0.contains("`baton handover web --to beta`") } == 3)
    group.nodes[1].state = reason == "maintenance" ? .backup : nil
    group.nodes[1].eligible = false
    group.nodes[1].noStandbyReason = reason
    #expect(group.moveNotes.count { $0.hasSuffix("; beta cannot take over now: \(reason)") } == 3)
  }

  @Test(arguments: [true, false])
  func `a provisional takeover says whether its hooks wait`(waits: Bool) {
    var group = Samples.web
    group.rideThrough = RideThroughReport(limit: .seconds(3), provisionalFor: "beta", barred: nil, hooksWait: waits)
    #expect(group.moveNotes.contains("the hooks wait until the takeover is final") == waits)
  }

  @Test func `a barred or damped node of lower rank has no failback to wait for`() {
    var group = Samples.web
    group.rideThrough = RideThroughReport(limit: .seconds(3), provisionalFor: nil, barred: "beta")
    group.nodes[1].failbackDampedSeconds = 17
    #expect(group.moveNotes == [])
  }

  @Test func `the forecast counts an unhealthy node that would keep the group`() {
    for (standsBy, forecast) in [
      (true, "another node takes over, although a probe fails there"), (false, "the VIPs go down"),
    ] {
      let report = status {
        ($0.nodes[1].state, $0.nodes[1].eligible, $0.nodes[1].standsByUnhealthy) = (.fault, false, standsBy)
      }
      #expect(report.groups[0].failoverProblem?.contains(forecast) == true)
      #expect(report.withStopVerdict.safeToStop == standsBy)
      #expect(report.groups[0].standbyNames == (standsBy ? ["beta (probe fails)"] : []))
    }
  }

  @Test func `a damped failback is named with its time and its way out`() {
    for text in texts(status { ($0.nodes[1].failbackDampedSeconds, $0.nodes[1].effectivePriority) = (17, 200) }) {
      #expect(text.contains("failback to beta waits 17 s more, since it has lost web repeatedly"))
    }
  }
}
