// What a run does about hosts that refuse, fail, are down or differ.

import Base
import System
import Testing

@testable import Rollout

@Suite struct ApplyTests {
  private let old: String = configuration(witness: "gamma")
  private let new: String = configuration(witness: "gamma", probe: "tcp: 127.0.0.1:81")

  private func failure(_ body: () throws -> Void) throws -> RolloutError {
    try #require(throws: RolloutError.self) { try body() }
  }

  @Test func `a dry run, a refusal and a host that is down change nothing`() throws {
    let cluster = try FakeCluster(running: old)
    try cluster.apply(new) { $0.isDryRun = true }
    #expect(cluster.said.contains("  -      service: { tcp: 127.0.0.1:80 }"))
    #expect(cluster.said.contains("alpha, beta, gamma:") && cluster.said.contains("No VIP moves."))
    cluster.agrees = false
    #expect(try failure { try cluster.apply(new) }.message == "nothing was changed")
    cluster["alpha"].refusedByCheck = ":81"
    let refusal: RolloutError = try failure { try cluster.apply(new) }
    #expect(refusal.kind == .invalid && refusal.details == ["alpha: unknown key"])
    #expect(try failure { try cluster.apply(new) { $0.skipped = ["betta"] } }.message == "there is no node `betta`")
    cluster["beta"].isUp = false
    #expect(try failure { try cluster.apply(new) }.kind == .unreachable)
    #expect(cluster.changes == 0)
  }

  @Test func `a skipped host gets the file from the next run`() throws {
    let cluster = try FakeCluster(running: old)
    (cluster["beta"].isUp, cluster["beta"].running) = (false, nil)
    try cluster.apply(new) { $0.skipped = ["beta"] }
    cluster["beta"].isUp = true
    try cluster.apply(new)
    #expect(cluster.orders == ["gamma reload", "alpha reload", "beta start"])
    try cluster.expectInForce(new)
  }

  @Test func `an edit that the fingerprint omits is found by the daemon`() throws {
    let cluster = try FakeCluster(running: configuration())
    let text: String = configuration(top: "control: { group: daemon }")
    cluster.edit(text)
    // As after the clock was set back, the daemon seems to have loaded the file since.
    cluster["alpha"].alterReport = { [unowned cluster] in $0.loaded = cluster.tick() }
    try cluster.apply()
    try cluster.expectInForce(text)
  }

  @Test func `a daemon is asked again only after a wait or a change`() throws {
    let cluster = try FakeCluster(running: configuration())
    var asked: [String] = []
    for host in cluster.hosts {
      host.alterReport = { [unowned cluster] in asked.append("\($0.node) \(cluster.now) \(cluster.changes)") }
    }
    try cluster.apply(configuration(group: "preempt: false"))
    #expect(cluster.orders == ["beta reload", "alpha reload"])
    #expect(asked == asked.uniqued())
  }

  @Test func `no node joins while a skipped one runs`() throws {
    let cluster = try FakeCluster(running: configuration())
    cluster["alpha"].isUp = false
    let refusal: RolloutError = try failure { try cluster.apply(old) { $0.skipped = ["alpha"] } }
    #expect(refusal.message.hasPrefix("alpha is skipped but still runs") && cluster.changes == 0)
    try cluster.apply(configuration(probe: "tcp: 127.0.0.1:81")) { $0.skipped = ["alpha"] }
    #expect(cluster.orders == ["beta reload"])
  }

  @Test func `the old file is put back when the master refuses`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["alpha"].refusedByDaemon = ":81"
    cluster.edit(new)
    #expect(try failure { try cluster.apply() }.details == ["the log of alpha"])
    try cluster.expectInForce(old)
    #expect(cluster["alpha"].text(at: UsualPaths.configuration + ".rejected") == new)
  }

  @Test func `a probe that fails on the standby never reaches the master`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["beta"].failingProbes = ":81"
    #expect(try failure { try cluster.apply(new) }.message == "probe service of web fails on beta")
    #expect(cluster.orders == ["gamma reload", "beta reload", "beta reload", "gamma reload"])
    try cluster.expectInForce(old)
    try cluster.apply(new) { $0.isForced = true }
    try cluster.expectInForce(new)
  }

  @Test(arguments: [
    ("exec: [/usr/bin/killall, -0, haproxy]", true, false), ("exec: [/usr/bin/check]", true, true),
    ("exec: [/usr/bin/killall, -0, haproxy], user: root", false, true), ("tcp: 127.0.0.1:81", false, true),
  ])
  func `a failing probe names its remedy`(probe: String, namesRoot: Bool, namesForce: Bool) throws {
    let cluster = try FakeCluster(running: configuration())
    for host in cluster.hosts { for path in ["/usr/bin/killall", "/usr/bin/check"] { host.put([], at: path) } }
    cluster["beta"].failingProbes = probe
    let hint = try #require(try failure { try cluster.apply(configuration(probe: probe)) }.hint)
    #expect(hint.contains("`user: root`") == namesRoot && hint.contains("--force") == namesForce)
  }

  @Test func `the old witness returns when its successor does not start`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["delta"].refusedByDaemon = "shop"
    #expect(throws: RolloutError.self) { try cluster.apply(configuration(witness: "delta")) }
    try cluster.expectInForce(old)
  }

  @Test func `a witness that is gone for good is replaced`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["gamma"].isUp = false
    #expect(try failure { try cluster.apply(configuration(witness: "delta")) }.kind == .unreachable, "it is heard")
    cluster["gamma"].running = nil
    try cluster.apply(configuration(witness: "delta"))
    try cluster.expectInForce(configuration(witness: "delta"))
  }

  @Test func `a master without a standby is restarted only by force`() throws {
    let cluster = try FakeCluster(running: configuration())
    (cluster["beta"].isUp, cluster["beta"].running) = (false, nil)
    let text: String = configuration(top: "realtime: true")
    let refusal: RolloutError = try failure { try cluster.apply(text) { $0.skipped = ["beta"] } }
    #expect(refusal.message == "no other node can take web from alpha" && cluster.orders == [])
    try cluster.apply(text) { ($0.skipped, $0.isForced) = (["beta"], true) }
    #expect(cluster.orders == ["alpha restart"])
  }

  @Test func `a node is stopped while its address changes`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["beta"].address = "192.0.2.22"
    let text: String = old.replacing("192.0.2.12", with: "192.0.2.22")
    try cluster.apply(text)
    #expect(cluster.orders == ["beta stop", "gamma reload", "alpha reload", "beta start"])
    try cluster.expectInForce(text)
  }

  @Test func `a node is renamed`() throws {
    let cluster = try FakeCluster(running: configuration())
    let text: String = configuration().replacing("beta", with: "second")
    try cluster.apply(text)
    #expect(cluster.orders == ["beta stop", "alpha reload", "beta start"])
    try cluster.expectInForce(text)
  }

  @Test func `what would part running hosts is refused`() throws {
    let cluster = try FakeCluster(running: old)
    let texts: [String] = [
      configuration(witness: "gamma", top: "heartbeat: { port: 7000 }"), old.replacing("shop", with: "store"),
      configuration(["alpha", "beta", "gamma"]),
    ]
    for text in texts { #expect(try failure { try cluster.apply(text) }.kind == .failed) }
    cluster["beta"].put(Array("1 \(String(repeating: "ab01", count: 16))\n".utf8), at: "/etc/baton/key")
    #expect(try failure { try cluster.apply(new) }.message.contains("would not hear each other"))
    #expect(cluster.changes == 0)
  }

  @Test func `each host has its own node line`() throws {
    let cluster = try FakeCluster(running: nil)
    cluster["beta"].ownName = "ip-192-0-2-12"
    cluster.edit("node: alpha\n" + old)
    try cluster.apply()
    try cluster.apply(new)
    #expect(cluster["alpha"].text() == "node: alpha\n" + new && cluster["beta"].text() == "node: beta\n" + new)
    #expect(cluster["gamma"].text(at: "/etc/baton/witness/baton.yaml") == new)
  }

  @Test func `a host that is another node is not touched`() throws {
    let cluster = try FakeCluster(running: nil)
    cluster["beta"].ownName = "gamma.example.org"
    #expect(try failure { try cluster.apply(old) }.message == "the host that was reached as beta is gamma")
  }

  @Test func `a witness of another cluster keeps that cluster's files`() throws {
    let cluster = try FakeCluster(running: configuration())
    let other: String = old.replacing("shop", with: "store")
    cluster["gamma"].put(Array(other.utf8), at: "/etc/baton/witness/baton.yaml")
    try cluster.apply(old)
    #expect(cluster["gamma"].text(at: "/etc/baton/witness/baton.yaml") == other)
    #expect(cluster["gamma"].files["/etc/baton/witness/shop/key"]?.bytes == FakeCluster.key)
  }

  @Test func `a new hook must be on every host that runs it`() throws {
    let cluster = try FakeCluster(running: old)
    let text: String = configuration(witness: "gamma", group: "hooks: { master: /usr/local/bin/notify }")
    cluster["alpha"].put([], at: "/usr/local/bin/notify")
    let refusal: RolloutError = try failure { try cluster.apply(text) }
    #expect(refusal.details == ["beta: /usr/local/bin/notify does not exist; copy it to this host first"])
    cluster["beta"].put([], at: "/usr/local/bin/notify")
    try cluster.apply(text)
  }

  @Test func `a locked host is waited for, and named`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["beta"].lockHolder = "process 7 on gamma"
    #expect(try failure { try cluster.apply(new) }.message == "beta is locked by another run: process 7 on gamma")
    #expect(cluster.now > .seconds(ShellSession.idleTimeout) && cluster.changes == 0)
  }

  @Test func `moves are announced`() throws {
    let cluster = try FakeCluster(running: configuration())
    try cluster.apply(configuration(["beta", "alpha"]).replacing("2.10/", with: "2.20/")) { $0.isDryRun = true }
    try cluster.apply(configuration(top: "realtime: true")) { $0.isDryRun = true }
    #expect(
      cluster.said.filter { $0.hasPrefix("web") } == [
        "web loses 192.0.2.10/24 on eth0", "web gains 192.0.2.20/24 on eth0",
        "web moves from alpha to beta, which has the higher priority",
        "web moves from alpha to beta while alpha restarts, and back",
      ]
    )
  }

  @Test func `a rotation undoes the round that fails, and brings no edit into force`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["alpha"].refusedByDaemon = "rotate-key"
    #expect(throws: RolloutError.self) { try cluster.rotateKey() }
    #expect(cluster.daemons.allSatisfy { $0.keys.map(\.id) == [1] })
    #expect(cluster["alpha"].files["/etc/baton/key"]?.bytes == FakeCluster.key)
    cluster.edit(new)
    #expect(try failure { try cluster.rotateKey() }.message == "the configuration is not in force on alpha")
  }
}
