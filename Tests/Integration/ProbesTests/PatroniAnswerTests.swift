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
    #expect(PatroniAnswer.judge(Array(body.utf8), at: "/primary", wanted: .primary, besides: ofHead).fault == fault)
  }

  @Test(arguments: [("/leader", true), ("/standby-leader?tag=x", true), ("/health", false)])
  func `a standby leader is primary only where the path asks for a leader`(path: String, passes: Bool) {
    let body = Array(#"{"state": "running", "role": "standby_leader", "timeline": 4}"#.utf8)
    let (fault, evidence) = PatroniAnswer.judge(body, at: path, wanted: .primary, besides: nil)
    #expect((fault == nil) == passes)
    #expect(evidence?.history == nil)
  }

  @Test func `only the same postmaster is seen to be promoted`() throws {
    func evidence(_ role: String, _ timeline: Int, _ start: String) throws -> RoleEvidence {
      let body =
        #"{"state": "running", "role": "\#(role)", "timeline": \#(timeline), "postmaster_start_time": "\#(start)"}"#
      return try #require(
        PatroniAnswer.judge(Array(body.utf8), at: "/primary", wanted: .primary, besides: nil).evidence
      )
    }
    let replica = try evidence("replica", 1, "Monday")
    #expect(try evidence("primary", 2, "Monday").isPromotion(after: replica))
    #expect(try !evidence("primary", 2, "Tuesday").isPromotion(after: replica))
  }
}
