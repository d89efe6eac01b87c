// Only a replica that streams may vouch for its primary.

import Health
import Testing

@testable import Probes

struct PatroniStreamingTests {
  @Test(arguments: [
    ("4.0.1", #""replication_state": "streaming","#, true),
    ("4.0.1", #""replication_state": "in archive recovery","#, false),
    ("4.0.1", "", false),
    ("3.0.4", "", false),
    ("3.0.2", "", true),
  ])
  func `a missing state means streaming only in old versions`(version: String, state: String, isStreaming: Bool) {
    let body = #"{"state": "running", "role": "replica", \#(state) "patroni": {"version": "\#(version)"}}"#
    let result = PatroniAnswer.judge(Array(body.utf8), at: "/primary", wanted: .primary, besides: nil)
    #expect(result.evidence?.isReplicating == isStreaming)
  }
}
