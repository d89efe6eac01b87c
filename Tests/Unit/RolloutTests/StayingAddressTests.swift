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
    cluster["alpha"].alterReport = {
      $0.groups["web"]?.missingOnSuccessor = "192.0.2.20"
      $0.groups["web"]?.missingRanges = [AddressRangeReport(first: "192.0.2.20", last: "192.0.2.20")]
    }
    let refusal = #expect(throws: RolloutError.self) { try cluster.apply(two + restart) { $0.skipped = ["beta"] } }
    #expect(refusal?.message == "beta would take web from alpha, but its configuration lacks 192.0.2.20")
    #expect(cluster.orders == [])
    try cluster.apply(one + restart) { $0.skipped = ["beta"] }
    #expect(cluster.orders == ["alpha restart"])
  }

  /// A daemon of 0.5.0 reports no ranges.
  @Test(
    arguments: [
      (nil, true), (["192.0.2.8", "192.0.2.12"], true), (["192.0.2.11", "192.0.2.90"], false), (["::1", "::2"], false),
    ] as [([String]?, Bool)]
  )
  func `a skipped host may lack the VIPs in the master's ranges, or any without them`(ends: [String]?, mayLack: Bool)
    throws
  {
    let cluster = try FakeCluster(running: one)
    var alpha = try #require(cluster["alpha"].daemon(at: .server))
    alpha.groups["web"]?.missingOnSuccessor = "some"
    alpha.groups["web"]?.missingRanges = ends.map { [AddressRangeReport(first: $0[0], last: $0[1])] }
    let step = Step(host: HostState(node: "alpha", hostName: "alpha", place: .server), action: .restart)
    #expect((StopCheck(step: step).obstacle(in: ["alpha": alpha]) != nil) == mayLack)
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
