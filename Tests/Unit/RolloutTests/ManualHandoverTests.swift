// A run leaves a manual handover as it has found it.

import Testing

@testable import Rollout

@Suite struct ManualHandoverTests {
  private let restarting: String = configuration(top: "realtime: true")

  private func handedOver() throws -> FakeCluster {
    let cluster = try FakeCluster(running: configuration())
    cluster.chosen = "beta"
    return cluster
  }

  @Test func `a restarted master gets the group back`() throws {
    let cluster = try handedOver()
    try cluster.apply(restarting)
    #expect(cluster.orders == ["alpha restart", "beta restart", "beta takes web"])
    #expect(cluster.said.contains("web moves from beta to alpha while beta restarts, and back"))
  }

  @Test func `a daemon that is quicker than the command is no failure`() throws {
    let cluster = try handedOver()
    cluster["beta"].isAheadOfCommand = true
    try cluster.apply(restarting)
    #expect(cluster.said.contains("  web is back on beta, by a manual handover as before"))
  }

  @Test func `a run makes none of its own`() throws {
    let cluster = try FakeCluster(running: configuration())
    try cluster.apply(restarting)
    #expect(cluster.orders == ["beta restart", "alpha restart"])
  }

  @Test func `other priorities end it, as the plan says`() throws {
    let cluster = try handedOver()
    try cluster.apply(restarting.replacing("alpha: 200", with: "alpha: 210"))
    #expect(cluster.orders == ["alpha restart", "beta restart"])
    #expect(cluster.said.contains("web moves from beta to alpha: other priorities end the manual handover"))
  }

  @Test func `it is back with the old file`() throws {
    let cluster = try handedOver()
    cluster["beta"].failingProbes = ":81"
    let new: String = configuration(probe: "tcp: 127.0.0.1:81").replacing("alpha: 200", with: "alpha: 210")
    #expect(throws: RolloutError.self) { try cluster.apply(new) }
    #expect(cluster.orders.last == "beta takes web")
    try cluster.expectInForce(configuration())
  }

  @Test func `a refusal is reported once, and the new file stays`() throws {
    let cluster = try handedOver()
    cluster["beta"].refusesGroups = true
    try cluster.apply(restarting)
    #expect(cluster.orders.count(where: { $0 == "beta takes web" }) == 1)
    #expect(cluster.said.contains { $0.hasSuffix("run `baton handover web --to beta`") })
    try cluster.expectInForce(restarting)
  }
}
