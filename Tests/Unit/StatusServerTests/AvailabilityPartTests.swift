// The month and the day of a group, as the page shows them.

import Base
import Control
import Testing

@testable import StatusServer

@Suite("Page: availability")
struct AvailabilityPartTests {
  private func part(outageAgo span: Duration, target: Double? = nil) -> String {
    var history = ServiceHistory()
    let now = Sample.time
    history.take(.taken, at: (now + .seconds(-86_400 * 30)).instant)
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
      text.contains("99.9996 % available over the last month; target 99.9 %: 43 min 2 s of error budget left"),
      "\(text)"
    )
    #expect(text.contains("aria-label=\"The last 24 hours: one outage\"") && text.contains("x=\"82800\" width=\"200\""))
    #expect(text.contains("10 s: &lt;b&gt;sick&lt;/b&gt;"))
  }

  @Test func `one of last week is in the number alone`() {
    let text = part(outageAgo: .seconds(86_400 * 7))
    #expect(text.contains("99.9996 %") && text.contains("no outage") && !text.contains("unserved"))
  }
}
