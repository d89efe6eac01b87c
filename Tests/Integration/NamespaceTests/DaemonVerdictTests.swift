// `baton reload` returns the daemon's verdict, and the status shows a file that is not in force, on a node and on a witness.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The verdict on a reload")
  struct DaemonVerdictTests {
    @Test("A reload names its changes, and an interface that does not exist")
    func changes() throws {
      try Cluster.settled { pair in
        let beta = pair.beta
        var plan = DaemonPlan()
        plan.virtualAddresses += ["10.78.0.5/24 on v9"]
        try pair.write(plan, on: beta)
        #expect(try pair.client(of: beta).reload().changes == ["changed virtual-addresses of group web"])
        try pair.reload(beta)
        let events = pair.events(of: beta, since: 0)
        #expect(events.has("configuration", ["changes": "changed virtual-addresses of group web"]))
        #expect(events.has("configuration", ["by": "SIGHUP", "changes": ""]))
        #expect(events.filter { $0.kind == "link" }.map(\.message) == ["interface v9 does not exist"])
        #expect(pair.group(on: beta)?.warnings.contains { $0.hasSuffix("v9 does not exist") } == true)
      }
    }

    @Test("A refused file fails the command, and is shown until it is put right")
    func refusal() throws {
      try Cluster.settled { pair in
        let (alpha, mark) = (pair.alpha, try pair.mark())
        #expect(try pair.baton(alpha, "reload") == (0, "configuration reloaded\n  nothing changed\n"))
        var plan = DaemonPlan()
        plan.cluster = "lba"
        try pair.write(plan, on: alpha)
        let refused: (status: Int, output: String) = try pair.baton(alpha, "reload")
        #expect(refused.status == 1 && refused.output.contains("risks split brain"), "\(refused)")
        let note: String = "\(pair.configurationPath(on: alpha)) is not in force: cluster cannot change"
        let file = try #require(pair.status(of: alpha)?.unappliedFile)
        #expect(file.path == pair.configurationPath(on: alpha) && file.cause == .unsafe)
        #expect(try pair.diagnose(on: alpha).output.contains(note))
        #expect(try pair.baton(alpha, "metrics").output.contains(#"cause="unsafe"} 1"#))

        plan = DaemonPlan()
        plan.interval = "soon"
        try pair.write(plan, on: alpha)
        #expect(try pair.baton(alpha, "reload").status == 5)
        #expect(pair.status(of: alpha)?.unappliedFile?.reason.hasPrefix("line 6: ") == true)

        try Files.write(
          "# A comment.\n" + DaemonPlan().text(for: alpha, in: pair.lab),
          to: pair.configurationPath(on: alpha)
        )
        #expect(try pair.baton(alpha, "reload", "--check").status == 0)
        #expect(try #require(pair.status(of: alpha)).unappliedFile == nil)
        pair.expectSameMaster(since: mark)
      }
    }

    @Test("A change is noticed without a reload, and a check does not apply it")
    func unreloaded() throws {
      try Cluster.settled { pair in
        var plan = DaemonPlan()
        plan.priorities = [200, 90]
        try pair.write(plan, on: pair.beta)
        try pair.write(keys: [DaemonKey(id: 2)], on: pair.alpha)
        let changed: [String] = [pair.alpha.directory + "/key", pair.configurationPath(on: pair.beta)]
        try pair.wait(for: "both to notice") {
          pair.hosts.map { pair.status(of: $0)?.unappliedFile } == changed.map { UnappliedFile(changed: $0) }
        }
        #expect(try pair.baton(pair.beta, "reload", "--check").status == 1)
        #expect(pair.group(on: pair.beta)?.priority == 100)
        #expect(try pair.baton(pair.beta, "reload").status == 0)
        #expect(pair.group(on: pair.beta)?.priority == 90 && pair.status(of: pair.beta)?.unappliedFile == nil)
      }
    }

    @Test("A witness without privileges reloads one cluster or all, from files that only root can read")
    func witness() throws {
      try Cluster.inLab { pair in
        let (files, runtime) = (pair.alpha.directory + "/witness", pair.runtime(of: pair.alpha))
        let write: (String, String, Int) throws -> Void = { file, cluster, priority in
          try Files.write(
            Self.file(cluster, priority: priority, in: pair.lab),
            to: "\(files)/\(file).yaml",
            mode: 0o600
          )
        }
        let client: (String) -> ControlClient = { ControlClient(path: ControlSocket.path(in: "\(runtime)/\($0)")) }
        try Files.makeDirectory(files)
        try Files.write(DaemonKey(id: 1).line, to: files + "/key", mode: 0o600)
        try write("shop", "shop", 100)
        try #require(chmod(files, 0o700) == 0)
        // The witness's user must get through the workspace to its runtime directory.
        try #require(chmod(pair.alpha.directory + "/../..", 0o711) == 0)
        let command: [String] = ["--witness", files, "--runtime-directory", runtime, "--user", "nobody"]
        let process: ChildProcess = try pair.startProgram([BatonTests.programs + "/batond"] + command, on: pair.alpha)
        defer { process.signal(SIGTERM) }
        try pair.wait(for: "the witness") { (try? client("shop").status().groups.first?.state) == .witness }
        let before: StatusReport = try client("shop").status()
        #expect(before.configurationFile == files + "/shop.yaml")
        #expect(!before.findings.contains { $0.text.contains("fault") })
        #expect(!Metrics.text(try client("shop").stats()).contains("baton_guardian_present{"))

        try write("shop", "shop", 90)
        try write("wiki", "wiki", 100)
        let one: ReloadReport = try client("shop").reload()
        #expect(one.refusals.isEmpty && one.configuration != before.configuration)
        #expect((try? client("wiki").status()) == nil)
        #expect(try client("shop").reload(all: true).refusals.isEmpty)
        #expect(try client("wiki").status().cluster == "wiki")

        try write("wiki", "wiik", 100)
        #expect(try client("shop").reload(all: true).refusals.map(\.cause) == [.needsRestart])
        #expect((try? client("wiik").status()) == nil, "another name in the same file is no new cluster")
        #expect(try client("wiki").status().unappliedFile?.path == files + "/wiki.yaml")
        #expect(try client("shop").reload().refusals.isEmpty, "nor is it the other cluster's business")
      }
    }

    @Test("A witness starts with a control group that it cannot use, and warns", arguments: ["4", "no-such-group"])
    func witnessWithControlGroup(group: String) throws {
      try Cluster.inLab { pair in
        let (files, runtime) = (pair.alpha.directory + "/witness", pair.runtime(of: pair.alpha))
        let text = Self.file("shop", priority: 100, in: pair.lab) + "\ncontrol: { group: \"\(group)\" }\n"
        try Files.makeDirectory(files)
        try Files.write(DaemonKey(id: 1).line, to: files + "/key", mode: 0o600)
        try Files.write(text, to: files + "/shop.yaml", mode: 0o600)
        try #require(chmod(pair.alpha.directory + "/../..", 0o711) == 0)
        let command = ["--witness", files, "--runtime-directory", runtime, "--user", "nobody"]
        let process = try pair.startProgram([BatonTests.programs + "/batond"] + command, on: pair.alpha)
        defer { process.signal(SIGTERM) }
        let client = ControlClient(path: ControlSocket.path(in: runtime + "/shop"))
        try pair.wait(for: "the witness") { (try? client.status().groups.first?.state) == .witness }
        try pair.wait(for: "the warning") {
          Files.text(of: pair.alpha.directory + "/program.log")?.contains("control.group") == true
        }
      }
    }

    /// A cluster whose witness is the lab's first host.
    private static func file(_ cluster: String, priority: Int, in lab: Lab) -> String {
      """
      cluster: \(cluster)
      node: c
      key-file: /nowhere/key
      nodes:
        a: { address: 10.77.0.201 }
        b: { address: 10.77.0.202 }
        c: { address: \(lab.hosts[0].addresses[0]), role: witness }
      groups: { web: { virtual-addresses: [\(Lab.virtualAddress)/24 on eth0], priority: { a: 200, b: \(priority) } } }
      """
    }
  }
}
