// The processes beside agent and guardian: whatever becomes of them, the address stays where it is, and probes go on.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Separated processes")
  struct SeparationTests {
    private static func process(_ name: String, of pair: Cluster<DaemonPlan>) throws -> ProcessIdentity? {
      try pair.daemon(on: pair.alpha).family.first { $0.name == name }
    }

    /// A pair whose probe opens a socket that a prober may not open itself.
    private static func settled(_ body: (Cluster<DaemonPlan>) throws -> Void) throws {
      try Cluster.inLab { pair in
        for host in pair.hosts {
          var plan = DaemonPlan()
          let socket = pair.runtime(of: host) + "/control.sock"
          plan.probes = "{ own: { tcp: \"unix:\(socket)\", interval: 100ms, timeout: 100ms } }"
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        try body(pair)
      }
    }

    @Test("A prober or helper that dies or hangs is replaced, and no group moves", arguments: [SIGKILL, SIGSTOP])
    func replaced(signal: Int32) throws {
      try Self.settled { pair in
        let mark = try pair.mark()
        for name in signal == SIGKILL ? ["baton-prober", "baton-helper"] : ["baton-prober"] {
          var former: ProcessIdentity?
          try pair.wait(for: "a \(name)") {
            former = try? Self.process(name, of: pair)
            return former != nil
          }
          former?.signal(signal)
          try pair.wait(for: "another \(name)") { (try? Self.process(name, of: pair)).map { $0 != former } ?? false }
        }
        pair.expectSameMaster(since: mark)
        #expect(pair.has(Lab.virtualAddress, pair.alpha))
      }
    }

    @Test("A helper that hangs, with its prober, is named and replaced, and no probe fails")
    func hungHelper() throws {
      try Cluster.inLab { pair in
        var plan = DaemonPlan()
        let pace = "interval: 500ms, timeout: 500ms"
        plan.probes = "{ script: { exec: [/bin/true], \(pace) }, port: { tcp: \"127.0.0.1:80\", \(pace) } }"
        try pair.startServices()
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: pair.alpha)
        let mark = try pair.mark()
        for name in ["baton-helper", "baton-prober"] { try #require(try Self.process(name, of: pair)).signal(SIGSTOP) }
        try pair.wait(for: "the status to name both", atMost: .seconds(20)) {
          pair.status(of: pair.alpha).map { $0.helperProblem != nil && $0.proberProblem != nil } ?? false
        }
        try pair.wait(for: "both to be back", atMost: .seconds(30)) {
          pair.status(of: pair.alpha).map { $0.helperProblem == nil && $0.proberProblem == nil } ?? false
        }
        pair.expectSameMaster(since: mark)
      }
    }

    @Test(
      "Nothing outlives agent and guardian, whatever happened before",
      arguments: zip(
        ["baton-guardian", "baton-helper", "baton-helper", "baton-keeper"],
        [SIGKILL, SIGKILL, SIGSTOP, SIGKILL]
      )
    )
    func nothingIsLeft(name: String, signal: Int32) throws {
      try Cluster.settled { pair in
        let daemon: ChildProcess = try pair.daemon(on: pair.alpha)
        let former: ProcessIdentity = try #require(try Self.process(name, of: pair))
        former.signal(signal)
        if signal == SIGKILL, name != "baton-keeper" {
          try pair.wait(for: "another \(name)") { (try? Self.process(name, of: pair)).map { $0 != former } ?? false }
        }
        let both: [ProcessIdentity] = daemon.family.filter(
          (daemon.processes(.guardian) + daemon.processes(.agent)).contains
        )
        try pair.inject(.kill(pair.alpha), victims: both)
        #expect(daemon.waitForEnd(atMost: .seconds(3)), "\(daemon.family.compactMap(\.name))")
      }
    }

    @Test("The prober has no rights")
    func rights() throws {
      try Self.settled { pair in
        var prober: ProcessIdentity?
        try pair.wait(for: "a prober") {
          prober = try? Self.process("baton-prober", of: pair)
          return prober != nil
        }
        let status = Files.text(of: "/proc/\(try #require(prober).pid)/status") ?? ""
        for line in ["CapEff:\t0000000000000000", "CapPrm:\t0000000000000000", "NoNewPrivs:\t1", "Seccomp:\t2"] {
          #expect(status.contains(line), "\(status)")
        }
        #expect(!status.contains("Uid:\t0"))
      }
    }
  }
}
