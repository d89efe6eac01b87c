// Tests the status that a real daemon reports of its peer.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("A peer's state", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DaemonPeerStateTests {
  @Test("A failed hook, a refused file and the end of maintenance show on the other node")
  func troubles() throws {
    var plan = DaemonPlan()
    plan.hooks = "{ master: [/usr/bin/false] }"
    try Cluster.settled(plan) { pair in
      for (host, detail) in [(pair.alpha, ": exited with status 1"), (pair.beta, "")] {
        try pair.wait(for: "the failed hook to show on \(host.name)") {
          guard let group = pair.group(on: host), group.nodes.first?.failedHooks == ["master"] else { return false }
          return group.warnings.contains { $0.hasPrefix("hook master failed on alpha" + detail) }
        }
      }

      try Files.write("cluster: [", to: pair.configurationPath(on: pair.alpha))
      try pair.daemon(on: pair.alpha).signal(SIGHUP)
      try pair.wait(for: "beta to see the refusal") { pair.peer(of: pair.beta)?.fileRefused == true }
      plan.hooks = "{ master: [/usr/bin/true] }"
      try pair.write(plan, on: pair.alpha)
      try pair.reload(pair.alpha)
      try pair.wait(for: "both warnings to end") {
        pair.peer(of: pair.beta)?.fileRefused == false && pair.group(on: pair.beta)?.nodes.first?.failedHooks == []
      }

      #expect(try pair.baton(pair.beta, "maintenance", "on", "--for", "1h").status == 0)
      try pair.wait(for: "alpha to see the maintenance") {
        pair.group(on: pair.alpha)?.nodes.last?.noStandbyReason == "maintenance"
      }
      let own: Timestamp = try #require(pair.status(of: pair.beta)?.maintenance.until)
      let shown: Timestamp = try #require(pair.peer(of: pair.alpha)?.maintenanceUntil)
      #expect((shown.milliseconds - own.milliseconds).magnitude < 1000)
    }
  }

  @Test("A peer that does not hear this node is named, also after it has restarted")
  func deafness() throws {
    try Cluster.settled { pair in
      #expect(pair.peer(of: pair.alpha)?.hearsUs == true)
      try pair.nft(
        pair.beta,
        "add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }; "
          + "add rule inet deaf in udp dport 7112 drop"
      )
      try pair.wait(for: "alpha to see that it is not heard") { pair.peer(of: pair.alpha)?.hearsUs == false }
      try pair.end(pair.beta, by: SIGKILL)
      try pair.wait(for: "beta to be dead") { pair.peer(of: pair.alpha)?.state == .dead }
      #expect(pair.peer(of: pair.alpha)?.hearsUs == nil)
      try pair.start(on: pair.beta)
      try pair.wait(for: "alpha to see that it is not heard") { pair.peer(of: pair.alpha)?.hearsUs == false }
    }
  }
}
