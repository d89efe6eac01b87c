// What Patroni's answers to `/primary` amount to.

import Health
import Testing

@testable import Probes

@Suite struct PatroniAnswerTests {
  private static let cases: [(String, ProbeOutcome?, ProbeOutcome?)] = [
    (#"{"state": "running", "role": "master", "replication": [{"state": "streaming"}]}"#, nil, nil),
    (#"{"state": "running", "role": "primary"}"#, nil, nil),
    (#"{"state": "running", "role": "replica", "tags": {"role": "master"}}"#, nil, .wrongRole("it is a replica")),
    (#"{"state": "running", "role": "replica"}"#, .wrongStatus(503), .wrongRole("it is a replica")),
    (#"{"state": "running", "role": "master"}"#, .wrongStatus(503), .wrongStatus(503)),
    (#"{"state": "stopped", "role": "replica"}"#, .wrongStatus(503), .wrongStatus(503)),
    (#"{"state": "unknown", "role": "master"}"#, nil, .unexpected("PostgreSQL's state is unknown")),
    ("<html>", nil, .malformed("not Patroni's JSON with `state` and `role`")),
  ]

  @Test(arguments: cases)
  func `status and body must agree`(body: String, ofHead: ProbeOutcome?, fault: ProbeOutcome?) {
    #expect(PatroniAnswer.fault(in: Array(body.utf8), wanted: .primary, besides: ofHead) == fault)
  }
}
