// What operators read while a probe fails and the group stays where it is.

import Control
import Testing

@testable import baton

@Suite struct ExcuseTests {
  /// 00:00:07.250 UTC
  private let end = Timestamp(milliseconds: 7_250)

  /// A healthy pair as its master alpha sees it, with a change to the group.
  private func pair(_ change: (inout GroupReport) -> Void) -> StatusReport {
    var status = Samples.status
    var web = Samples.web
    status.nodes.removeLast()
    status.nodes[1].paths.removeLast()
    status.nodes[1].configurationMatches = true
    web.virtualAddresses.removeLast()
    web.nodes.removeLast()
    change(&web)
    status.groups = [web]
    return status
  }

  private func refused(_ excuse: ExcuseReport?) -> StatusReport {
    pair { web in
      web.probes[0].lastOutcome = "connection refused"
      web.probes[0].latencyMicroseconds = nil
      web.probes[0].excuse = excuse
    }
  }

  @Test func `a probe that counts its failures is not called passing`() {
    let status = refused(nil)
    for text in [statusText(status, on: Canvas()), groupText(status.groups[0], in: status, on: Canvas())] {
      #expect(text.contains("suspect  connection refused"))
      #expect(!text.contains("passing"))
    }
    #expect(Headline(status).title == "Healthy")
  }

  @Test(arguments: [(ExcuseReport.Cause.hook, "a hook may be"), (.debounce, "`debounce`"), (.other, "is excused")])
  func `an excuse is shown with its failure, cause and end`(cause: ExcuseReport.Cause, words: String) throws {
    let status = refused(ExcuseReport(cause, until: end))
    let finding = try #require(Headline(status).findings.first)
    #expect(finding.text.hasPrefix("probe http fails on alpha (connection refused)"))
    #expect(finding.text.contains(words))
    #expect(finding.text.contains("until 00:00:08 UTC"))
    #expect(Headline(status).title == "Degraded")
    #expect(statusText(status, on: Canvas()).contains("excused  connection refused"))
    #expect(status.notes(on: status.groups[0]).joined().contains(finding.text))
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(diagnosis.items.contains { $0.text == finding.line })
    #expect(!diagnosis.isBad)
  }

  @Test func `a full service is a warning and a metric, but no outage`() {
    var stats = Samples.stats
    let series = #"baton_probe_full{cluster="shop",group="web",probe="http"} "#
    #expect(Metrics.text(stats).contains(series + "0"))
    stats.status = refused(ExcuseReport(.full))
    stats.status.groups[0].probes[0].full = true
    stats.status.groups[0].nodes[0].full = true
    #expect(Metrics.text(stats).contains(series + "1"))
    #expect(Headline(stats.status).title == "Degraded")
    #expect(statusText(stats.status, on: Canvas()).contains("the service on alpha is full"))
  }

  @Test(arguments: ["alpha", "beta"], ["none", "hook", "postponed hook", "cloud", "gateway", "peer"])
  func `a master that clients may not reach is not called healthy`(node: String, cause: String) {
    var status = pair { web in
      web.probes[0].consequence = "weight -10"
      switch cause {
      case "hook": web.nodes[0].awaitsHook = true
      case "postponed hook":
        web.probes = []
        web.rideThrough = RideThroughReport(limit: .seconds(3), provisionalFor: "beta", barred: nil, hooksWait: true)
      case "cloud": web.nodes[0].awaitsCloud = true
      case "gateway":
        web.probes[0].kind = "gateway"
        web.nodes[0].probes[0].outcome = "timeout"
      case "peer":
        web.probes[0].peers = ProbePeersReport(
          rule: "either",
          verdict: node == "alpha" ? .failing : .passing,
          found: []
        )
        if node == "beta" { web.nodes[0].found = [PeerProbeReport(name: "http", outcome: "timeout")] }
      default: break
      }
    }
    status.node = node
    #expect(Headline(status).title == (cause == "none" ? "Healthy" : "Degraded"))
  }

  @Test(arguments: [(1, "key 2"), (2, "another secret for it")])
  func `a peer with another key is not called dead`(key: Int, own: String) {
    var status = pair { _ in }
    status.nodes[0].keyIDs = [2]
    status.nodes[1].state = .dead
    status.nodes[1].refusedKeyID = key
    let text = statusText(status, on: Canvas())
    #expect(text.contains("beta sends key \(key), but this node has \(own);"))
    #expect(!text.contains("dead"))
  }

  @Test func `a peer's excuse is not called healthy`() {
    let headline = Headline(pair { $0.nodes[1].excusesFailure = true })
    #expect(headline.title == "Degraded")
    #expect(headline.findings.first?.text.hasPrefix("a probe fails on beta") == true)
  }

  @Test func `a standby explains why an ineligible master stays`() {
    var status = pair { web in
      web.state = .backup
      web.virtualAddresses[0].present = false
      web.nodes[0].eligible = false
      web.nodes[0].probes[0].outcome = "timeout"
      web.failurePatterns = [FailurePatternReport(probe: "http", masters: 3, clearsAt: nil)]
    }
    status.node = "beta"
    #expect(Headline(status).lines == ["web may be down: probe http fails on master alpha: timeout"])
    let findings = Headline(status).findings.map(\.text)
    #expect(findings.count == 1)
    #expect(findings.first?.contains("followed the VIP to 3 masters") == true)
    #expect(findings.first?.contains("load, or a hook that restarts the service") == true)
    status.groups[0].nodes[0].full = true
    #expect(Headline(status).title == "Degraded")
    #expect(Headline(status).findings.first?.text.hasPrefix("the service on alpha is full") == true)
  }

  @Test(arguments: [true, false])
  func `a pattern that is over only holds the failback`(preempt: Bool) {
    let status = pair { web in
      web.preempt = preempt
      web.nodes[1].effectivePriority = 254
      web.nodes[1].failbackDampedSeconds = 5
      web.failurePatterns = [FailurePatternReport(probe: "http", masters: 2, clearsAt: end)]
    }
    let note =
      "failback to beta waits until 00:00:08 UTC, since a failure has followed the VIP; "
      + "`baton handover web --to beta` moves it now"
    #expect(Headline(status).title == "Healthy")
    #expect(status.groups[0].dampingNotes == (preempt ? [note] : []))
  }

  @Test func `a shared failure does not hide the node's own`() {
    var group = refused(nil).groups[0]
    group.state = .fault
    group.probes[0].verdict = .failing
    group.probes[0].consequence = "ineligible"
    group.probes.append(group.probes[0])
    group.probes[0].name = "router"
    group.probes[0].excuse = ExcuseReport(.shared)
    let findings = group.findings(on: "alpha").map(\.text)
    #expect(findings.contains("alpha is in fault state: probe http fails: connection refused"))
    #expect(findings.contains { $0.hasPrefix("probe router began to fail on all nodes together") })
  }
}
