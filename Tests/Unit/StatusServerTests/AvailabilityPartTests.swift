// The month of a group, as the page shows them.

import Base
import Control
import Testing

@testable import StatusServer

@Suite("Page: availability")
struct AvailabilityPartTests {
  private func part(outageAgo span: Duration, since: Duration = .seconds(86_400 * 30), target: Double? = nil) -> String
  {
    var history = ServiceHistory()
    let now = Sample.time
    history.take(.taken, at: (now + (.zero - since)).instant)
    history.take(.released(OutageCause(.software, "<b>sick</b>")), at: (now + (.zero - span)).instant)
    history.take(.taken, at: (now + (.seconds(10) - span)).instant)
    var group = Sample.group()
    group.availabilityTarget = target
    let from = now + .seconds(-86_400 * 30)
    let availability = Availability([history], isComplete: false, from: from.instant, until: now.instant)
    return AvailabilityPart(AvailabilityReport(availability, of: group, from: from, until: now)).html.text
  }

  @Test func `an outage of today can be seen, however short`() {
    let text = part(outageAgo: .seconds(3600), target: 99.9)
    #expect(
      text.contains("99.9996 %</b> available over the last month; target 99.9 %: 43 min 2 s of error budget left"),
      "\(text)"
    )
    #expect(text.contains("aria-label=\"The last 30 d: 1 outage\"") && text.contains("x=\"99.5%\" width=\"0.5%\""))
    #expect(text.contains("10 s: &lt;b&gt;sick&lt;/b&gt;"))
  }

  @Test func `an outage stands where the scale says`() {
    let text = part(outageAgo: .seconds(86_400 * 10))
    #expect(
      text.contains("class=\"unserved\" x=\"66.67%\"")
        && text.contains("x=\"66.7%\" y=\"32\" text-anchor=\"middle\">10 d ago")
    )
  }

  @Test func `the scale of a new cluster is an hour`() {
    let text = part(outageAgo: .seconds(600), since: .seconds(1800))
    #expect(text.contains(">1 h ago<") && text.contains("class=\"unknown\" x=\"0.0%\" width=\"50.0%\""), "\(text)")
  }
}
