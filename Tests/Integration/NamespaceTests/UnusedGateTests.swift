// A node with `gate: false` on a host whose saved firewall has gates.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite struct UnusedGateTests {
    @Test func `each firewall reload loses the gates that block the VIP, and keeps all other tables`() throws {
      var saved = ""
      try Cluster.settled { pair in saved = pair.ruleset(of: pair.beta) }
      try #require(saved.contains("table arp baton-lab"))
      let renamed = saved.replacing("baton-lab", with: "baton-old")
      let foreign = saved.replacing("baton-lab", with: "baton-db").replacing(Lab.virtualAddress, with: "10.77.0.200")
      var plan = DaemonPlan()
      plan.isGated = false
      try Cluster.settled(plan) { pair in
        let file = pair.alpha.directory + "/rules"
        let rules = ["flush ruleset", saved, renamed, foreign, "add table inet mine", ""]
        try Files.write(rules.joined(separator: "\n"), to: file)
        let mark = try pair.mark()
        for _ in 1...3 {
          try pair.nft(pair.alpha, "-f", file)
          try pair.wait(for: "the gates to be removed") {
            guard let tables = try? pair.nft(pair.alpha, "list", "tables") else { return false }
            return !tables.contains("baton-lab") && !tables.contains("baton-old")
          }
        }
        #expect(pair.ruleset(of: pair.alpha).contains("table arp baton-db"))
        #expect(pair.ruleset(of: pair.alpha).contains("table inet mine"))
        pair.expectSameMaster(since: mark)
      }
    }
  }
}
