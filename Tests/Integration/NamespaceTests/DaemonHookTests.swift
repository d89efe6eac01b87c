// Tests the hooks of real daemons, with scripts that log their calls.

import Base
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Hooks")
  struct DaemonHookTests {
    /// A script on a host.
    private func script(_ name: String, _ body: String, on host: Host) throws -> String {
      let path = host.directory + "/" + name
      try Files.write("#!/bin/sh\n\(body)\n", to: path, mode: 0o755)
      return path
    }

    private func plan(hooks: String) -> DaemonPlan {
      var plan = DaemonPlan()
      plan.hooks = hooks
      return plan
    }

    /// Starts a pair whose hosts have hooks of their own directories.
    private func settled(_ hooks: (Host) throws -> String, _ body: (Cluster<DaemonPlan>) throws -> Void) throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try pair.write(plan(hooks: try hooks(host)), on: host)
          try pair.start(on: host)
          // Beta must not overtake alpha, or it would be master first and run more hooks.
          try pair.wait(for: "the agent's status") { pair.group(on: host) != nil }
        }
        try pair.waitUntilSettled(master: pair.alpha)
        try body(pair)
      }
    }

    /// The lines that a host's hooks wrote.
    private func heard(_ host: Host) -> [String] {
      (Files.text(of: host.directory + "/heard") ?? "").split(separator: "\n").map(String.init)
    }

    @Test("The master learns that the standby's hook cannot run, and of its repair")
    func cannotRun() throws {
      try settled({ "{ before-promote: [\(try script("hook", "true", on: $0))] }" }) { pair in
        chmod(pair.beta.directory + "/hook", 0o644)
        try pair.wait(for: "the periodic test") { pair.group(on: pair.alpha)?.nodes.last?.lacksPrograms == true }
        #expect(pair.group(on: pair.alpha)?.standbys.isEmpty == true)
        #expect(try pair.diagnose(on: pair.alpha).status != 0)
        #expect(pair.events(of: pair.beta).has("program", ["became": "failing"]))
        chmod(pair.beta.directory + "/hook", 0o755)
        try pair.reload(pair.beta)
        try pair.wait(for: "a standby") { pair.group(on: pair.alpha)?.standbys.count == 1 }
      }
    }

    @Test("Scripts without `#!` run, and a state hook hears which probes fail")
    func plainScripts() throws {
      try Cluster.inLab { pair in
        let (alpha, directory) = (pair.alpha, pair.alpha.directory)
        let hook = #"echo "$1 [$BATON_FAILING_PROBES] $BATON_ADDED_PRIORITY" >> \#(directory)/heard"#
        for (name, text) in [("hook", hook), ("check", "\n#!/bin/sh\ntrue")] {
          try Files.write(text + "\n", to: "\(directory)/\(name)")
          chmod("\(directory)/\(name)", 0o755)
        }
        var plan = DaemonPlan()
        plan.probes =
          "{ own: { exec: [\(directory)/check], user: root }, "
          + "other: { listener: 81, on-failure: ignore, fall: 1 } }"
        plan.hooks = "{ master: [\(directory)/hook, x] }"
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha)
        try pair.wait(for: "the master hook") { !heard(alpha).isEmpty }
        #expect(heard(alpha).first == "x [other] 0")
      }
    }

    @Test("A probe that has become unsafe keeps its verdict, and the other node warns of it")
    func unsafeProbe() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          var plan = DaemonPlan()
          plan.probes = "{ own: { exec: [\(try script("check", "true", on: host))], user: root, fall: 1 } }"
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        let check = pair.alpha.directory + "/check"
        chmod(check, 0o777)
        try pair.wait(for: "a refusal") {
          pair.group(on: pair.alpha)?.probes.first?.lastOutcome?.rawValue.contains(check) == true
        }
        try pair.wait(for: "beta's warning") { pair.group(on: pair.beta)?.warnings.isEmpty == false }
        #expect(pair.group(on: pair.alpha)?.probes.first?.verdict == .passing)
        #expect(!pair.events(of: pair.alpha).has("shortage", [:]))
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }

    @Test("Every change is told in order, by environment and by JSON")
    func told() throws {
      try settled({ host in
        let hook = try script(
          "hook",
          #"echo "$BATON_HOOK $BATON_GROUP $BATON_NODE $BATON_FROM $BATON_TO $BATON_ADDRESSES $1 $(cat)" >> \#(host.directory)/heard"#,
          on: host
        )
        return "{ master: [\(hook), x], backup: [\(hook), x], fault: [\(hook), x] }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let vip = Lab.virtualAddress + "/24"
        try pair.wait(for: "alpha's hooks") { heard(alpha).count == 2 }
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.wait(for: "the hooks of a handover") { heard(alpha).count >= 3 && heard(beta).count >= 2 }
        let words = heard(alpha).map { $0.split(separator: " ").prefix(7).joined(separator: " ") }
        #expect(
          words == [
            "backup web alpha init backup \(vip) x", "master web alpha backup master \(vip) x",
            "backup web alpha master backup \(vip) x",
          ]
        )
        let line = try #require(heard(beta).last)
        #expect(line.hasPrefix("master web beta backup master"))
        let term = try #require(pair.group(on: beta)?.term)
        #expect(line.contains(#""group":"web","hook":"master","node":"beta","reason":"handed over by alpha: "#))
        #expect(line.contains(#""term":\#(term),"#))

        let hooks = try #require(pair.group(on: alpha)?.hooks)
        #expect(hooks.map(\.name) == ["master", "backup", "fault"])
        #expect(hooks.map { $0.last?.succeeded } == [true, true, nil])
        #expect(pair.events(of: alpha).has("hook", ["group": "web", "hook": "backup", "result": "passed"]))
        // A stopping agent runs its last hook before it exits.
        try pair.end(beta, by: SIGTERM)
        #expect(heard(beta).last?.hasPrefix("fault web beta master fault") == true)
      }
    }

    @Test("A hook that hangs or fails is shown, and a failover does not wait for it")
    func hanging() throws {
      try settled({ host in
        let hang = try script("hang", "trap '' TERM; while :; do sleep 0.1; done", on: host)
        let fail = try script("fail", "echo no route >&2; exit 3", on: host)
        return "{ master: [\(hang)], backup: [\(fail)], timeout: 2s }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.wait(for: "the failed hook") { pair.group(on: beta)?.hooks?[1].last?.succeeded == false }
        #expect(pair.group(on: beta)?.hooks?[1].last?.result == "exited with status 3: no route")
        #expect(pair.group(on: alpha)?.hooks?[0].runningSince != nil || pair.group(on: alpha)?.hooks?[0].last != nil)
        try pair.end(alpha, by: SIGKILL)
        try pair.wait(for: "beta to take over") { pair.has(Lab.virtualAddress, beta) }
        try pair.wait(for: "beta's hook to hang") { pair.group(on: beta)?.hooks?[0].runningSince != nil }
        try pair.wait(for: "it to be given up") { pair.group(on: beta)?.hooks?[0].last != nil }
        #expect(pair.group(on: beta)?.hooks?[0].last?.result == "timed out after 2 s")
        try pair.wait(for: "it to be gone") { pair.group(on: beta)?.hooks?[0].runningSince == nil }
        #expect(pair.loggedEvents(of: beta).has("hook", ["hook": "master", "result": "timed out after 2 s"]))
      }
    }

    @Test("A hook that a shortage has kept from starting runs afterwards, and once")
    func shortage() throws {
      try settled({ "{ master: [\(try script("hook", "echo ran >> \($0.directory)/heard", on: $0))] }" }) { pair in
        let beta = pair.beta
        let helper = try #require(try pair.daemon(on: beta).family.first { $0.name == "baton-helper" })
        _ = try Tool.run(["prlimit", "--pid", "\(helper.pid)", "--nofile=3:"])
        try pair.end(pair.alpha, by: SIGKILL)
        try pair.wait(for: "beta to take over") { pair.has(Lab.virtualAddress, beta) }
        try pair.wait(for: "the failed start", atMost: .seconds(20)) {
          pair.group(on: beta)?.hooks?[0].last?.succeeded == false
        }
        #expect(heard(beta).isEmpty)
        _ = try Tool.run(["prlimit", "--pid", "\(helper.pid)", "--nofile=1024:"])
        try pair.wait(for: "the hook") { pair.group(on: beta)?.hooks?[0].last?.succeeded == true }
        try pair.expectToLast("the hook has run once") { heard(beta) == ["ran"] }
      }
    }

    @Test("A hook on a disk that does not answer is given up in its time, and the next one has its turn")
    func hungDisk() throws {
      try settled({ host in
        let master = try script("master", "exit 0", on: host)
        let backup = try script("backup", "exit 0", on: host)
        return "{ master: [\(master)], backup: [\(backup)], timeout: 1s }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.wait(for: "beta's first hook") { pair.group(on: beta)?.hooks?[1].last?.succeeded == true }
        let hang = try HungFile(beta.directory + "/master")
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.wait(for: "beta's hook to hang") { pair.group(on: beta)?.hooks?[0].runningSince != nil }
        let told = pair.group(on: beta)?.hooks?[1].last?.time
        #expect(try pair.baton(beta, "handover", "web").status == 0)
        try pair.wait(for: "the next hook") { pair.group(on: beta)?.hooks?[1].last?.time != told }
        let hooks = try #require(pair.group(on: beta)?.hooks)
        #expect(hooks[0].last?.result == "timed out after 1 s")
        #expect(hooks[1].last?.result == "passed")
        hang.answer()
      }
    }

    @Test("A handover waits for the hook before the release, and the address stays meanwhile")
    func beforeRelease() throws {
      try settled({ host in
        let hook = try script(
          "drain",
          "ip -o addr show dev eth0 | grep -c '\(Lab.virtualAddress)/' >> \(host.directory)/heard; sleep 1; echo done >> \(host.directory)/heard",
          on: host
        )
        return "{ before-release: { command: [\(hook)], timeout: 20s } }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let begin = MonotonicClock.now
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        #expect(MonotonicClock.now - begin >= .seconds(1))
        #expect(heard(alpha) == ["1", "done"])
        try pair.waitUntilSettled(master: beta)
      }
    }

    @Test("What is waited for takes its turn, and a group that a reload removes hears of its end")
    func order() throws {
      try settled({ host in
        let hook = try script(
          "hook",
          """
          echo "begin $BATON_HOOK $BATON_GROUP" >> \(host.directory)/heard
          sleep 1
          echo "end $BATON_HOOK" >> \(host.directory)/heard
          """,
          on: host
        )
        return "{ master: [\(hook)], before-release: [\(hook)], fault: [\(hook)], timeout: 20s }"
      }) { pair in
        // The master's hook has only just begun.
        #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
        let first = ["begin master web", "end master", "begin before-release web", "end before-release"]
        #expect(heard(pair.alpha) == first)
        try pair.wait(for: "beta's hook") { heard(pair.beta).count == 2 }
        var plan = plan(hooks: "{ fault: [\(pair.beta.directory)/hook] }")
        // With the same address it would be the same group under another name.
        (plan.group, plan.virtualAddresses) = ("other", ["10.77.0.101/24"])
        try pair.write(plan, on: pair.beta)
        try pair.reload(pair.beta)
        try pair.wait(for: "the word of the group's end") { heard(pair.beta).contains("begin fault web") }
      }
    }

    @Test("A program that refuses keeps its host backup, and the other one serves on; asked, it lets the address come")
    func beforePromote() throws {
      try settled({ host in
        // Refuses for as long as a file is there, and says whether the address was there already.
        let hook = try script(
          "fence",
          """
          ip -o addr show dev eth0 | grep -c '\(Lab.virtualAddress)/' >> \(host.directory)/heard
          [ ! -e \(host.directory)/refuse ] || { echo no token; exit 1; }
          """,
          on: host
        )
        return "{ before-promote: { command: [\(hook)], timeout: 10s } }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(heard(alpha) == ["0"])
        try Files.write("", to: beta.directory + "/refuse")
        let (status, output) = try pair.baton(alpha, "handover", "web")
        #expect(status != 0, "\(output)")
        #expect(heard(beta) == ["0"])
        #expect(pair.has(Lab.virtualAddress, alpha))
        #expect(pair.group(on: beta)?.nodes.map(\.eligible) == [true, false])
        #expect(pair.group(on: beta)?.hooks?.first?.last?.result == "exited with status 1: no token")
        #expect(pair.events(of: beta).contains { $0.kind == "promotion" })

        unlink(beta.directory + "/refuse")
        try pair.end(alpha, by: SIGKILL)
        try pair.wait(for: "beta to be asked again, and to take over") { pair.has(Lab.virtualAddress, beta) }
        #expect(heard(beta) == ["0", "0"])
      }
    }

    @Test("The master runs its hook again when that of the former master ends later than its own began")
    func lastWord() throws {
      try settled({ host in
        let hook = try script(
          "move",
          """
          for _ in $(seq 200); do [ -e \(host.directory)/go ] && break; sleep 0.1; done
          echo "$BATON_FROM $BATON_TO" >> \(host.directory)/heard
          """,
          on: host
        )
        return "{ master: [\(hook)], timeout: 30s }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try Files.write("", to: beta.directory + "/go")
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.wait(for: "beta's hook") { heard(beta) == ["backup master"] }
        try Files.write("", to: alpha.directory + "/go")
        try pair.wait(for: "beta's hook again") { heard(beta) == ["backup master", "master master"] }
      }
    }

    @Test("A master hook that still waits is skipped when the group has gone", arguments: ["handover", "reload"])
    func stale(cause: String) throws {
      try settled({ host in
        let hook = try script(
          "hook",
          """
          for _ in $(seq 600); do [ -e \(host.directory)/go ] && break; sleep 0.1; done
          echo "$BATON_GROUP $BATON_HOOK" >> \(host.directory)/heard
          """,
          on: host
        )
        return "{ master: [\(hook)], backup: [\(hook)], timeout: 60s }"
      }) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.wait(for: "beta's hook to wait") { pair.group(on: beta)?.hooks?[0].waiting == 1 }
        if cause == "handover" {
          #expect(try pair.baton(beta, "handover", "web").status == 0)
        } else {
          var other = DaemonPlan()
          (other.group, other.virtualAddresses) = ("other", ["10.77.0.101/24"])
          try pair.write(other, on: beta)
          try pair.reload(beta)
        }
        try pair.wait(for: "it to be skipped") {
          pair.events(of: beta).contains { $0.kind == "hook" && $0.fields["term"] != nil }
        }
        try Files.write("", to: beta.directory + "/go")
        // A stopping agent waits for its hooks.
        try pair.end(beta, by: SIGTERM)
        #expect(heard(beta) == (cause == "handover" ? ["web backup", "web backup"] : ["web backup"]))
      }
    }

    @Test("Programs end as they do, also where whoever started the daemon wanted to know nothing of that")
    func ignoredEnds() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          try pair.write(plan(hooks: "{ before-promote: /bin/true }"), on: host)
          try pair.start(on: host, environment: ["--ignore-signal=CHLD"])
        }
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }
  }
}
