// The headline that status shares with the page, and the words below it.

import Base
import Control
import Testing

@testable import baton

@Suite struct HeadlineTests {
  /// The probe of web fails on both live nodes.
  private func failing(consequence: String) -> StatusReport {
    var status = Samples.status
    status.groups = [Samples.web]
    status.groups[0].probes[0].consequence = .init(rawValue: consequence)
    for index in 0..<2 {
      status.groups[0].nodes[index].probes = [PeerProbeReport(name: "http", outcome: "timeout")]
      status.groups[0].nodes[index].eligible = consequence != "ineligible"
    }
    return status
  }

  @Test func `an outage comes first, and nothing forecasts it`() {
    let status = failing(consequence: "ineligible")
    let from = status.time + .seconds(-100)
    var history = ServiceHistory()
    history.take(.taken, at: from.instant)
    history.take(.released(OutageCause(.software, "nginx died")), at: (status.time + .seconds(-3)).instant)
    let availability = Availability([history], isComplete: false, from: from.instant, until: status.time.instant)
    let report = AvailabilityReport(availability, of: status.groups[0], from: from, until: status.time)
    let headline = Headline(status, availability: [report])
    var diagnosis = Diagnosis()
    diagnosis.take(status, outage: headline.outage)
    for text in [
      statusText(status, headline: headline, on: Canvas()),
      groupText(status.groups[0], in: status, outage: headline.outage, on: Canvas()),
      whyText(Samples.why, outage: headline.outage, on: Canvas()),
      String(diagnosisText(diagnosis, on: Canvas()).trimmingPrefix("FAIL  ")),
    ] {
      let line = "web has been down for 3 s: nginx died; probe http fails on master alpha: timeout\n"
      #expect(text.hasPrefix(line) && !text.contains("fails now"), "\(text)")
    }
  }

  @Test(arguments: [("alpha", ""), ("alpha2", "; probe http fails on master alpha: timeout")])
  func `an outage names the failing probe of today's master once`(origin: String, addition: String) {
    let status = failing(consequence: "ineligible")
    let (from, cause) = (status.time + .seconds(-100), "probe http fails on \(origin): timeout")
    var history = ServiceHistory()
    history.take(.taken, at: from.instant)
    history.take(.released(OutageCause(.software, cause)), at: (status.time + .seconds(-3)).instant)
    let availability = Availability([history], isComplete: false, from: from.instant, until: status.time.instant)
    let report = AvailabilityReport(availability, of: status.groups[0], from: from, until: status.time)
    #expect(Headline(status, availability: [report]).lines == ["web has been down for 3 s: \(cause)\(addition)"])
  }

  @Test(arguments: [("weight -40", true), ("ineligible", true), ("ignore", true), ("judge", false)])
  func `a service that fails everywhere comes first without the journal`(consequence: String, isFirst: Bool) {
    var status = failing(consequence: consequence)
    #expect((Headline(status).lines == ["web may be down: probe http fails on every live node"]) == isFirst)
    status.groups[0].probes[0].kind = "file"
    #expect(Headline(status).outage == nil)
  }

  private func pair(_ change: (inout StatusReport) -> Void) -> [String] {
    var status = Samples.status
    status.groups = [Samples.web]
    status.groups[0].virtualAddresses.removeLast()
    change(&status)
    return Headline(status).lines
  }

  @Test func `a headline that is not Healthy says whether the VIP is served`() {
    #expect(pair { _ in } == ["Degraded: alpha serves web, and beta is ready to take over."])
    #expect(pair { $0.groups[0].nodes[1].eligible = false } == ["Degraded: alpha serves web, and has no standby."])
    #expect(
      pair {
        $0.groups[0].nodes[1].lacksPrograms = true; $0.groups[0].nodes[0].awaitsHook = true
      }
        == ["Degraded: alpha is master of web, but clients may not be served."]
    )
    #expect(
      pair { $0.groups[0].virtualAddresses[0].present = false }
        == ["Critical: alpha is master of web, but clients may not be served."]
    )
    #expect(
      pair {
        $0.groups.append($0.groups[0]); $0.groups[1].name = "mail"; $0.groups[1].nodes[1].eligible = false
      }
        == ["Degraded: All 2 groups are served, but 1 may not survive a failover."]
    )
    #expect(
      pair {
        $0.groups.append(Samples.web); $0.groups[1].name = "mail"
      }
        == ["Critical: Clients of mail may not be served, but those of 1 other group are."]
    )
  }

  @Test(arguments: [("link down", "web may be down"), ("maintenance", "web is down")])
  func `a node without a link cannot know whether its peer serves`(reason: String, title: String) {
    let lines = pair {
      $0.groups[0].master = nil
      $0.groups[0].state = .fault
      for index in $0.groups[0].nodes.indices { $0.groups[0].nodes[index].state = index == 0 ? .fault : nil }
      $0.groups[0].nodes[0].noStandbyReason = reason
    }
    #expect(lines[0].hasPrefix(title))
  }

  @Test func `a group's own texts open with a critical state`() {
    var why = Samples.why
    why.group = Samples.web
    for text in [
      groupText(Samples.web, in: Samples.status, on: Canvas()), whyText(why, status: Samples.status, on: Canvas()),
    ] { #expect(text.hasPrefix("Critical: alpha is master of web, but clients may not be served.\n"), "\(text)") }
  }

  @Test func `only an election soon after the start is called so`() {
    var status = Samples.status
    status.groups[0].reason = "the group had no master"
    #expect(statusText(status, on: Canvas()).contains("↳ the group had no master"))
    status.uptimeMilliseconds = 183_000
    var why = Samples.why
    (why.group, why.headline) = (status.groups[0], status.headline(of: status.groups[0]))
    for text in [
      statusText(status, on: Canvas()), groupText(status.groups[0], in: status, on: Canvas()),
      whyText(why, status: status, on: Canvas()),
    ] { #expect(text.contains("elected at start"), "\(text)") }
  }

  @Test func `events say standby, and leave a group called backup alone`() {
    var event = Samples.events[0]
    event.message = "backup: backup -> master (term 2): master backup is dead"
    #expect(eventText(event, on: Canvas()).hasSuffix("backup: standby -> master (term 2): master backup is dead\n"))
  }

  @Test func `counts of connections appear only on request, with their period`() {
    var group = Samples.web
    group.connections = ConnectionsReport(listed: 0, aborted: 8, tickled: 0)
    #expect(!groupText(group, in: Samples.status, on: Canvas()).contains("has reset"))
    let text = groupText(group, in: Samples.status, verbose: true, on: Canvas())
    #expect(text.contains("alpha has reset 8 connections since the agent started 3 h ago"))
  }

  @Test func `a node that could take over is called standby`() {
    var group = Samples.web
    #expect(group.word(for: .backup, of: "beta") == "standby")
    group.nodes[1].eligible = false
    #expect(group.role(for: .backup, of: "beta") == "not ready")
  }

  @Test(arguments: [true, false])
  func `a timeout is advised only for stalls to which it does not adapt`(adapts: Bool) {
    var status = Samples.status
    status.nodes[0].lateness = LatenessReport(worst: .milliseconds(60), tolerated: .milliseconds(70))
    var diagnosis = Diagnosis()
    diagnosis.takeLateness(status, usual: .seconds(3), adapts: adapts)
    #expect((diagnosis.items.first?.advice == nil) == adapts)
    status.nodes[0].lateness = LatenessReport(worst: .seconds(4), tolerated: .milliseconds(70))
    diagnosis = Diagnosis()
    diagnosis.takeLateness(status, usual: .seconds(3), adapts: adapts)
    #expect(diagnosis.items.first?.advice?.contains("no longer adapts") == adapts)
  }
}
