// What a real daemon shows of its peer.

import Control
import Glibc
import Testbed
import Testing

@Suite("A peer's state", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DaemonPeerStateTests {
  private func expect(_ words: String, on host: Host, _ pair: DaemonPair) throws {
    try pair.wait(for: "\(host.name) to say: \(words)") {
      (try? pair.baton(host, "status").output)?.contains(words) == true
    }
  }

  @Test("A failed hook, a refused file and the end of maintenance show on the other node")
  func troubles() throws {
    var plan = DaemonPlan()
    plan.hooks = "{ master: [/usr/bin/false] }"
    try DaemonPair.settled(plan) { pair in
      try expect("hook master failed on alpha: exited with status 1", on: pair.alpha, pair)
      try expect("hook master failed on alpha", on: pair.beta, pair)

      try Files.write("cluster: [", to: pair.configurationPath(on: pair.alpha))
      try pair.process(of: pair.alpha).signal(SIGHUP)
      try expect("alpha has refused its configuration file", on: pair.beta, pair)
      plan.hooks = "{ master: [/usr/bin/true] }"
      try pair.write(plan, on: pair.alpha)
      try pair.reload(pair.alpha)
      try pair.wait(for: "both warnings to end") {
        pair.peer(of: pair.beta)?.fileRefused == false && pair.group(on: pair.beta)?.nodes.first?.failedHooks == []
      }

      #expect(try pair.baton(pair.beta, "maintenance", "on", "--for", "1h").status == 0)
      try expect("no standby: maintenance", on: pair.alpha, pair)
      let own: Timestamp = try #require(pair.status(of: pair.beta)?.maintenance.until)
      let shown: Timestamp = try #require(pair.peer(of: pair.alpha)?.maintenanceUntil)
      #expect((shown.milliseconds - own.milliseconds).magnitude < 1000)
    }
  }

  @Test("A peer that does not hear this node is named, also after it has restarted")
  func deafness() throws {
    try DaemonPair.settled { pair in
      #expect(pair.peer(of: pair.alpha)?.hearsUs == true)
      try pair.nft(
        pair.beta,
        "add table inet deaf; add chain inet deaf in { type filter hook input priority 0; }; "
          + "add rule inet deaf in udp dport 7112 drop"
      )
      try expect("beta does not receive the heartbeats of alpha", on: pair.alpha, pair)
      try pair.end(pair.beta, by: SIGKILL)
      try pair.wait(for: "beta to be dead") { pair.peer(of: pair.alpha)?.state == .dead }
      #expect(pair.peer(of: pair.alpha)?.hearsUs == nil)
      try pair.start(on: pair.beta)
      try expect("beta does not receive the heartbeats of alpha", on: pair.alpha, pair)
    }
  }
}
