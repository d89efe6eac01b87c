// How the timeout in force shows in status, `diagnose` and the forecast.

import Testing

@testable import Control
@testable import baton

@Suite struct TimeoutTextTests {
  /// As alpha sees it.
  private func status(master: String, own: Int64 = 175, peer: Int64 = 175) -> StatusReport {
    var status: StatusReport = Samples.status
    status.groups = [Samples.web]
    status.groups[0].master = master
    status.timeout = TimeoutReport(.milliseconds(own), shortest: .milliseconds(175))
    if own > 175 {
      status.timeout.cause = "the agent woke up 300 ms late"
      status.timeout.until = Samples.time + .seconds(30)
    }
    (status.nodes[1].timeoutMilliseconds, status.nodes[1].detectionMilliseconds) = (peer, Double(peer + 6))
    return status
  }

  private func notes(_ status: StatusReport) -> [Diagnosis.Item] {
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    return diagnosis.items.filter { $0.text.contains("timeout") }
  }

  @Test func `only a longer timeout is mentioned, with its cause, and is no warning`() {
    #expect(notes(status(master: "alpha")) == [])
    let slow: StatusReport = status(master: "alpha", own: 700)
    #expect(notes(slow).map(\.grade) == [.notice])
    #expect(
      statusText(slow, verbose: true, on: Canvas())
        .contains(
          "the timeout of alpha is 700 ms instead of 175 ms, because the agent woke up 300 ms late; it shortens"
        )
    )
  }

  @Test func `a brief status has one line for a stall, below the hosts`() {
    var slow: StatusReport = status(master: "alpha", own: 700)
    (slow.lease.timesLate, slow.rejectedDatagrams) = (1, [:])
    for text in [statusText(slow, on: Canvas()), groupText(slow.groups[0], in: slow, on: Canvas())] {
      #expect(text.hasSuffix("\n\nafter a stall, the timeout of alpha is 700 ms instead of 175 ms\n"), "\(text)")
      #expect(!text.contains("stalled"))
    }
  }

  @Test func `the timeout of a peer matters only if it is master`() {
    #expect(notes(status(master: "alpha", peer: 700)) == [])
    #expect(
      notes(status(master: "beta", peer: 700)).first?.text.hasPrefix("master beta has a timeout of 700 ms") == true
    )
  }

  @Test(arguments: [(700, 175, 710), (175, 700, 190)] as [(Int64, Int64, Int64)])
  func `a master forecasts by its own timeout`(own: Int64, peer: Int64, forecast: Int64) {
    let status: StatusReport = status(master: "alpha", own: own, peer: peer)
    #expect(status.takeoverTime(of: status.groups[0]) == .milliseconds(forecast))
  }
}
