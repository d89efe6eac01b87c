// `drain` is opt-in, and refused where two hosts must not serve or the means are missing.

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

  @Test(arguments: ["0s", "2h", "true"]) func `it is a time within bounds`(value: String) {
    #expect(throws: ConfigurationErrors.self) { try read(", drain: \(value)") }
  }

  @Test func `a group may do without the cluster's quorum`() throws {
    #expect(
      try read(", drain: 30s, safety: available", nodes: witness).settings.groups[0].delivery.drainOrOverlap
        == .seconds(30)
    )
  }
}
