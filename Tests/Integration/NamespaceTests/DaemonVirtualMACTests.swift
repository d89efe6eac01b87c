// A MAC address that moves along, with real daemons: what a client knows stays right through handovers, deaths and hangs, and no
// host speaks from it that does not serve.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("A virtual MAC address")
  struct DaemonVirtualMACTests {
    private static let mac = "00:00:5e:00:01:33"

    private static var plan: DaemonPlan {
      var plan = DaemonPlan()
      plan.virtualRouter = 51
      return plan
    }

    private func interfaces(_ pair: Cluster<DaemonPlan>, _ host: Host) -> [String] {
      let lines = (try? pair.ip(host.namespace, "-o", "link", "show", "type", "macvlan")) ?? ""
      return lines.split(separator: "\n").map { line in
        String(line.split(separator: " ").dropFirst().first?.prefix { $0 != "@" } ?? "")
      }
    }

    /// The port of the switch behind which it last heard the MAC address.
    private func port(_ pair: Cluster<DaemonPlan>) -> String? {
      let command = ["ip", "netns", "exec", pair.lab.networkSwitch.namespace, "bridge", "fdb", "show"]
      let line = (try? Tool.run(command))?.split(separator: "\n").first { $0.hasPrefix(Self.mac) }
      return line?.split(separator: " ").dropFirst(2).first.map(String.init)
    }

    private func isReached(_ pair: Cluster<DaemonPlan>) -> Bool {
      let ping = ["ip", "netns", "exec", pair.lab.clientNamespace, "ping", "-c", "1", "-W", "1", Lab.virtualAddress]
      return (try? Tool.run(ping)) != nil
    }

    private func expect(
      _ pair: Cluster<DaemonPlan>,
      on host: Host,
      sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
      let other = host == pair.alpha ? pair.beta : pair.alpha
      try pair.wait(for: "the client to reach \(host.name)", sourceLocation: sourceLocation) {
        isReached(pair) && port(pair) == "\(host.name)0" && interfaces(pair, host) == ["vmac0"]
          && interfaces(pair, other).isEmpty
      }
    }

    @Test("The client's entry stays right without a word to the client, and no other host has the interface")
    func moves() throws {
      try Cluster.settled(Self.plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(isReached(pair))
        let entry = { try pair.ip(pair.lab.clientNamespace, "neigh", "show", Lab.virtualAddress) }
        #expect(try entry().contains("lladdr \(Self.mac)"))
        // From now on the client ignores announcements.
        try pair.ip(
          pair.lab.clientNamespace,
          "neigh",
          "replace",
          Lab.virtualAddress,
          "lladdr",
          Self.mac,
          "dev",
          "eth0",
          "nud",
          "permanent"
        )
        try expect(pair, on: alpha)
        #expect(pair.group(on: alpha)?.warnings == [])
        #expect(pair.group(on: beta)?.virtualAddresses.map(\.virtualMAC) == [Self.mac])
        let address = try #require(pair.group(on: alpha)?.virtualAddresses.first)
        #expect(address.interface == "eth0" && address.virtualMAC == Self.mac)

        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try expect(pair, on: beta)

        // The guardian removes what a hung agent has, and the agent finds nothing when it wakes up.
        let agent = try pair.agent(of: beta)
        kill(agent, SIGSTOP)
        try expect(pair, on: alpha)
        kill(agent, SIGCONT)
        // That was a hiccup, so beta gets the group back.
        try pair.waitUntilSettled(master: beta)
        try expect(pair, on: beta)
        #expect(try pair.baton(beta, "handover", "web").status == 0)
        try expect(pair, on: alpha)

        // A dead agent's place is taken by the guardian, then by the next agent.
        kill(try pair.agent(of: alpha), SIGKILL)
        try pair.waitUntilSettled(master: alpha)
        try expect(pair, on: alpha)

        try pair.end(alpha, by: SIGTERM)
        try expect(pair, on: beta)
        #expect(try pair.ip(alpha.namespace, "link", "show", "eth0").contains("eth0"))
      }
    }

    @Test("A host whose agent and guardian are gone says nothing from there, and the next agent clears up")
    func silence() throws {
      var plan = Self.plan
      plan.preempt = false
      plan.allowsRideThrough = false
      try Cluster.settled(plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.end(alpha, by: SIGKILL)
        try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master && isReached(pair) }
        #expect(interfaces(pair, alpha) == ["vmac0"])
        for _ in 0..<5 {
          // Programs and people go on.
          for target in ["224.0.0.1", "10.77.0.9", "ff02::1"] {
            _ = try? Tool.run([
              "ip", "netns", "exec", alpha.namespace, "ping", "-c", "1", "-W", "1", "-I", "vmac0", target,
            ])
          }
          #expect(port(pair) == "beta0" && isReached(pair))
        }
        try pair.start(on: alpha)
        try pair.waitUntilSettled(master: beta)
        try expect(pair, on: beta)
        #expect(pair.log(of: alpha).contains("of a previous run: mac \(Self.mac) on eth0"))
      }
    }

    @Test("Whatever somebody does to the interface, the address stays or moves, and is reached")
    func repair() throws {
      try Cluster.settled(Self.plan) { pair in
        let alpha = pair.alpha
        for change in [["set", "vmac0", "down"], ["set", "vmac0", "address", "02:00:00:00:00:09"], ["del", "vmac0"]] {
          try Tool.run(["ip", "-n", alpha.namespace, "link"] + change)
          try expect(pair, on: alpha)
          #expect(try pair.ip(alpha.namespace, "link", "show", "vmac0").contains(Self.mac))
        }
        try pair.wait(for: "the journal") {
          pair.events(of: alpha).matching("routes", ["entry": "mac \(Self.mac) on eth0", "cause": nil])
            .contains { $0.level == .warning }
        }
        // The cable is pulled, and comes back.
        try pair.ip(alpha.namespace, "link", "set", "eth0", "down")
        try expect(pair, on: pair.beta)
        try pair.ip(alpha.namespace, "link", "set", "eth0", "up")
        try expect(pair, on: alpha)
      }
    }

    @Test("A reload gives it to addresses that are served, and takes it back")
    func reload() throws {
      var plan = DaemonPlan()
      try Cluster.settled(plan) { pair in
        let mark = try pair.mark()
        let entry = { (try? pair.ip(pair.lab.clientNamespace, "neigh", "show", Lab.virtualAddress)) ?? "" }
        for router in [51, nil] {
          plan.virtualRouter = router
          for host in pair.hosts {
            try pair.write(plan, on: host)
            try pair.reload(host)
          }
          try pair.wait(for: "the client to learn it") {
            isReached(pair) && entry().contains(Self.mac) == (router != nil)
          }
          #expect(interfaces(pair, pair.alpha) == (router == nil ? [] : ["vmac0"]))
        }
        pair.expectSameMaster(since: mark)
      }
    }
  }
}
