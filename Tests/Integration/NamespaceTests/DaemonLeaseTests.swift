// Tests a master that dies, hangs or is tampered with: which host then answers, what the survivors report, and what remains
// on the host.

import Drill
import Election
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The lease on a host")
  struct DaemonLeaseTests {
    private static let address = Lab.virtualAddress

    @Test("An agent that is killed is replaced; both hosts tell what happened")
    func agentKilled() throws {
      var plan = DaemonPlan()
      plan.preempt = false
      plan.allowsRideThrough = false
      try Cluster.settled(plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let agent = try pair.agent(of: alpha)
        kill(agent, SIGKILL)
        try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master }
        try pair.wait(for: "alpha to take part again") {
          pair.status(of: alpha).map { $0.lease.agent != Int(agent) && $0.groups.first?.state == .backup } ?? false
        }
        #expect(!pair.has(Self.address, alpha) && pair.has(Self.address, beta))
        #expect(pair.group(on: beta)?.reason == Reason.masterDied(node: "alpha").description)
        let there = try pair.client(of: beta).why(group: "web").transitions
        #expect(there.has("peer", ["node": "alpha", "became": "released"]))
        let (_, here) = try pair.baton(alpha, "why", "web")
        #expect(here.contains("(pid \(agent)) was killed by signal 9 (SIGKILL)"), "\(here)")
        #expect(here.contains("its VIPs were removed and 1 death notice"), "\(here)")
        let story = try #require(pair.events(of: alpha).first { $0.kind == "agent" })
        #expect(story.fields["pid"] == "\(agent)" && story.fields["obituaries"] == "1")
      }
    }

    @Test("A guardian that is killed is replaced, and nothing else changes")
    func guardianKilled() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        let guardian = try #require(pair.status(of: pair.alpha)?.lease.guardian)
        kill(pid_t(guardian), SIGKILL)
        try pair.wait(for: "another guardian") {
          pair.status(of: pair.alpha)?.lease.guardian.map { $0 != guardian } ?? false
        }
        pair.expectSameMaster(since: mark)
        try pair.wait(for: "the journal to say so") {
          pair.events(of: pair.alpha).contains { $0.kind == "guardian" && $0.fields["pid"] == "\(guardian)" }
        }
        // The new one is a guardian like the first.
        kill(try pair.agent(of: pair.alpha), SIGKILL)
        try pair.wait(for: "the new guardian to have another agent started") {
          pair.events(of: pair.alpha).contains { $0.kind == "agent" }
        }
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }

    @Test("An agent that hangs is released, then killed and replaced")
    func agentHung() throws {
      var plan = DaemonPlan()
      plan.preempt = false
      plan.allowsRideThrough = false
      try Cluster.settled(plan) { pair in
        let agent = try pair.agent(of: pair.alpha)
        kill(agent, SIGSTOP)
        try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
        try pair.wait(for: "the address to be gone from alpha") { !pair.has(Self.address, pair.alpha) }
        try pair.wait(for: "the hung agent to be replaced") {
          pair.status(of: pair.alpha).map { $0.lease.agent != Int(agent) && $0.groups.first?.state == .backup }
            ?? false
        }
        let history = try pair.client(of: pair.alpha).why(group: "web").transitions
        let death = try #require(history.matching("agent", ["pid": "\(agent)"]).first)
        #expect(death["end"]?.contains("did not respond") == true)
      }
    }

    @Test(
      "A gate that somebody flushes away comes back; the rules of others stay, and an orderly end leaves only those"
    )
    func flushedRuleset() throws {
      try Cluster.settled { pair in
        let alpha = pair.alpha
        let mark = try pair.mark()
        #expect(pair.ruleset(of: alpha).contains("table ip baton"))
        try pair.nft(alpha, "flush", "ruleset")
        try pair.nft(alpha, "add", "table", "inet", "mine")
        try pair.wait(for: "the gate to be back") { pair.ruleset(of: alpha).contains("table ip baton") }
        try pair.wait(for: "the journal to say so") { pair.events(of: alpha).contains { $0.kind == "lease" } }
        pair.expectSameMaster(since: mark)
        #expect(pair.has(Self.address, alpha))
        #expect(pair.ruleset(of: alpha).contains("table inet mine"))
        try pair.end(alpha, by: SIGTERM)
        #expect(pair.ruleset(of: alpha).trimmed.hasPrefix("table inet mine"))
        #expect(!pair.ruleset(of: alpha).contains("baton"))
      }
    }

    @Test("Rules that were saved on the standby are loaded on the master: it stays one, and answers")
    func savedRuleset() throws {
      try Cluster.settled { pair in
        let alpha = pair.alpha
        let saved = alpha.directory + "/rules"
        try Files.write("flush ruleset\n" + pair.ruleset(of: pair.beta), to: saved)
        let mark = try pair.mark()
        for round in 1...3 {
          try pair.nft(alpha, "-f", saved)
          try pair.wait(for: "the address to be open again, time \(round)") {
            (try? pair.nft(alpha, "list", "set", "ip", "baton-lab", "held"))?.contains(Self.address) ?? false
          }
        }
        pair.expectSameMaster(since: mark)
        // A standby looks after its own as well.
        try pair.nft(pair.beta, "flush", "ruleset")
        try pair.wait(for: "beta's gate to be back") { pair.ruleset(of: pair.beta).contains("table ip baton-lab") }
      }
    }

    @Test(
      "Two clusters on the same hosts leave each other alone; a second daemon that wants what the first has is refused"
    )
    func twoClusters() throws {
      var other = DaemonPlan()
      (other.cluster, other.port, other.virtualAddresses) = ("db", 7113, ["10.77.0.200/24"])
      try Cluster.settled { pair in
        let mark = try pair.mark()
        let alpha = pair.alpha
        func second(_ plan: DaemonPlan, _ body: (String) throws -> Void) throws {
          let directory = alpha.directory + "/second"
          try Files.makeDirectory(directory)
          try Files.write(plan.text(for: alpha, in: pair.lab), to: directory + "/baton.yaml")
          try Files.write(Files.text(of: alpha.directory + "/key") ?? "", to: directory + "/key", mode: 0o600)
          try body(directory)
        }
        try second(other) { directory in
          let daemon = try pair.startProgram(
            [BatonTests.programs + "/batond", "--config", directory + "/baton.yaml", "--runtime-directory", directory],
            on: alpha
          )
          try pair.wait(for: "both addresses") {
            pair.has(Self.address, alpha) && pair.has("10.77.0.200", alpha)
          }
          try pair.expectToLast("both gates are there") {
            pair.ruleset(of: alpha).contains("table ip baton-db")
              && pair.ruleset(of: alpha).contains("table ip baton-lab")
          }
          #expect(!pair.log(of: alpha).contains("lease"))
          daemon.signal(SIGTERM)
          #expect(daemon.waitForEnd(atMost: .seconds(15)))
        }
        var sameAddress = other
        sameAddress.virtualAddresses = DaemonPlan().virtualAddresses
        var sameCluster = other
        sameCluster.cluster = DaemonPlan().cluster
        for (plan, reason) in [
          (sameAddress, "belongs to baton-lab on this host"), (sameCluster, "is running for cluster lab"),
        ] {
          try second(plan) { directory in
            let refusal = try pair.batond(alpha, in: directory)
            #expect(refusal.status == 1 && refusal.output.contains(reason), "\(refusal.output)")
          }
        }
        pair.expectSameMaster(since: mark)
        #expect(pair.has(Self.address, alpha))
      }
    }

    @Test("Without a gate the kernel removes the address of a host whose daemon is gone")
    func lifetime() throws {
      var plan = DaemonPlan()
      plan.isGated = false
      plan.preempt = false
      try Cluster.settled(plan) { pair in
        #expect(pair.status(of: pair.alpha)?.lease.gate == .off)
        #expect(!pair.ruleset(of: pair.alpha).contains("baton"))
        try pair.end(pair.alpha, by: SIGKILL)
        #expect(pair.has(Self.address, pair.alpha))
        // 3 s, and up to 0.7 s that the kernel takes.
        try pair.wait(for: "the kernel to remove the address") { !pair.has(Self.address, pair.alpha) }
        try pair.wait(for: "beta to be master") { pair.group(on: pair.beta)?.state == .master }
      }
    }

    @Test("The address of a host whose daemon is gone does not outlast a firewall reload for long")
    func flushWithoutDaemon() throws {
      try Cluster.settled { pair in
        try pair.end(pair.alpha, by: SIGKILL)
        try pair.nft(pair.alpha, "flush", "ruleset")
        // 3.7 s, and some room for a busy machine.
        try pair.wait(for: "the kernel to remove the address", atMost: .seconds(5)) {
          !pair.has(Self.address, pair.alpha)
        }
      }
    }

    @Test("A second daemon on the same directory is refused, and touches nothing")
    func secondDaemon() throws {
      try Cluster.settled { pair in
        let mark = try pair.mark()
        let pidFile = pair.runtime(of: pair.alpha) + "/batond.pid"
        let pid = Files.text(of: pidFile)
        #expect(pid.map { $0.trimmed } == "\(try pair.daemon(on: pair.alpha).pid)")
        let rules = pair.ruleset(of: pair.alpha)
        let second = try pair.batond(pair.alpha)
        #expect(second.status == 1, "\(second.output)")
        #expect(Files.text(of: pidFile) == pid)
        #expect(pair.ruleset(of: pair.alpha).contains("table ip baton") == rules.contains("table ip baton"))
        pair.expectSameMaster(since: mark)
        #expect(pair.has(Self.address, pair.alpha))
        try pair.end(pair.alpha, by: SIGTERM)
        #expect(access(pidFile, F_OK) != 0)
      }
    }

    @Test("A daemon warns that --user has no effect with --helper")
    func ignoredUser() throws {
      try Cluster.settled { pair in
        let directory = pair.alpha.directory + "/second"
        try Files.makeDirectory(directory)
        let command: [String] = [
          "\(BatonTests.programs)/batond", "--config", "\(directory)/baton.yaml", "--runtime-directory", directory,
          "--helper", "\(directory)/helper", "--user", "nobody",
        ]
        let daemon = try pair.startProgram(command, on: pair.alpha)
        defer { daemon.kill(.everything) }
        try pair.wait(for: "the warning") { Files.text(of: daemon.logPath)?.contains("--user has no effect") == true }
      }
    }

    @Test("A daemon that begins while its predecessor ends waits for it")
    func successor() throws {
      try Cluster.settled { pair in
        let alpha = pair.alpha
        let command = [
          BatonTests.programs + "/batond", "--config", pair.configurationPath(on: alpha), "--runtime-directory",
          pair.runtime(of: alpha),
        ]
        let successor = try pair.startProgram(command, on: alpha)
        let predecessor = Int(try pair.agent(of: alpha))
        try pair.wait(for: "the successor's agent") { successor.family.count > 3 }
        try pair.daemon(on: alpha).signal(SIGTERM)
        try pair.wait(for: "the successor to serve") {
          pair.status(of: alpha).map { $0.lease.agent != predecessor } ?? false
        }
        try pair.waitUntilSettled(master: alpha)
        successor.signal(SIGTERM)
        #expect(successor.waitForEnd(atMost: .seconds(15)))
      }
    }
  }
}

extension String {
  /// Without white space at the end.
  fileprivate var trimmed: String { String(reversed().drop(while: \.isWhitespace).reversed()) }
}
