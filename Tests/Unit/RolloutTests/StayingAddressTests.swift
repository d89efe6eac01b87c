// A restart may take down only the VIPs that the new file removes.

import Base
import Control
import System
import Testing

@testable import Rollout

@Suite struct StayingAddressTests {
  private let one = configuration()
  private let two = configuration().replacing("on eth0", with: "on eth0, 192.0.2.20/24 on eth0")
  private let restart = "realtime: true\n"

  /// Only alpha has the second VIP.
  private func unequalCluster() throws -> FakeCluster {
    let cluster = try FakeCluster(running: one)
    cluster.edit(two)
    cluster["alpha"].running = cluster["alpha"].load(.server)
    return cluster
  }

  @Test func `a VIP is removed by restarts, whatever the master's old file says`() throws {
    let cluster = try FakeCluster(running: two)
    cluster["alpha"].alterReport = { $0.groups["web"]?.stopObstacle = .missingAddresses }
    try cluster.apply(one + restart)
    #expect(cluster.orders == ["beta restart", "alpha restart"])
  }

  @Test func `a master does not restart while a skipped successor lacks a VIP that stays`() throws {
    let cluster = try unequalCluster()
    cluster["alpha"].alterReport = { $0.groups["web"]?.missingOnSuccessor = "192.0.2.20" }
    let refusal = #expect(throws: RolloutError.self) { try cluster.apply(two + restart) { $0.skipped = ["beta"] } }
    #expect(refusal?.message == "beta would take web from alpha, but its configuration lacks 192.0.2.20")
    #expect(cluster.orders == [])
    try cluster.apply(one + restart) { $0.skipped = ["beta"] }
    #expect(cluster.orders == ["alpha restart"])
  }

  @Test(arguments: [
    ("10.0.0.5, 10.0.0.8-10.0.0.12", true), ("10.0.0.9", true), ("10.0.0.5, 10.0.0.10-10.0.0.90, ::1", false),
    ("10.0.0.1, 10.0.0.3 and more", true), ("some VIPs or has additional ones", true),
  ])
  func `the master's report of a skipped host is read`(text: String, mayLack: Bool) throws {
    #expect(StopCheck.mayInclude(text, try #require(IPAddress("10.0.0.9"))) == mayLack)
  }

  @Test(arguments: [false, true]) func `a successor that was reached is asked for its VIPs`(stays: Bool) throws {
    let cluster = try unequalCluster()
    var daemons: [String: DaemonState] = [:]
    for node in ["alpha", "beta"] { daemons[node] = cluster[node].daemon(at: .server) }
    let host = HostState(node: "alpha", hostName: "alpha", place: .server)
    let step = Step(host: host, action: .restart, file: try ClusterFile(Array((stays ? two : one).utf8)))
    #expect(StopCheck(step: step).obstacle(in: daemons)?.hasSuffix("lacks 192.0.2.20") == (stays ? true : nil))
  }
}
