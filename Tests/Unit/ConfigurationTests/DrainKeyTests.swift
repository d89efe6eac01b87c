// `drain` is refused where two hosts must not serve or the means are missing. A web server drains by default.

import ConfigText
import ConfigFile
import Settings
import Testing

private func read(_ keys: String, top: String = "", nodes: String = "") throws -> NodeConfiguration {
  let text: String = """
    cluster: web
    key-file: key
    \(top)
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 }\(nodes) }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 }\(keys) }
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha")
}

private let web: String = "web: { http: \"http://127.0.0.1/\" }"
private let witness: String = ", gamma: { address: 192.0.2.13, role: witness }"

@Suite struct DrainKeyTests {
  @Test func `it is off by default, and all nodes must agree on it`() throws {
    let files: [ClusterSettings] = try ["", ", drain: 30s", ", drain: 1m"].map { try read($0).settings }
    #expect(files.map { $0.groups[0].delivery.drainOrOverlap } == [nil, .seconds(30), .seconds(60)])
    #expect(Set(files.map(\.fingerprint)).count == 3)
  }

  @Test func `check says that two hosts serve`() throws {
    for (keys, isSaid) in [("", false), (", drain: 30s", true)] {
      let file: NodeConfiguration = try read(keys)
      #expect(ConfigurationReport(file).lines.contains { $0.contains("two hosts serve") } == isSaid)
      #expect(file.warnings.isEmpty)
    }
  }

  @Test(arguments: [
    (", safety: quorum", "", witness, "`safety: quorum` promises"),
    ("", "safety: quorum", witness, "`safety: quorum` promises"),
    ("", "", witness, "the default in this cluster"),
    (", protocol: vrrp, virtual-router: 51", "", witness, "VRRP has no handover"),
    (", direct-return: true", "", "", "survive a move"),
    (", reset-connections: false", "", "", "ends by resetting"),
    ("", "gate: off", "", "without the gate"),
  ])
  func `it is refused where it cannot be honoured`(keys: String, top: String, nodes: String, cause: String) {
    let errors: ConfigurationErrors? = #expect(throws: ConfigurationErrors.self) {
      try read(", drain: 30s" + keys, top: top, nodes: nodes)
    }
    #expect(errors?.diagnostics.filter { $0.severity == .error }.map { $0.message.contains(cause) } == [true])
  }

  @Test(arguments: ["500ms", "2h", "true"]) func `it is a time within bounds`(value: String) {
    #expect(throws: ConfigurationErrors.self) { try read(", drain: \(value)") }
  }

  @Test(arguments: [
    ", probes: { \(web) }", ", probes: { tls: { tcp: 127.0.0.1:443 } }", ", probes: { port: { listener: 80 } }",
    ", probes: { \(web) }, run-hooks: when-final, hooks: { master: /bin/true }",
  ])
  func `a web server drains by default, with the fingerprint that it had`(keys: String) throws {
    let file: NodeConfiguration = try read(keys)
    var former: ClusterSettings = file.settings
    former.groups[0].delivery = .link(.init())
    #expect(file.settings.groups[0].delivery.drainsByDefault && file.settings.fingerprint == former.fingerprint)
    #expect(ConfigurationReport(file).lines.contains { $0.contains("ports 80 and 443 finish on the old master") })
  }

  @Test(arguments: [
    ("", ", drain: 0s", "", "`drain: 0s`"),
    ("", ", hooks: { master: /bin/true }", "", "a hook that runs at once"),
    ("", ", protocol: vrrp, virtual-router: 51", "", "VRRP has no handover"),
    ("", "", "gate: off", "needs the gate"),
    (", db: { redis: 127.0.0.1:6379 }", "", "", "probe db"),
    (", db: { tcp: 127.0.0.1:5432 }", "", "", "probe db"),
    (", db: { http: \"http://127.0.0.1:8008/patroni\", role: primary }", "", "", "probe db"),
    (", script: { exec: /bin/true }", "", "", "probe script"),
    (", flag: { file: /run/flag }", "", "", "probe flag"),
  ])
  func `check says why a web server does not drain`(probes: String, keys: String, top: String, cause: String) throws {
    let file: NodeConfiguration = try read(", probes: { \(web)\(probes) }" + keys, top: top)
    #expect(!file.settings.groups[0].delivery.drainsByDefault)
    #expect(ConfigurationReport(file).lines.contains { $0.hasPrefix("  drain     none") && $0.contains(cause) })
  }

  @Test(arguments: [
    (", probes: { app: { tcp: 127.0.0.1:8080 } }", ""), (", probes: { \(web) }", witness),
    (", probes: { \(web) }, drain: 5s", ""), (", probes: { \(web) }, reset-connections: false", ""),
  ])
  func `the default needs a web port, no quorum, resets and no time of its own`(keys: String, nodes: String) throws {
    #expect(try !read(keys, nodes: nodes).settings.groups[0].delivery.drainsByDefault)
  }

  @Test func `no drain may be written where none is possible, and all nodes must agree on it`() throws {
    #expect(try read(", drain: 0s", nodes: witness).settings.groups[0].delivery.drainOrOverlap == nil)
    let keys: String = ", probes: { \(web) }"
    #expect(try read(keys).settings.fingerprint != read(keys + ", drain: 0s").settings.fingerprint)
  }

  @Test func `a group may do without the cluster's quorum`() throws {
    #expect(
      try read(", drain: 30s, safety: available", nodes: witness).settings.groups[0].delivery.drainOrOverlap
        == .seconds(30)
    )
  }
}
