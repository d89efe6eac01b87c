// Real daemons whose heartbeats do not arrive while the VIP is served.

import Control
import Testbed
import Testing

extension BatonTests {
  @Suite("Blocked heartbeats")
  struct DaemonPingTests {
    private func expectBlocked(_ pair: DaemonPair) throws {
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
      var plan: DaemonPlan = DaemonPlan()
      plan.pingsVIP = true
      if kind == "IPv6" { plan.virtualAddresses = ["fd00:77::100/64"] }
      if kind == "virtual MAC" { plan.virtualRouter = 51 }
      try DaemonPair.settled(plan) { pair in
        try pair.lab.inject(.heartbeatsBlocked)
        try expectBlocked(pair)
        #expect(try pair.baton(pair.beta, "status").output.contains("heartbeats from alpha are blocked"))
        try pair.lab.inject(.powerOff(pair.alpha))
        try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
      }
    }

    @Test("A node with another cluster name finds the master whose heartbeats take another link")
    func misspelt() throws {
      try DaemonPair.inLab(paths: 2) { pair in
        var plan: DaemonPlan = DaemonPlan()
        plan.pingsVIP = true
        plan.nodeAddresses = pair.lab.hosts.map { [$0.addresses[1]] }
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
