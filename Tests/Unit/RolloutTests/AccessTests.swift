// How hosts are reached, and how a run treats the operator's access and other people's edits.

import Base
import Foundation
import System
import Testing

@testable import Rollout

@Suite struct AccessTests {
  private let old = configuration(witness: "gamma")
  private let new = configuration(witness: "gamma", probe: "tcp: 127.0.0.1:81")

  @Test func `a destination may have a port`() {
    let valid = [
      "beta": "-- beta", "me@beta:2222": "-p 2222 -- me@beta", "2001:db8::22": "-- 2001:db8::22",
      "me@[2001:db8::1]:22": "-p 22 -- me@2001:db8::1", "[::1]": "-- ::1", "ssh://me@beta:2": "-- ssh://me@beta:2",
    ]
    for (text, arguments) in valid { #expect(SSHDestination(text)?.arguments.joined(separator: " ") == arguments) }
    for text in ["beta:", "beta:0", "beta:65536", "beta:ssh", ":22", "me@", "[]"] {
      #expect(SSHDestination(text) == nil)
    }
  }

  @Test func `the password is asked once, and again where it is refused`() throws {
    let lock = NSTemporaryDirectory() + "baton-lock-\(UUID())"
    defer { unlink(lock) }
    var typed = ["it's $one", "two"]
    let password = SudoPassword { _ in typed.isEmpty ? nil : Array(typed.removeFirst().utf8) }
    let sudo =
      #"while [ "$given" != "$1" ]; do printf baton-password:; read -r given || exit; done; exec bash --norc -c "$0""#
    for (wanted, left) in [("", 2), ("it's $one", 1), ("it's $one", 1), ("two", 0), ("unknown", 0)] {
      let session = try ShellSession(["sh", "-c", sudo, ShellSession.loop(lockFile: lock), wanted])
      let isReady = session.begin { password.answer(for: "beta", wasRefused: $0) }
      #expect(isReady == (wanted != "unknown") && typed.count == left)
      if isReady { #expect(session.run("exit 7")?.status == 7) }
      _ = session.end()
    }
  }

  @Test func `a session is found among the kernel's sockets`() throws {
    func queue(_ columns: String, of variable: String = "192.0.2.1 40000 192.0.2.10 22") throws -> Int? {
      let row = try #require(TCPTable.Row(ArraySlice(" 3: \(columns) 02:000A3F21 00000000  0  0 63419 2".utf8)))
      return try #require(LoginSession(variable: variable)).unacknowledged(in: row)
    }
    let mapped = "0000000000000000FFFF0000"
    #expect(try queue("0A0200C0:0016 010200C0:9C40 01 0000002C:00000000") == 44)
    #expect(try queue("\(mapped)0A0200C0:0016 \(mapped)010200C0:9C40 01 00000000:00000001") == 0)
    #expect(try queue("0A0200C0:0016 010200C0:9C41 01 0000002C:00000000") == nil)
    #expect(try queue("0A0200C0:0016 010200C0:9C40 06 00000000:00000000") == nil)
    let line = "000080FE000000000000000002000000:0016 000080FE000000000000000001000000:0001 01 00000001:00000000"
    #expect(try queue(line, of: "fe80::1%eth0 1 fe80::2%eth0 22") == 1)
    #expect(LoginSession(variable: "UNKNOWN 65535 UNKNOWN 65535") == nil)
  }

  @Test func `a session through a VIP is named if the VIP may leave`() throws {
    let files = [
      new: 0, configuration(witness: "gamma", top: "realtime: false\ncontrol: { group: adm }"): 1,
      configuration(["beta", "alpha"], witness: "gamma", group: "preempt: true"): 1,
      old.replacingOccurrences(of: "192.0.2.10/", with: "192.0.2.20/"): 1,
    ]
    for (text, count) in files {
      let cluster = try FakeCluster(running: old)
      let session = LoginSession(variable: "192.0.2.1 40000 192.0.2.10 22")
      try cluster.apply(text) { ($0.isDryRun, $0.session) = (true, session) }
      cluster["alpha"].serverAddress = session?.address
      try cluster.apply(text) { $0.isDryRun = true }
      #expect(cluster.said.count { $0.contains("through the VIP") } == 2 * count, "\(text)")
    }
  }

  @Test func `only an unconfirmed step stays armed, until the next run`() throws {
    var seen: Set<[String]> = []
    for changes in [3, 7, 10] {
      let cluster = try FakeCluster(running: old)
      cluster.changesLeft = changes
      try? cluster.apply(new)
      let armed = cluster.hosts.filter { $0.undo != nil }
      seen.insert(armed.map(\.name))
      #expect(armed.allSatisfy { $0.undo?.former?.inForce == Array(old.utf8) && $0.undo?.order == .reload })
      cluster.changesLeft = nil
      try cluster.apply(new)
      #expect(cluster.hosts.allSatisfy { $0.undo == nil })
    }
    #expect(seen == [[], ["alpha"], ["beta"]])
  }

  @Test func `no host goes back alone to other voters or keys`() throws {
    for changes in [3, 6] {
      let (growing, rotating) = (try FakeCluster(running: configuration()), try FakeCluster(running: old))
      (growing.changesLeft, rotating.changesLeft) = (changes, changes)
      try? growing.apply(old)
      try? rotating.rotateKey()
      #expect((growing.hosts + rotating.hosts).allSatisfy { $0.undo == nil })
    }
  }

  private func copies(in cluster: FakeCluster) -> [String] {
    cluster.hosts.flatMap { host in
      host.files.keys.filter { $0.contains(".edited-") }.map { path in
        #expect(cluster.said.contains { $0.hasPrefix(host.name) && $0.hasSuffix(path) })
        return host.text(at: path) ?? ""
      }
    }
  }

  @Test(arguments: ["on disk", "in force", "invalid"])
  func `an edited file is kept and named`(state: String) throws {
    let cluster = try FakeCluster(running: old)
    try cluster.apply(old)
    let edit = state == "invalid" ? "{" : old + "# ask Kim first\n"
    cluster["beta"].put(Array(edit.utf8), at: UsualPaths.configuration)
    if state == "in force" { _ = try cluster["beta"].order(.reload, at: .server) }
    cluster.edit(new)
    try cluster.apply { $0.isDryRun = true }
    #expect(copies(in: cluster).isEmpty)
    try cluster.apply()
    try cluster.apply(old)
    #expect(copies(in: cluster) == [edit])
  }

  @Test func `a rotation keeps only a key file that was edited`() throws {
    let cluster = try FakeCluster(running: old)
    let edit = FakeCluster.key + Array("# also in the vault\n".utf8)
    cluster["beta"].put(edit, at: DaemonLocation.server.keyPath("key"))
    try cluster.rotateKey()
    try cluster.rotateKey()
    #expect(copies(in: cluster).map { Array($0.utf8) } == [edit])
  }
}
