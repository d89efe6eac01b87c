// What a plan says of anycast groups.

import Testing

@testable import Rollout

@Suite struct AnycastPlanTests {
  private func file(_ nodes: [String] = ["alpha", "beta"], mode: String = "anycast") -> String {
    configuration(nodes, group: "mode: \(mode)").replacing("/24 on eth0", with: "/32 on lo")
  }

  private func plan(from old: String, to new: String) throws -> [String] {
    let cluster = try FakeCluster(running: old)
    try cluster.apply(new) { $0.isDryRun = true }
    return cluster.said.filter { $0.hasPrefix("web ") }
  }

  @Test func `a plan names changes of the mode and of the members, and no move`() throws {
    #expect(try plan(from: file(mode: "failover"), to: file()) == ["web becomes anycast, served by alpha, beta"])
    #expect(try plan(from: file(), to: file(mode: "failover")).first?.hasPrefix("web ends anycast") == true)
    #expect(try plan(from: file(), to: file(["beta", "alpha"])) == [])
    #expect(try plan(from: file(["alpha", "beta", "gamma"]), to: file()) == ["web is no longer served by gamma"])
  }
}
