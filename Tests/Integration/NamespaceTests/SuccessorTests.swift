// Three real nodes do what their status predicts.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite struct SuccessorTests {
    /// Gamma wins by its greater address, or because beta lacks an interface.
    @Test(arguments: [false, true])
    func `the successor that diagnose names takes over`(lacksInterface: Bool) throws {
      try Cluster.inLab(size: 3) { pair in
        let (hosts, gamma) = (pair.hosts, pair.hosts[2])
        var plan = DaemonPlan()
        plan.priorities = [200, lacksInterface ? 150 : 100, 100]
        plan.virtualAddresses += ["10.9.0.10/24 on v9"]
        for host in hosts {
          try pair.ip(host.namespace, "link", "add", "v9", "type", "veth", "peer", "name", "w9")
          for interface in ["v9", "w9"] { try pair.ip(host.namespace, "link", "set", interface, "up") }
          try pair.write(plan, on: host)
        }
        for host in hosts { try pair.start(on: host) }
        try pair.waitUntilSettled(master: pair.alpha)
        if lacksInterface { try pair.ip(pair.beta.namespace, "link", "del", "v9") }
        for host in hosts {
          try pair.wait(for: "the ranks on \(host.name)") {
            pair.group(on: host)?.nodes.map(\.rank) == [1, 3, 2] && pair.status(of: host)?.safeToStop == true
          }
          #expect(try pair.diagnose(on: host).output.contains("if alpha fails now, gamma takes over"))
        }
        #expect(try packageWarnings("stop", pair.alpha, pair) == "")

        let before = try pair.lastEvent(of: pair.beta)
        try pair.end(pair.alpha, by: SIGKILL)
        try pair.wait(for: "gamma to take over") {
          pair.has(Lab.virtualAddress, gamma) && pair.group(on: pair.beta)?.master == "gamma"
        }
        #expect(try !pair.journal(of: pair.beta, since: before).contains { $0.kind == "transition" })
        #expect(pair.group(on: pair.beta)?.stopObstacle == .noMajority)
        #expect(pair.group(on: gamma)?.stopObstacle == (lacksInterface ? .noStandby : .noMajority))
        let warning = lacksInterface ? "group web has no standby" : "group web has no voter to spare"
        let (stop, restart) = (try packageWarnings("stop", gamma, pair), try packageWarnings("restart", gamma, pair))
        #expect(stop.contains("\(warning), so its VIPs go down when batond stops"))
        #expect(restart.contains("\(warning), so its VIPs are down while batond restarts"))
      }
    }

    @Test func `a master knows that its standby would have no majority`() throws {
      try Cluster.inLab(size: 3) { pair in
        let (hosts, gamma) = (pair.hosts, pair.hosts[2])
        var plan = DaemonPlan()
        plan.priorities = [200, 150, 100]
        for host in hosts { try pair.write(plan, on: host) }
        for host in hosts { try pair.start(on: host) }
        try pair.waitUntilSettled(master: pair.alpha)
        try pair.wait(for: "a voter to spare") { pair.status(of: pair.alpha)?.safeToStop == true }

        try pair.inject(.oneWay(from: pair.beta, to: gamma))
        try pair.wait(for: "alpha to know") { pair.group(on: pair.alpha)?.stopObstacle == .noMajority }
        #expect(pair.group(on: pair.alpha)?.votes?.others.first { $0.node == "beta" }?.unreached == ["gamma"])
        #expect(try pair.diagnose(on: pair.alpha).status == 1)
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 1)

        try pair.heal()
        try pair.wait(for: "the voter to be back") { pair.status(of: pair.alpha)?.safeToStop == true }
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 0)
      }
    }

    @Test func `every node sees that one has no quorum`() throws {
      try Cluster.inLab(size: 3) { pair in
        var plan = DaemonPlan()
        plan.priorities = [200, 100]
        for host in pair.hosts {
          plan.safety = host == pair.beta ? "available" : nil
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        func differing() -> [Int?] {
          pair.hosts.map { pair.status(of: $0)?.nodes.count { $0.configurationMatches == false } }
        }
        try pair.wait(for: "the difference to show") { differing() == [1, 2, 1] }
        #expect(pair.status(of: pair.alpha)?.configuration == pair.status(of: pair.beta)?.configuration)
        try pair.write(plan, on: pair.beta)
        try pair.reload(pair.beta)
        try pair.wait(for: "the files to agree") { differing() == [0, 0, 0] }
      }
    }

    private func packageWarnings(_ action: String, _ host: Host, _ pair: Cluster<DaemonPlan>) throws -> String {
      let script = #"PATH=$1:$PATH; . "${2%/Tests/*}/etc/packaging/services.sh"; announce "$4" batond "$3" 2>&1"#
      return try Tool.run(["sh", "-c", script, "sh", BatonTests.programs, #filePath, pair.runtime(of: host), action])
    }
  }
}
