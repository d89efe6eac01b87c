// A rolling reload: for a while two hosts have different names for one group, and still one of them answers.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Configurations that disagree")
  struct DaemonDisagreementTests {
    @Test("A group that is renamed on one host after the other stays where it is, and both hosts say what disagrees")
    func renamed() throws {
      try Cluster.settled { pair in
        var plan = DaemonPlan()
        plan.group = "www"
        try pair.write(plan, on: pair.alpha)
        try pair.reload(pair.alpha)
        try pair.wait(for: "both hosts to see the other name") { pair.hosts.allSatisfy { disagrees($0, pair) } }
        try pair.expectToLast("only alpha has the address") {
          pair.has(Lab.virtualAddress, pair.alpha) && !pair.has(Lab.virtualAddress, pair.beta)
        }
        for (host, other) in [(pair.alpha, "beta"), (pair.beta, "alpha")] {
          #expect(pair.loggedEvents(of: host).has("configuration", ["node": other, "address": Lab.virtualAddress]))
        }

        try pair.write(plan, on: pair.beta)
        try pair.reload(pair.beta)
        try pair.wait(for: "both hosts to agree") { !pair.hosts.contains { disagrees($0, pair) } }
        #expect(pair.has(Lab.virtualAddress, pair.alpha) && !pair.has(Lab.virtualAddress, pair.beta))
        #expect(pair.hosts.map { pair.group(on: $0)?.master } == ["alpha", "alpha"])
        #expect(try pair.journal(of: pair.alpha).allSatisfy { $0.kind != "addresses" }, "the address was never gone")
      }
    }

    @Test("A VIP that only the master's file has is lost by no planned move, and by a stop with a warning")
    func missingAddress() throws {
      try Cluster.settled { pair in
        let (alpha, beta): (Host, Host) = (pair.alpha, pair.beta)
        let extra: String = Lab.virtualAddress.split(separator: ".").dropLast().joined(separator: ".") + ".140"
        var plan = DaemonPlan()
        plan.virtualAddresses.append(extra + "/24")
        try pair.write(plan, on: alpha)
        try pair.reload(alpha)
        try pair.wait(for: "both hosts to see what beta lacks") {
          pair.hosts.allSatisfy { pair.group(on: $0)?.nodes.last?.missingAddresses == extra }
        }
        #expect(pair.group(on: alpha)?.nodes.last?.missingRanges == [AddressRangeReport(first: extra, last: extra)])
        for (onDisk, obstacle) in [(DaemonPlan(), nil), (plan, "missing-addresses")] as [(DaemonPlan, String?)] {
          try pair.write(onDisk, on: alpha)
          _ = try pair.baton(alpha, "reload", "--check")
          #expect(pair.group(on: alpha)?.stopObstacle?.rawValue == obstacle)
        }
        let refused: [(Host, [String])] = [
          (alpha, ["handover", "web"]), (beta, ["handover", "web"]), (alpha, ["maintenance", "on", "--wait"]),
        ]
        for (host, command) in refused {
          let (status, output): (Int, String) = try pair.baton(host, command)
          #expect(status == 1 && output.contains("beta, whose configuration lacks \(extra)"), "\(output)")
        }
        #expect(try pair.baton(alpha, "maintenance", "off").status == 0)
        #expect(pair.has(extra, alpha) && pair.has(Lab.virtualAddress, alpha))

        try pair.end(alpha, by: SIGTERM)
        try pair.wait(for: "beta to serve, and both to warn") {
          pair.has(Lab.virtualAddress, beta)
            && pair.hosts.allSatisfy {
              pair.loggedEvents(of: $0).has("configuration", ["node": "beta", "addresses": extra])
            }
        }

        // Without preemption alpha stays a standby that has a VIP of its own.
        plan.preempt = false
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha)
        try pair.wait(for: "alpha to miss the VIP") { pair.group(on: alpha)?.virtualAddresses.last?.unserved == true }
        let group = try #require(pair.group(on: alpha))
        #expect(group.master == "beta")
        #expect(group.virtualAddresses.filter { $0.unserved == true }.map(\.address) == [extra])

        plan.preempt = true
        for host in [beta, alpha] {
          try pair.write(plan, on: host)
          try pair.reload(host)
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.wait(for: "beta to serve both") { pair.has(extra, beta) && pair.isHeld(by: beta) }
        for host in pair.hosts {
          #expect(pair.group(on: host)?.nodes.first?.failbackHeld == true)
        }
      }
    }

    /// Whether a host says that the other one has the group's address under another name.
    private func disagrees(_ host: Host, _ pair: Cluster<DaemonPlan>) -> Bool {
      pair.group(on: host)?.nodes.contains { $0.elsewhere == Lab.virtualAddress } ?? false
    }
  }
}
