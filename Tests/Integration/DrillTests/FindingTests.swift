// What measurements compute from the client's log, and how they report it.

import Base
import Testing

@testable import Drill

@Suite("Findings")
struct FindingTests {
  @Test("The time to the other host's first answer counts from the moment, over attempts that began after it")
  func arrival() {
    let log = ClientLog([
      Attempt(start: Instant(nanoseconds: 1), latency: .nanoseconds(900), host: 1),
      Attempt(start: Instant(nanoseconds: 10), latency: .nanoseconds(5), host: 0),
      Attempt(start: Instant(nanoseconds: 20), latency: .nanoseconds(50), host: 1),
      Attempt(start: Instant(nanoseconds: 30), latency: .nanoseconds(10), host: 1),
    ])
    #expect(log.firstAnswer(of: 1, after: Instant(nanoseconds: 5)) == Instant(nanoseconds: 40))
    #expect(log.firstAnswer(of: 1, after: Instant(nanoseconds: 31)) == nil)
  }

  @Test("Findings are text and JSON")
  func reports() throws {
    let findings = [
      Finding(subject: "a", measured: "1 ms", budget: "≤ 2 ms", passed: true, figures: ["median": 1]),
      Finding(subject: "b", measured: "3 ms", budget: "≤ 2 ms", passed: false),
      Finding.leftOut("c", "nginx is not installed", budget: "≤ 2 ms"),
      Finding(subject: "d", measured: "4 ms", budget: "", passed: nil),
    ]
    #expect(findings.map(\.verdict) == ["pass", "MISSED", "left out", nil])
    let text = Finding.text(findings, of: "probes")
    #expect(text.contains("left out") && text.contains("MISSED"))
    let json = try Finding.json(findings, of: "probes")
    #expect(json.contains("\"passed\" : false") && json.contains("\"verdict\" : \"missed\""))
    #expect(json.contains("\"median\" : 1"))
  }
}
