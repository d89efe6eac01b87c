// A web server's failback keeps the connections to the web's ports without any key, and leaves nothing behind.

import Control
import Drill
import Testbed
import Testing

@Suite("The default drain", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DefaultDrainTests {
  private func plain(_ plan: inout DaemonPlan) {
    (plan.preempt, plan.drain) = (true, nil)
    plan.probes = #"{ web: { tcp: "127.0.0.1:80", interval: 200ms, timeout: 200ms } }"#
  }

  @Test("A failback keeps port 443 and resets another port on both ends, until maintenance ends the drain")
  func failback() throws {
    try Cluster.draining(plain) { pair in
      #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 0)
      try pair.awaitMaster(pair.beta)
      let others: [Connection] = try pair.connect(to: pair.beta)
      let web: [Connection] = try DaemonPlan.drainedAddresses.map {
        try Connection(from: pair.lab.clientNamespace, to: $0, port: 443, servedIn: pair.beta.namespace)
      }
      #expect(!pair.ruleset(of: pair.beta).contains("@draining"))

      #expect(try pair.baton(pair.alpha, "maintenance", "off").status == 0)
      try pair.awaitMaster(pair.alpha)
      try pair.wait(for: "the other port to be reset on both ends") { others.allSatisfy(\.isEnded) }
      try pair.expectAlive(web + pair.connect(to: pair.alpha))
      #expect(pair.group(on: pair.beta)?.member(pair.beta.name)?.draining?.connections == web.count)

      #expect(try pair.baton(pair.beta, "maintenance", "on", "--wait").status == 0)
      try pair.awaitReset(of: web)
      #expect(pair.loggedEvents(of: pair.beta).has("draining", ["end": "aborted"]))
      try pair.awaitEndOfDrain(on: pair.beta)
      try pair.wait(for: "the gate to lose its rules for draining") {
        !pair.ruleset(of: pair.beta).contains("@draining")
      }
    }
  }
}
