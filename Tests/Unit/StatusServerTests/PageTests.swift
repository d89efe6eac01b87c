// What the page says, and that nothing but its own markup can be in it.

import Control
import Foundation
import Testing

@testable import StatusServer

@Suite("Page")
struct PageTests {
  @Test func `a pair that is well needs no look`() {
    #expect(Sample.status().findings == [])
    let text = page()
    #expect(text.contains("<h1>Healthy</h1>"))
    #expect(text.contains("alpha is master of web, and beta is ready to take over."))
    #expect(text.contains("master <b>alpha</b>, standby beta"))
  }

  @Test func `what is broken stands above what is only less safe`() throws {
    var status = Sample.status([Sample.group("web"), Sample.group("mail")])
    status.groups[0].nodes[1].eligible = false
    status.groups[1].nodes[1].eligible = false
    status.groups[1].virtualAddresses[0].present = false
    status.lease.gate = .off
    status.nodes[1].state = .dead
    #expect(
      status.findings == [
        Finding(severity: .bad, text: "10.0.0.100 on eth0 is missing", groups: ["mail"]),
        Finding(
          severity: .exposed,
          text: "if alpha fails now, the VIPs go down: there is no standby",
          groups: ["web", "mail"],
          isForecast: true
        ),
        Finding(severity: .warning, text: "beta is dead"),
        Finding(severity: .warning, text: "the gate (self-fencing) is off: VIPs may stay up if the agent hangs"),
      ]
    )
    #expect(page(status).contains("<h1>Critical</h1>"))
  }

  @Test func `a notice is listed, and the cluster stays healthy`() throws {
    var status = Sample.status()
    status.lease.timesLate = 2
    let notice = try #require(status.findings.first)
    #expect(page(status).contains(notice.text) && page(status).contains("<h1>Healthy</h1>"))
  }

  @Test(arguments: [JournalReport(lost: 2), JournalReport(problem: "ENOSPC")])
  func `a failed write to the journal degrades it`(journal: JournalReport) {
    var status = Sample.status()
    status.journal = journal
    #expect(page(status).contains("<h1>Degraded</h1>"))
  }

  @Test func `a peer of an unsupported release degrades it`() {
    var status = Sample.status()
    status.nodes[1].version = "0.4.0"
    #expect(page(status).contains("<h1>Degraded</h1>") && page(status).contains("beta runs Baton 0.4.0"))
  }

  @Test func `two masters are a breakdown`() {
    var group = Sample.group()
    group.nodes[1].state = .master
    #expect(
      group.findings(on: "alpha").first
        == Finding(severity: .bad, text: "split brain: alpha and beta are master", groups: ["web"])
    )
  }

  @Test func `an old report says how old it is`() {
    let text = Document.html(Page(Sample.view(heard: .seconds(75)))).text
    #expect(text.contains("<h1>No response from alpha for 75 s</h1>") && text.contains("may be out of date."))
    #expect(!text.contains("Healthy"))
  }

  @Test func `an agent that never answered leaves no picture`() {
    let view = Sample.view(nil, heard: .seconds(3))
    #expect(Page(view).parts.map(\.name) == ["verdict", "events"])
    #expect(Document.html(Page(view)).text.contains("batond did not answer within 3 s"))
  }

  @Test func `texts of others cannot bring markup`() {
    let attack = "<img src=x onerror='alert(1)'>\"&"
    var status = Sample.status()
    status.cluster = attack
    status.node = attack
    status.nodes[1].name = attack
    status.nodes[1].paths[0].problem = attack
    status.groups[0].name = attack
    status.groups[0].reason = attack
    status.groups[0].warnings = [attack]
    status.groups[0].nodes[1].node = attack
    status.groups[0].nodes[1].probes = [PeerProbeReport(name: attack, outcome: .init(rawValue: attack))]
    var view = Sample.view(status)
    view.history = [Sample.event(1, attack)]
    view.changes = [MasterChange(group: attack, from: attack, to: attack, time: Sample.time, cause: attack)]
    view.services?.groups[0].name = attack
    view.services?.groups[0].services[0].problem = attack
    view.services?.groups[0].services[0].servers[0].failure = attack
    let text = Document.html(Page(view)).text
    #expect(!text.contains("<img") && !text.contains("x onerror='"))
    #expect(text.contains("&lt;img src=x onerror=&#39;alert(1)&#39;&gt;&quot;&amp;"))
  }

  @Test func `many groups are folded, but not those that need a look`() throws {
    var groups = (1...200).map { Sample.group("web\($0)") }
    groups[149].master = nil
    let text = page(Sample.status(groups))
    #expect(text.contains("<summary>199 healthy groups</summary>"))
    let (unhealthy, fold) = (
      try #require(text.range(of: "id=\"group-web150\"")), try #require(text.range(of: "<details id=\"well\""))
    )
    #expect(unhealthy.lowerBound < fold.lowerBound)
  }

  @Test func `each service stands there with its servers`() throws {
    let text = ServicesPart(Sample.services()).html.text
    #expect(
      text.contains("<h3>web/http</h3>") && text.contains("<b>serving</b>, wlc")
        && text.contains("62 connections, 12 new per second")
    )
    #expect(
      text.contains("10.0.0.11:80</th><td class=\"state good\">passing</td><td>1</td><td>31</td><td>12</td><td></td>")
    )
    #expect(text.contains("failing</td><td>–</td><td>–</td><td>–</td><td>connection refused</td>"))
    #expect(text.contains("draining</td><td>0</td><td>31</td><td>12</td><td>for 10 min more</td>"))
  }

  @Test func `what a service lacks decides about its tone`() {
    let tone = { (report: ServicesReport) in
      ["good", "warning", "bad"].first { ServicesPart(report).html.text.contains("http\" class=\"\($0)\"") }
    }
    var report = Sample.services()
    #expect(tone(report) == "warning")
    #expect(tone(Sample.services(.sorry)) == "bad" && tone(Sample.services(.desperate)) == "bad")
    report.groups[0].services[0].servers.remove(at: 1)
    #expect(tone(report) == "good")
    report.groups[0].services[0].problem = "the kernel has no ip_vs"
    #expect(tone(report) == "bad")
  }

  @Test func `the verdict is also about services`() {
    var view = Sample.view()
    #expect(Page(view).title == "Healthy: shop")
    view.services = Sample.services(.desperate)
    #expect(Page(view).title == "Critical: shop")
    #expect(Document.html(Page(view)).text.contains("services: no healthy server:  <a href=\"#group-web\">web</a>"))
  }

  @Test func `many services are folded, and none leave no heading`() {
    var report = Sample.services()
    report.groups[0].services[0].servers.remove(at: 1)
    report.groups[0].services = Array(repeating: report.groups[0].services[0], count: 30)
    #expect(ServicesPart(report).html.text.contains("<summary>30 healthy services</summary>"))
    report.groups[0].services = []
    #expect(ServicesPart(report).html == "<section id=\"services\" hidden></section>")
  }

  @Test func `viewers are sent what they have not got`() async throws {
    let live = LivePage()
    let response = try live.stream(from: Sample.view(), isWanted: true)
    let looking = Task { await live.run { Sample.view(heard: .seconds(5)) } }
    defer { looking.cancel() }
    let events = try await text(of: response, pieces: 2).split(separator: "\n\n")
    let (first, second) = (try #require(events.first), try #require(events.dropFirst().first))
    #expect(first.hasPrefix("data: <header id=\"verdict\"") && first.contains("<section id=\"groups\""))
    #expect(second.contains("No response from alpha for 5 s") && !second.contains("<section id=\"groups\""))
  }

  @Test func `a change of one group sends that group, and a change of their order sends the list`() {
    var status = Sample.status((0..<30).map { Sample.group("g\($0)") })
    let first = Page(Sample.view(status))
    #expect(Page(Sample.view(status)).changes(since: first).isEmpty)
    status.groups[7].reason = "another reason"
    let text = Page(Sample.view(status)).changes(since: first).text
    #expect(text.hasPrefix("<li id=\"group-g7\"") && text.ranges(of: "id=\"group").count == 1)
    status.groups[7].warnings = ["something is wrong"]
    #expect(Page(Sample.view(status)).changes(since: first).text.contains("<summary>29 healthy groups"))
  }

  @Test func `a viewer that is never written to keeps no place`() {
    let live = LivePage()
    #expect(throws: Never.self) {
      for _ in 0...LivePage.viewerLimit { _ = try live.stream(from: Sample.view(), isWanted: true) }
    }
  }

  private func page(_ status: StatusReport = Sample.status()) -> String {
    Document.html(Page(Sample.view(status))).text
  }
}
