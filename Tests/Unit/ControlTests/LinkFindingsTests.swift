// Status and `diagnose` name a silent link once, on its node and on the peers.

import Control
import Testing

@testable import baton

@Suite struct LinkFindingsTests {
  /// A healthy pair as alpha sees it, apart from the link of its two VIPs.
  private func pair(_ state: LinkReport.State, silentPeers: [String] = [], master: String = "alpha") -> StatusReport {
    var web = Samples.web
    let link = LinkReport(interface: "eth0", state: state, silentPeers: silentPeers)
    web.links = [link]
    web.warnings = state == .silent ? [link.silence(on: "alpha")] : []
    web.master = master
    web.state = master == "alpha" ? .master : .backup
    web.nodes.removeLast()
    for index in 0..<2 {
      web.virtualAddresses[index].present = master == "alpha"
      web.nodes[index].state = web.nodes[index].node == master ? .master : .backup
    }
    web.nodes[0].lacking = state == .silent ? 2 : 0
    web.nodes[1].lacking = silentPeers.isEmpty ? 0 : 2
    var status = Samples.status
    status.nodes.removeLast()
    status.nodes[1].configurationMatches = true
    status.nodes[1].paths.removeLast()
    status.groups = [web]
    return status
  }

  @Test(arguments: ["alpha", "beta"], ["alpha", "beta"])
  func `a silent link is named once, and fails diagnose`(silent: String, master: String) {
    let status = silent == "alpha" ? pair(.silent, master: master) : pair(.alive, silentPeers: ["beta"], master: master)
    let words = "link eth0 of \(silent) is silent"
    let findings = status.findings.filter { !$0.isForecast }
    #expect(findings.map(\.labels) == [[silent: "eth0 is silent"]])
    #expect(Headline(status).title == (silent == master ? "Critical" : "Degraded"))
    #expect(statusText(status, on: Canvas()).contains(words))
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(diagnosis.isBad)
    #expect(diagnosis.items.contains { $0.text.contains(words) })
  }

  @Test func `a VIP that the master lacks for another reason is still reported`() {
    var status = pair(.alive, silentPeers: ["beta"], master: "beta")
    status.groups[0].virtualAddresses[1].interface = "eth1"
    #expect(status.findings.contains { $0.text.hasPrefix("nobody serves 1 VIP that master beta") })
  }

  @Test func `groups on the same link share one finding`() {
    var status = pair(.silent)
    status.groups.append(status.groups[0])
    status.groups[1].name = "mail"
    #expect(status.findings.map(\.groups) == [["web", "mail"]])
  }

  @Test func `a busy link shows its bound`() {
    #expect(Headline(pair(.busy)).title == "Degraded")
    #expect(pair(.busy).findings.contains { $0.text.hasSuffix("after 30 s at the latest") })
  }

  @Test func `an unanswered link is only a note, and one that is alive is none`() {
    #expect(pair(.unanswered).findings.map(\.severity) == [.notice])
    #expect(Headline(pair(.unanswered)).title == "Healthy")
    #expect(pair(.alive).findings.isEmpty)
  }

  @Test func `diagnose names an unchecked link on the peers too`() {
    var status = pair(.alive)
    status.groups[0].links[0].uncheckedPeers = ["beta"]
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(diagnosis.items.contains { $0.text.contains("link eth0 of beta is unchecked") })
    #expect(Headline(status).title == "Healthy")
  }
}
