// What status, diagnose and the metrics make of BGP sessions, anycast and moves that wait.

import Control
import Testing

@testable import baton

@Suite("Routed groups in reports")
struct RoutedTextTests {
  /// A healthy pair in which alpha announces `web`.
  private func routed() -> StatusReport {
    var status: StatusReport = Samples.status
    var web: GroupReport = Samples.web
    web.virtualAddresses = [.init(address: "203.0.113.10", prefixLength: 32, interface: "lo", present: true)]
    web.virtualAddresses[0].announced = true
    web.nodes.removeLast()
    for index in web.nodes.indices { web.nodes[index].unrouted = 0 }
    var session = BGPSessionReport(peer: "192.0.2.1", autonomousSystem: 65000, state: .established)
    (session.announced, session.families) = (1, ["IPv4"])
    session.lastError = .init(kind: "wrongAS", message: "the router has AS 65002")
    (status.nodes, status.groups) = ([status.nodes[0]], [web])
    status.bgp = BGPReport(autonomousSystem: 65001, sessions: [session])
    return status
  }

  private func anycast(beta: GroupReport.State) -> StatusReport {
    var status: StatusReport = routed()
    status.groups[0].mode = .anycast
    status.groups[0].nodes[1].state = beta
    return status
  }

  private func diagnosis(_ status: StatusReport) -> Diagnosis {
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    return diagnosis
  }

  private func metrics(_ status: StatusReport) -> String {
    var stats: StatsReport = Samples.stats
    stats.status = status
    return Metrics.text(stats)
  }

  @Test func `an error that is over is no finding, and is shown on request`() {
    let status: StatusReport = routed()
    #expect(diagnosis(status).items.allSatisfy { $0.grade == .good })
    #expect(!statusText(status, on: Canvas()).contains("65002"))
    #expect(statusText(status, verbose: true, on: Canvas()).contains("last error: the router has AS 65002"))
    #expect(groupText(status.groups[0], in: status, on: Canvas()).contains("present, announced"))
    #expect(metrics(status).contains(#"baton_bgp_prefixes_announced{cluster="shop",router="192.0.2.1"} 1"#))
    #expect(!metrics(status).contains("baton_bgp_session_error"))
  }

  @Test func `a path that is still plain is a notice`() {
    var status: StatusReport = routed()
    let before = status.findings
    status.bgp?.plainPaths = ["web"]
    let new = status.findings.filter { !before.contains($0) }
    #expect(new.map(\.severity) == [.notice] && new.first?.groups == ["web"])
  }

  @Test func `a master without a session is a failure, and its cause is never cut off`() {
    var status: StatusReport = routed()
    status.bgp?.sessions[0].state = .connect
    status.groups[0].nodes[0].unrouted = 1
    let cause: String = "BGP session with 192.0.2.1 (AS 65000) is down: the router has AS 65002"
    #expect(status.findings.map(\.severity) == [.bad, .warning] && status.findings.last?.text == cause)
    #expect(statusText(status, on: Canvas(width: 40)).contains(cause))
    #expect(metrics(status).contains(#"baton_bgp_session_error{cluster="shop",router="192.0.2.1",error="wrongAS"} 1"#))
  }

  @Test(arguments: [0, 1])
  func `a standby that lacks a session is a successor only of a master that does too`(masterLacks: Int) {
    var status = routed()
    for (node, missing) in [masterLacks, 1].enumerated() {
      status.groups[0].nodes[node].establishedSessions = 2 - missing
      status.groups[0].nodes[node].missingSessions = missing
    }
    #expect(status.findings.map(\.severity) == (masterLacks == 0 ? [.exposed, .warning] : [.warning]))
    #expect(status.groups[0].successors.count == masterLacks)
  }

  @Test func `a standby without a session is no successor`() {
    var status: StatusReport = routed()
    status.groups[0].nodes[1].unrouted = 1
    #expect(
      status.findings.map(\.severity) == [.exposed, .warning] && status.findings[1].text == "beta has no BGP session"
    )
    #expect(diagnosis(status).isBad && status.groups[0].successors.isEmpty)
    status.nodes = Samples.nodes
    status.nodes[1].detectionMilliseconds = 180
    #expect(status.takeoverTime(of: status.groups[0]) == nil)
    status.groups[0].nodes[1].unrouted = 0
    #expect(status.takeoverTime(of: status.groups[0]) == .milliseconds(180))
  }

  @Test(arguments: [false, true])
  func `a node without a session covers only for another without one`(isAnycast: Bool) {
    var status = isAnycast ? anycast(beta: .master) : routed()
    #expect(status.withStopVerdict.safeToStop == true)
    status.groups[0].nodes[1].unrouted = 1
    #expect(status.withStopVerdict.safeToStop == false)
    status.groups[0].nodes[0].unrouted = 1
    #expect(status.withStopVerdict.safeToStop == true)
  }

  @Test func `several nodes serve an anycast group without a split brain`() {
    var status: StatusReport = anycast(beta: .master)
    #expect(diagnosis(status).items.allSatisfy { $0.grade == .good })
    #expect(statusText(status, verbose: true, on: Canvas()).contains("anycast: alpha, beta"))
    #expect(!groupText(status.groups[0], in: status, verbose: true, on: Canvas()).contains("master"))
    #expect(!statusText(status, verbose: true, on: Canvas()).contains("master"))
    #expect(!metrics(status).contains("baton_group_master{") && !metrics(status).contains("baton_group_standbys{"))
    #expect(metrics(status).contains(#"baton_anycast_nodes{cluster="shop",group="web"} 2"#))
    status.groups[0].mode = .failover
    #expect(status.findings.first?.text == "split brain: alpha and beta are master")
  }

  @Test func `the last node of an anycast group has no successor`() {
    var status: StatusReport = anycast(beta: .fault)
    status.groups[0].nodes[1].noStandbyReason = "probe failed"
    #expect(
      status.findings.map(\.text) == [status.forecast(for: status.groups[0]), "beta does not serve: probe failed"]
    )
    #expect(diagnosis(status).isBad)
  }

  @Test func `files that the master's list overrules are named`() {
    var status: StatusReport = routed()
    status.groups[0].handoverOnly = HandoverOnlyReport(nodes: ["beta"], differing: [])
    #expect(status.findings.isEmpty)
    status.groups[0].handoverOnly = HandoverOnlyReport(nodes: ["beta"], differing: ["gamma"])
    #expect(status.findings.map(\.severity) == [.warning])
    status.groups[0].master = nil
    #expect(status.notes(on: status.groups[0]).joined().contains("`handover-only: [beta]` overrules the file on gamma"))
  }

  @Test func `a move that waits names its command`() {
    var status: StatusReport = routed()
    let command: String = "`baton handover web --to beta`"
    (status.groups[0].nodes[1].eligible, status.groups[0].nodes[1].awaitsHandover) = (false, true)
    #expect(status.findings.isEmpty && !diagnosis(status).isBad)
    #expect(status.forecast(for: status.groups[0]).hasSuffix(command))
    status.groups[0].pendingMove = PendingMoveReport(node: "beta", cause: .failback)
    #expect(status.findings.isEmpty && statusText(status, on: Canvas()).contains(command))
    status.groups[0].pendingMove = PendingMoveReport(node: "beta", cause: .noMaster)
    #expect(diagnosis(status).items.contains { $0.grade == .bad && $0.text.hasSuffix(command) })
    #expect(statusText(status, on: Canvas(width: 40)).contains(command))
    #expect(
      metrics(status).contains(#"baton_group_move_pending{cluster="shop",group="web",to="beta",cause="no-master"} 1"#)
    )
  }
}
