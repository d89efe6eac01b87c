// The wording of events that the tests with daemons know only by kind and fields.

import Base
import Control
import Election
import Testing

@testable import Journal

@Suite struct EventTextTests {
  @Test func `a message names the facts of its event`() {
    let address = IPAddress(v4: 0x0a00_0005)
    let vip = VirtualAddress(address: address, prefixLength: 24, interface: "eth0")
    let disagreement = Disagreement(group: "web", node: 1, address: address)
    let missing = MissingAddresses(named: AddressSpans(of: [address]))
    let cases: [(Event, String)] = [
      (.group("web", .addressRepaired(vip)), "another program removed 10.0.0.5/24"),
      (.group("web", .addressFault(vip, .port(of: "br-ex"))), "is a port of br-ex"),
      (.configurationsDisagree(disagreement, node: "b"), "b has 10.0.0.5 in a differently named group"),
      (.group("web", .addressesDropped(missing, node: "b")), "VIPs are lost in the move to b"),
      (.group("web", .heartbeatsBlocked(node: "b")), "heartbeats from b are blocked"),
      (.group("web", .drainSkipped(cause: "anti-spoofing")), "connections are reset: anti-spoofing"),
      (.peerObituary(node: "b"), "the guardian on b reports that its agent died or hung"),
      (.group("web", .probeWeighs(probe: "p", weight: -150)), "web: probe p adds -150 to the priority"),
      (.group("web", .probeSeen(probe: "p", by: "b", verdict: .timeout)), "p of this node, run from b, fails: timeout"),
      (
        .group("web", .probeChanged(probe: "p", of: "b", isPassing: false, detail: "timeout")),
        "p of b, run from this node, fails: timeout"
      ),
    ]
    for (event, words) in cases { #expect(event.message.contains(words)) }
    #expect(Reason.masterDied(node: "b").description.contains("its guardian released the group"))
    #expect(Reason.handedOverTo(node: "b", cause: .probe).description == "handed over to b: a probe is failing")
  }

  @Test(arguments: [(true, "passed", "passed in 5 ms"), (false, "timed out after 2 s", "timed out after 2 s")])
  func `a hook's message has its result`(succeeded: Bool, result: String, words: String) {
    let time = Timestamp(milliseconds: 0)
    let run = HookReport.Run(time: time, succeeded: succeeded, result: result, tookMilliseconds: 5)
    let record = HostEvent.hookRan(group: "web", hook: "master", run).record(sequence: 1, at: time)
    #expect(record.message == "web: hook master \(words)")
  }
}
