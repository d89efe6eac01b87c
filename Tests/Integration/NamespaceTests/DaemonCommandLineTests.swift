// The command line against a real daemon: the JSON that scripts read, and the exit statuses that they branch on.

import Control
import Drill
import FoundationEssentials
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The command line")
  struct DaemonCommandLineTests {
    /// The JSON that scripts may rely on. It is declared apart from the product's types, so that decoding fails if a key is
    /// renamed or removed.
    private struct PromisedGroup: Decodable {
      struct Address: Decodable {
        let address: String
        let interface: String
        let present: Bool
      }

      let name: String
      let state: String
      let master: String
      let term: UInt64
      let priority: Int
      let effectivePriority: Int
      let virtualAddresses: [Address]
      let reason: String
      let since: String
    }

    private struct PromisedStatus: Decodable {
      let groups: [PromisedGroup]
    }

    /// The completions that bash offers after these words (bash(1), Programmable Completion).
    private func proposals(after words: String..., runtimeDirectory: String) throws -> [Substring] {
      let script = """
        export PATH=\(BatonTests.programs):$PATH BATON_RUNTIME_DIRECTORY=\(runtimeDirectory)
        source <(baton --generate-completion-script bash)
        COMP_WORDS=(\(words.joined(separator: " ")) "")
        COMP_CWORD=\(words.count)
        COMP_LINE="${COMP_WORDS[*]}"
        COMP_POINT=${#COMP_LINE}
        _baton baton "" "\(words.last ?? "")" </dev/null
        printf '%s\\n' "${COMPREPLY[@]}"
        """
      return try Tool.run(["timeout", "10", "bash", "-c", script]).split(separator: "\n")
    }

    @Test("A shell proposes the names in the cluster, and nothing where nobody answers")
    func completions() throws {
      try Cluster.settled { pair in
        let runtime = pair.runtime(of: pair.alpha)
        let groups = try proposals(after: "baton", "handover", runtimeDirectory: runtime)
        #expect(groups.contains("web"))
        let nodes = try proposals(after: "baton", "handover", "web", "--to", runtimeDirectory: runtime)
        #expect(nodes == ["alpha", "beta"])
        #expect(try proposals(after: "baton", "handover", "web", "--to", runtimeDirectory: "/nowhere").isEmpty)
      }
    }

    @Test("The status of a group has every promised key, on master and backup")
    func groupJSON() throws {
      try Cluster.settled { pair in
        for host in pair.hosts {
          let isMaster = host == pair.alpha
          let (status, output) = try pair.baton(host, "status", "web", "--json")
          #expect(status == 0)
          let group = try read(PromisedGroup.self, output)
          #expect(group.name == "web")
          #expect(group.state == (isMaster ? "master" : "backup"))
          #expect(group.master == "alpha")
          #expect(group.term >= 1)
          #expect(group.priority == (isMaster ? 200 : 100))
          #expect(group.effectivePriority == group.priority)
          #expect(group.virtualAddresses.map(\.address) == [Lab.virtualAddress])
          #expect(group.virtualAddresses.map(\.interface) == ["eth0"])
          #expect(group.virtualAddresses.map(\.present) == [isMaster])
          #expect(!group.reason.isEmpty)
          #expect(try #require(Timestamp(group.since)) <= .now)
          let whole = try read(PromisedStatus.self, try pair.baton(host, "status", "--json").output)
          #expect(whole.groups.map(\.term) == [group.term])
        }
      }
    }

    private func read<Value: Decodable>(_ type: Value.Type, _ text: String) throws -> Value {
      try JSONDecoder().decode(type, from: Data(text.utf8))
    }

    @Test("Probes are listed with what they found, and tried step by step")
    func probes() throws {
      struct Promised: Decodable {
        struct Group: Decodable {
          struct History: Decodable { let attempts: Int }
          struct Node: Decodable { let node: String }
          let name: String
          let histories: [History]
          let nodes: [Node]
        }
        let groups: [Group]
      }
      struct Trial: Decodable {
        struct Step: Decodable { let name: String }
        let passed: Bool
        let outcome: String
        let steps: [Step]
      }
      // Nothing listens there.
      let plan = DaemonPlan(probes: "{ http: { http: \"http://127.0.0.1:9/\", interval: 100ms, weight: -1 } }")
      try Cluster.settled(plan) { pair in
        func listed() throws -> Promised {
          try read(Promised.self, try pair.baton(pair.alpha, "probes", "--json").output)
        }
        // A probe that forbids nothing is not waited for before a group is taken.
        try pair.wait(for: "the probe to have been tried") {
          (try? listed())?.groups.first?.histories.contains { $0.attempts > 0 } ?? false
        }
        let list = try listed()
        #expect(list.groups.map(\.name) == ["web"])
        #expect(list.groups.first?.nodes.map(\.node) == ["alpha", "beta"])
        let (status, output) = try pair.baton(pair.alpha, "probe", "http", "--json")
        let trial = try read(Trial.self, output)
        #expect(status == 1 && !trial.passed && trial.steps.isEmpty)
        #expect(trial.outcome == "connection refused")
        let missing = try pair.baton(pair.alpha, "probe", "web/https")
        #expect(missing.status == 1 && missing.output.contains("web/http"), "\(missing)")
      }
    }

    @Test("A handover is asked for on either side; one that cannot be is refused with status 1")
    func handover() throws {
      try Cluster.settled { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let mark = try pair.mark()
        for (host, arguments) in [
          (alpha, ["web", "--to", "gamma"]), (alpha, ["mail"]), (alpha, ["web", "--to", "alpha"]),
          (beta, ["web", "--to", "alpha"]),
        ] {
          let refused = try pair.baton(host, ["handover"] + arguments)
          #expect(refused.status == 1 && refused.output.hasPrefix("baton: "), "\(arguments): \(refused)")
        }
        pair.expectSameMaster(since: mark)

        // The backup fetches it, and keeps it although alpha would preempt.
        let (status, output) = try pair.baton(beta, "handover", "web", "--to", "beta")
        #expect(status == 0 && output.hasPrefix("web moved from alpha to beta in "), "\(output)")
        #expect(pair.has(Lab.virtualAddress, beta) && !pair.has(Lab.virtualAddress, alpha))
        try pair.waitUntilSettled(master: beta)
        try pair.expectToLast("beta keeps the address") {
          pair.group(on: beta)?.state == .master && pair.group(on: alpha)?.state == .backup
        }
        #expect(pair.group(on: alpha)?.term == mark.term + 1)

        // A handover without `--to` moves the group back.
        #expect(try pair.baton(beta, "handover", "web").status == 0)
        try pair.waitUntilSettled(master: alpha)
        #expect(pair.group(on: alpha)?.term == mark.term + 2)
      }
    }

    @Test("Without a daemon the status is 3, and the hint says how to start it")
    func notRunning() throws {
      try Cluster.inLab { pair in
        try pair.write(DaemonPlan(), on: pair.alpha)
        for arguments in [["status"], ["events"], ["handover", "web"], ["maintenance", "on"], ["why", "web"]] {
          let result = try pair.baton(pair.alpha, arguments)
          #expect(result.status == 3, "\(arguments): \(result)")
          #expect(result.output.contains("batond is not running"))
        }
        // The same holds for a daemon that was killed and has left its socket behind.
        try pair.start(on: pair.alpha)
        try pair.wait(for: "the daemon to answer") { pair.status(of: pair.alpha) != nil }
        try pair.end(pair.alpha, by: SIGKILL)
        // The agent, which has the socket, may end a little after the process that started it.
        try pair.wait(for: "the agent to be gone") {
          (try? pair.baton(pair.alpha, "status"))?.status == 3
        }
        #expect(try pair.baton(pair.alpha, "status").output.contains("batond is not running"))
      }
    }

    @Test("Nobody waits for connections that this host does not count")
    func uncountedDrain() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.services = "{ http: { port: 80, servers: [10.77.0.1], forwarding: dr } }"
        for host in pair.hosts { try pair.write(plan, on: host) }
        for host in pair.hosts { try pair.start(on: host) }
        try pair.waitUntilSettled(master: pair.alpha)
        let result = try pair.baton(pair.alpha, "drain", "http", "10.77.0.1", "--wait")
        // A kernel with IPVS counts none, and the drain is over at once.
        let hasIPVS = access("/proc/net/ip_vs", F_OK) == 0
        #expect(result.status == 0 ? hasIPVS : result.output.contains("cannot count the connections"), "\(result)")
      }
    }

    @Test("A server's drain reaches the other node, also one that was away")
    func sharedDrain() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        plan.services = "{ http: { port: 80, servers: [10.77.0.1], forwarding: dr } }"
        for host in pair.hosts { try pair.write(plan, on: host) }
        for host in pair.hosts { try pair.start(on: host) }
        try pair.waitUntilSettled(master: pair.alpha)
        func order(isOn: Bool, on host: Host) throws -> [String]? {
          let request = ServerDrainRequest(
            service: "http",
            group: nil,
            server: "10.77.0.1",
            isOn: isOn,
            seconds: isOn ? 600 : nil
          )
          return try pair.client(of: host).drainServer(request).unconfirmed
        }
        func server(on host: Host) -> ServerReport? {
          (try? pair.client(of: host).services(group: nil))?.groups.first?.services.first?.servers.first
        }
        #expect(try order(isOn: true, on: pair.alpha) == nil)
        #expect(server(on: pair.beta)?.drain?.until != nil)
        try pair.stop(pair.alpha)
        #expect(try order(isOn: false, on: pair.beta) == [pair.alpha.name])
        try pair.start(on: pair.alpha)
        try pair.require("the drain has ended on alpha") { server(on: pair.alpha).map { $0.drain == nil } == true }
        #expect(try #require(server(on: pair.beta)).drain == nil)

        let obstacle = pair.runtime(of: pair.beta) + "/state.json.new"
        try pair.wait(for: "a directory at \(obstacle)") { mkdir(obstacle, 0o700) == 0 }
        let unsaved = try pair.baton(pair.beta, "drain", "http", "10.77.0.1")
        #expect(unsaved.status == 0 && unsaved.output.contains("this may not survive a restart: "), "\(unsaved)")
      }
    }

    @Test("An error fits the terminal, also when the output is redirected")
    func narrowTerminal() throws {
      let command = "stty cols 40 rows 24; \(BatonTests.programs)/baton status --runtime-directory /nowhere >/dev/null"
      let output = try Tool.run(["timeout", "10", "sh", "-c", "script -qc '\(command)' /dev/null </dev/null"])
      #expect(output.contains("batond is not running"))
      #expect(output.split(whereSeparator: \.isNewline).allSatisfy { $0.count <= 40 }, "\(output)")
    }

    @Test("check ends with 0 for a right file, and with 5 for a wrong one, naming every mistake")
    func check() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        let path = pair.configurationPath(on: pair.alpha)
        try pair.write(plan, on: pair.alpha)
        let right = try Cluster.baton(["check", path])
        #expect(right.status == 0 && right.output.contains("A failover takes"), "\(right)")
        #expect(!right.output.contains("Group web"))
        #expect(try Cluster.baton(["check", "--verbose", path]).output.contains("Group web"))

        plan.interval = "soon"
        plan.virtualAddresses = ["10.77.0.100"]
        try pair.write(plan, on: pair.alpha)
        let wrong = try Cluster.baton(["check", path])
        let mistakes = wrong.output.split(separator: "\n").filter { $0.hasPrefix(path + ":") }
        #expect(wrong.status == 5 && mistakes.count == 2, "\(wrong)")
      }
    }
  }
}
