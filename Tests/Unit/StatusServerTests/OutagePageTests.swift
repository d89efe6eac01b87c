// The page during an outage, and after it.

import Base
import Control
import Testing

@testable import StatusServer

@Suite struct OutagePageTests {
  /// An outage that began 40 s ago.
  private func page(_ groups: [GroupReport], lasted: Duration? = nil, isPlanned: Bool = false) -> String {
    let (from, start) = (Sample.time + .seconds(-100), Sample.time + .seconds(-40))
    var history = ServiceHistory()
    history.take(.taken, at: from.instant)
    history.take(.released(OutageCause(.software, isPlanned: isPlanned, "<crash>")), at: start.instant)
    if let lasted { history.take(.taken, at: (start + lasted).instant) }
    let availability = Availability([history], isComplete: false, from: from.instant, until: Sample.time.instant)
    var view = Sample.view(Sample.status(groups))
    view.availability = groups.map { AvailabilityReport(availability, of: $0, from: from, until: Sample.time) }
    return Document.html(Page(view)).text
  }

  private func failing(_ name: String = "web") -> GroupReport {
    var group = Sample.group(name)
    for index in group.nodes.indices { group.nodes[index].eligible = false }
    group.nodes[1].noStandbyReason = "maintenance"
    return group
  }

  @Test func `the headline names group, duration and cause`() {
    let text = page([failing()])
    #expect(text.contains("<h1>web has been down for 40 s</h1>") && !text.contains("fails now"))
    #expect(text.contains("&lt;crash&gt;; beta cannot take over: maintenance"))
    let many = page(["a", "b", "c", "d"].map { failing($0) })
    #expect(many.contains("<h1>a, b, c and 1 more are down</h1>") && many.contains("<b>c for 40 s:</b>"))
  }

  @Test func `a healthy master or the end of the outage removes it`() {
    #expect(page([Sample.group()]).contains("<h1>Healthy</h1>"))
    #expect(page([failing()], lasted: .seconds(5)).contains("<h1>Degraded</h1>"))
  }

  @Test func `a minority does not claim to know`() {
    var group = failing()
    group.master = nil
    group.votes = VoteReport(
      majority: 2,
      inForce: true,
      promisedTo: nil,
      others: ["beta", "gamma"].map { .init(node: $0, answer: .silent) }
    )
    #expect(page([group]).contains("<h1>web may have been down for 40 s</h1>"))
  }

  @Test(arguments: [(3, true, "handover"), (3, false, "unserved"), (9_000, true, "unserved")])
  func `only a short planned move is not red`(milliseconds: Int, isPlanned: Bool, kind: String) {
    let text = page([Sample.group()], lasted: .milliseconds(milliseconds), isPlanned: isPlanned)
    #expect(["handover", "unserved"].filter { text.contains("<rect class=\"\($0)\"") } == [kind])
  }

  @Test func `a warning appears once`() {
    var group = Sample.group()
    group.warnings = ["address conflict"]
    #expect(page([group]).ranges(of: "address conflict").count == 1)
    var event = Sample.event(1, "refused")
    event.level = .warning
    let text = EventsPart([event, event, event]).html.text
    #expect(text.ranges(of: "refused").count == 1 && text.contains("(3 times)"))
  }
}
