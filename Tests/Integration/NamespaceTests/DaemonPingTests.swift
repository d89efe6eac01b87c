// Real daemons whose heartbeats do not arrive while the VIP is served.

import Control
import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("Blocked heartbeats")
  struct DaemonPingTests {
    private func expectBlocked(_ pair: Cluster<DaemonPlan>) throws {
      try pair.wait(for: "beta to say that heartbeats are blocked") {
        pair.group(on: pair.beta)?.heartbeatsBlocked == true
      }
      try pair.expectToLast("beta stays backup", for: .milliseconds(800)) {
        pair.group(on: pair.beta)?.state == .backup
      }
      #expect(pair.group(on: pair.beta)?.master == pair.alpha.name)
      #expect(pair.events(of: pair.beta).count { $0.kind == "blocked" } == 1)
    }

    @Test("A firewall causes no takeover, and a power-off then does", arguments: ["IPv4", "IPv6", "virtual MAC"])
    func firewall(kind: String) throws {
      var plan = DaemonPlan()
      plan.pingsVIP = true
      if kind == "IPv6" { plan.virtualAddresses = ["fd00:77::100/64"] }
      if kind == "virtual MAC" { plan.virtualRouter = 51 }
      try Cluster.settled(plan) { pair in
        try pair.inject(.heartbeatsBlocked)
        try expectBlocked(pair)
        #expect(pair.events(of: pair.beta).has("blocked", ["node": "alpha"]))
        #expect(pair.group(on: pair.beta)?.warnings.contains(GroupReport.blockedHeartbeats(of: "alpha")) == true)
        try pair.inject(.powerOff(pair.alpha))
        try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
      }
    }

    @Test("Six groups stay within a firewall's limit of five echoes a second")
    func rateLimit() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.pingsVIP = true
        let more = (1...5).map {
          "  web\($0): { virtual-addresses: [10.77.0.11\($0)/24 on eth0], priority: { alpha: 200, beta: 100 } }\n"
        }
        for host in pair.hosts {
          try Files.write(
            plan.text(for: host, in: pair.lab) + "\n" + more.joined(),
            to: pair.configurationPath(on: host)
          )
          try pair.start(on: host)
        }
        let groups = { pair.status(of: pair.beta)?.groups ?? [] }
        try pair.wait(for: "alpha to serve all groups") { groups().count { $0.master == pair.alpha.name } == 6 }
        try filterEchoes("limit rate over 5/second counter drop", on: pair.alpha, pair)
        try pair.inject(.heartbeatsBlocked)
        try pair.wait(for: "beta to find all groups served") { groups().count { $0.heartbeatsBlocked == true } == 6 }
        try pair.expectToLast("beta stays backup", for: .seconds(2)) { groups().allSatisfy { $0.state == .backup } }
        let limit = pair.ruleset(of: pair.alpha).split(separator: "\n").first { $0.contains("limit rate") }
        #expect(limit?.contains("counter packets 0 ") == true)
      }
    }

    @Test("Diagnose names a peer that answers no ping, for as long as that lasts")
    func droppedEchoes() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.pingsVIP = true
        try filterEchoes("drop", on: pair.alpha, pair)
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.wait(for: "beta to miss the echoes") { pair.peer(of: pair.beta)?.unansweredEchoes == ["eth0"] }
        #expect(try pair.diagnose(on: pair.beta).output.contains("alpha answers no ping on eth0"))
        #expect(pair.peer(of: pair.alpha)?.unansweredEchoes == nil)
        _ = try pair.nft(pair.alpha, "delete table inet echoes")
        try pair.reload(pair.beta)
        try pair.wait(for: "an echo to arrive") { pair.peer(of: pair.beta).map { $0.unansweredEchoes == nil } == true }
      }
    }

    private func filterEchoes(_ verdict: String, on host: Host, _ pair: Cluster<DaemonPlan>) throws {
      _ = try pair.nft(
        host,
        "add table inet echoes; add chain inet echoes input { type filter hook input priority 0; }; "
          + "add rule inet echoes input icmp type echo-request \(verdict)"
      )
    }

    @Test("A node with another cluster name finds the master whose heartbeats take another link")
    func misspelt() throws {
      try Cluster.inLab(paths: 2) { pair in
        var plan = DaemonPlan()
        plan.pingsVIP = true
        plan.nodeAddresses = pair.hosts.map { [$0.addresses[1]] }
        try pair.write(plan, on: pair.alpha)
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to serve") { pair.has(Lab.virtualAddress, pair.alpha) }
        plan.cluster = "lba"
        try pair.write(plan, on: pair.beta)
        try pair.start(on: pair.beta)
        try expectBlocked(pair)
      }
    }
  }
}
