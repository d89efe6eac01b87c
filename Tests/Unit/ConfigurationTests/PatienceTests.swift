// The long default timeout: which files and nodes get it, what limits it, and how `check` explains it.

import Base
import ConfigFile
import ConfigText
import Settings
import Testing

/// `web` has the keys, and shares beta with `dns`. Gamma serves only `dns`, and delta nothing.
private func read(_ keys: String, top: String = "", on node: String = "alpha") throws -> NodeConfiguration {
  let text = """
    cluster: web
    key-file: key
    \(top)
    nodes:
      alpha: { address: 192.0.2.11 }
      beta: { address: 192.0.2.12 }
      gamma: { address: 192.0.2.13 }
      delta: { address: 192.0.2.14 }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 }, \(keys) }
      dns: { virtual-addresses: [192.0.2.20/24 on eth0], priority: { gamma: 200, beta: 100 } }
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: node)
}

private func report(_ file: NodeConfiguration) -> String { ConfigurationReport(file).lines.joined(separator: "\n") }

private let hook = "hooks: { master: /bin/true }"
private let long = Duration.milliseconds(2740)

@Suite struct PatienceTests {
  @Test(arguments: [
    (hook, "hooks of web run at once"), ("hooks: { backup: /bin/true }", "run at once"),
    ("hooks: { fault: /bin/true }", "run at once"), ("hooks: { before-promote: /bin/true }", "`before-promote` of web"),
    ("provider: [/bin/cloud]", "provider of web"), ("probes: { db: { redis: 127.0.0.1:6379 } }", "second database"),
    ("probes: { db: { tcp: 127.0.0.1:5432 } }", "second database"),
    ("probes: { db: { postgres: 127.0.0.1:5432 } }", "second database"),
    ("probes: { db: { mysql: 127.0.0.1:3306, user: baton } }", "second database"),
  ])
  func `a move that cannot be undone waits, unless the file has decided`(keys: String, cause: String) throws {
    let file = try read(keys)
    #expect(file.settings.timeout == long && report(file).contains(cause))
    #expect(try read(keys + ", ride-through: 0s").settings.timeout == nil)
    #expect(try read(keys, top: "heartbeat: { timeout: 1s }").settings.timeout == .seconds(1))
    #expect(try read(keys, top: "heartbeat: { port: 7113 }").settings.timeout == long)
    let former = try read(keys, top: "heartbeat: { interval: 100ms }")
    #expect(former.settings.timeout == nil && !report(former).contains(cause))
    #expect(former.settings.fingerprint == file.settings.fingerprint)
    #expect(former.warnings.map(\.message) == file.warnings.map(\.message))
  }

  @Test(arguments: [
    "preempt: false", hook + ", run-hooks: when-final", "hooks: { conflict: /bin/true, before-release: /bin/true }",
    "probes: { db: { redis: 127.0.0.1:6379, role: primary } }",
    "probes: { db: { redis: 127.0.0.1:6379, role: primary }, port: { listener: 6379 } }",
    "probes: { db: { mysql: 127.0.0.1:3306, user: baton, galera: synced } }",
  ])
  func `other groups stay fast`(keys: String) throws {
    let file = try read(keys)
    #expect(file.settings.timeout == nil && !report(file).contains("could not be undone"))
  }

  @Test func `the group's nodes and the witness wait, and every node names the groups that this slows`() throws {
    let files = try ["alpha", "beta", "gamma", "delta"].map { try read(hook, on: $0) }
    #expect(files.map(\.settings.timeout) == [long, long, nil, long])
    for text in files.map(report) {
      #expect(text.contains("for alpha, beta, because") && text.contains("this slows web, dns"))
      #expect(text.contains("`run-hooks: when-final` if the hooks of web") && !text.contains("ride-through is off"))
    }
  }

  @Test(arguments: [", provider: [/bin/cloud]", ", direct-return: true", ", probes: { db: { redis: 127.0.0.1:6379 } }"])
  func `when-final is not advised where it would be refused or gain nothing`(keys: String) throws {
    let text = try report(read(hook + keys))
    #expect(text.contains("for speed, set `heartbeat.timeout`") && !text.contains("when-final"))
  }

  @Test(arguments: [("2s", 2740), ("1s", 1990), ("100ms", 190), ("90ms", nil)] as [(String, Int?)])
  func `VRRP limits it`(interval: String, milliseconds: Int?) throws {
    let file = try read(hook + ", protocol: vrrp, virtual-router: 51, vrrp: { version: 3, interval: \(interval) }")
    #expect(file.settings.timeout == milliseconds.map { Duration.milliseconds($0) })
  }

  @Test func `etcd's lease outlasts it`() throws {
    let arbiter = { (keys: String) in "arbiter: { etcd: { endpoints: [192.0.2.30]\(keys) } }" }
    let (plain, short) = (try read(hook, top: arbiter("")), try read(hook, top: arbiter(", lease: 2s")))
    #expect(plain.settings.timeout == long && plain.etcd?.span == .seconds(4))
    #expect(short.settings.timeout == .milliseconds(1500) && short.etcd?.span == .seconds(2))
    #expect(try read("preempt: false", top: arbiter("")).etcd?.span == .seconds(2))
  }

  @Test func `a reload that adds a hook says that the timeout changes`() throws {
    let changes = try read(hook).changes(from: read("preempt: true"))
    #expect(changes == ["changed heartbeat.timeout", "changed hooks, ride-through of group web"])
  }
}
