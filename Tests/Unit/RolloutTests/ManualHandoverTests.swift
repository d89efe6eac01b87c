// A run leaves a manual handover as it has found it.

import Glibc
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

  /// Runs the script against a `baton` that refuses every handover.
  @Test(arguments: [("", 1), ("owner=beta", 0), ("owner=null", 0), ("eligible=false", 0)] as [(String, Int32)])
  func `a host that undoes a step asks once`(change: String, attempts: Int32) throws {
    let script = #"""
      set -e
      owner=alpha eligible=true count=0 \#(change)
      sleep() { :; }
      baton() {
        [ $1 = status ] || { count=$((count + 1)); return 1; }
        printf '  "master" : %s,\n      "eligible" : %s,\n      "node" : "beta",\n' $owner $eligible
      }
      \#(UndoScript.handBack(["web"], to: "beta"))
      exit $((100 + count))
      """#
    let shell = try #require(popen("bash >/dev/null", "w"))
    fputs(script, shell)
    let status: Int32 = pclose(shell) >> 8
    #expect(status == 100 + attempts)
  }
}
