// What the page says of each node at first sight.

import Control
import Testing

@testable import StatusServer

@Suite("Page: hosts")
struct HostCardTests {
  private func beta(_ change: (inout StatusReport) -> Void) -> String {
    var status: StatusReport = Sample.status()
    change(&status)
    return HostCard(status.nodes[1], in: status, findings: status.findings).html.text
  }

  @Test func `a standby shows its probes`() {
    let text: String = beta { _ in }
    #expect(text.contains("class=\"host good\"") && text.contains("<b>standby</b> for") && text.contains("✓ http"))
  }

  @Test func `a faulted node is red and says why`() {
    let text: String = beta { status in
      status.groups[0].nodes[1].state = .fault
      status.groups[0].nodes[1].probes[0].outcome = .init(rawValue: "timeout")
    }
    #expect(text.contains("class=\"host bad\"") && text.contains("✗ http: timeout") && !text.contains("standby"))
  }

  @Test func `a full service gets no check mark`() {
    var status = Sample.status()
    var probe = ProbeReport(
      name: "http",
      kind: .http,
      target: "",
      verdict: .passing,
      lastOutcome: ProbeReport.Outcome(rawValue: "connection reset"),
      latencyMicroseconds: nil,
      consequence: .ineligible,
      since: nil
    )
    probe.full = true
    status.groups[0].probes = [probe]
    let text = HostCard(status.nodes[0], in: status, findings: status.findings).html.text
    #expect(text.contains("class=\"host warning\""))
    #expect(text.contains("http: full"))
    #expect(!text.contains("✓"))
  }

  @Test func `a node that is not heard has no probes that pass`() {
    #expect(!beta { $0.groups[0].nodes[1].state = nil }.contains("http"))
  }

  @Test func `a witness is shown as one`() {
    let text: String = beta { status in
      status.nodes[1].role = .witness
      status.groups[0].nodes.removeLast()
    }
    #expect(text.contains("class=\"host good witness\"") && text.contains("<b>witness</b>"))
  }

  @Test func `what a peer says of itself is on its card`() {
    let text: String = beta { status in
      (status.nodes[1].hearsUs, status.nodes[1].fileRefused, status.nodes[1].maintenance) = (false, true, true)
      status.nodes[1].maintenanceUntil = status.time + .seconds(600)
      (status.nodes[0].keyIDs, status.nodes[1].keyIDs) = ([1], [2])
      status.groups[0].nodes[1].failedHooks = ["backup"]
    }
    for words in [
      "host warning", "does not hear alpha", "refused its file", "10 min more", "key ids 2", "hook backup failed",
    ] {
      #expect(text.contains(words), "\(words)")
    }
  }

  @Test func `of many probes only those that fail are named`() {
    let text: String = beta { status in
      status.groups = (1...50).map { Sample.group("web\($0)") }
      status.groups[9].nodes[1].probes[0].outcome = .init(rawValue: "timeout")
    }
    #expect(text.contains("✗ web10/http: timeout") && text.contains("✓ 49 probes"))
  }
}
