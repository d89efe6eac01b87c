// No default takes a quorum away unnoticed.

import ConfigFile
import Testing

@testable import Rollout

@Suite struct QuorumLossTests {
  private func file(nodes: Int, _ top: String = "", group: String = "") -> String {
    configuration(Array(["alpha", "beta", "gamma", "delta", "omega"].prefix(nodes)), top: top, group: group)
  }

  private func warnings(_ text: String) throws -> [Diagnostic] {
    try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").warnings
      .filter { $0.message.contains("`safety` is not set") }
  }

  @Test(arguments: 2...5) func `four or more nodes are warned until they choose`(nodes: Int) throws {
    #expect(try warnings(file(nodes: nodes)).count == (nodes >= 4 ? 1 : 0))
    #expect(try warnings(file(nodes: nodes, "safety: available")).isEmpty)
    #expect(try warnings(file(nodes: nodes, group: "safety: available")).isEmpty)
  }

  @Test(arguments: 2...5) func `an arbiter breaks the tie`(nodes: Int) throws {
    let text = file(nodes: nodes, "safety: quorum\narbiter: { etcd: { endpoints: [\"http://192.0.2.99:2379\"] } }")
    let warnings = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").warnings
    #expect(!warnings.contains { $0.message.contains("tolerate the loss") })
  }

  @Test func `a quorum is suggested only where it is allowed`() throws {
    let files = [file(nodes: 4), file(nodes: 4, "gate: off"), file(nodes: 4, group: "drain: 5s")]
    #expect(try files.flatMap(warnings).map { $0.description.contains("`safety: quorum`") } == [true, false, false])
  }

  @Test(arguments: ["quorum", "available"]) func `apply asks for an explicit safety`(safety: String) throws {
    let cluster = try FakeCluster(running: file(nodes: 3))
    for text in [file(nodes: 4), file(nodes: 4).replacing("web:", with: "www:"), file(nodes: 3, "gate: off")] {
      let refusal = try #require(throws: RolloutError.self) { try cluster.apply(text) }
      #expect(refusal.message.contains("`safety`") && cluster.changes == 0)
    }
    try cluster.apply(file(nodes: 4, "safety: \(safety)"))
    try cluster.expectInForce(file(nodes: 4, "safety: \(safety)"))
  }

  @Test func `the quorum lasts from three nodes to five and back`() throws {
    let cluster = try FakeCluster(running: file(nodes: 3))
    for nodes in [5, 3] { try cluster.apply(file(nodes: nodes)) }
    #expect(cluster.changes > 0 && !cluster.lackedQuorum)
  }

  @Test(arguments: [3, 4]) func `a pair is told if it had a quorum`(nodes: Int) throws {
    let cluster = try FakeCluster(running: file(nodes: nodes))
    try cluster.apply(file(nodes: 2))
    #expect(cluster.said.contains { $0.hasPrefix("The quorum ends") } == (nodes == 3))
  }
}
