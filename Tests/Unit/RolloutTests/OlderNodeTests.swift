// `apply`, `rotate-key` and `drill` change nothing beside a node that is older than the oldest supported release.

import Control
import System
import Testing

@testable import Rollout

@Suite struct OlderNodeTests {
  private let new = configuration(probe: "tcp: 127.0.0.1:81")

  private func expectRefusals(by cluster: FakeCluster, skipping skipped: Set<String> = []) throws {
    var options = RolloutOptions()
    (options.skipped, options.isForced) = (skipped, true)
    let file = try ClusterFile(Array(configuration().utf8))
    let refusals: [RolloutError?] = [
      #expect(throws: RolloutError.self) { try cluster.apply(new) { $0 = options } },
      #expect(throws: RolloutError.self) { try cluster.rotateKey() },
      #expect(throws: RolloutError.self) { try NodeShell.open(file, options: options, console: cluster) },
    ]
    for refusal in refusals {
      #expect(refusal?.message == "beta runs Baton 0.4.0, but the oldest supported release is 0.5.0")
      #expect(refusal?.hint == "upgrade beta to 0.5.0 first, or stop all daemons for the upgrade")
    }
    #expect(cluster.changes == 0)
  }

  @Test(arguments: [false, true]) func `an older host is refused, even if its daemon is stopped`(runs: Bool) throws {
    let cluster = try FakeCluster(running: configuration())
    cluster["beta"].installed = "0.4.0"
    if !runs { cluster["beta"].running = nil }
    try expectRefusals(by: cluster)
  }

  @Test func `an older peer is refused, even if it is skipped`() throws {
    let cluster = try FakeCluster(running: configuration())
    var status = Standing.master.status
    status.nodes = [
      NodeReport(
        name: "beta",
        isHere: false,
        state: .alive,
        version: "0.4.0",
        configurationMatches: true,
        lastHeardMilliseconds: 0,
        maintenance: false,
        paths: []
      )
    ]
    let peers = DaemonState(status, events: []).unsupportedPeers
    cluster["alpha"].alterReport = { $0.unsupportedPeers = peers }
    try expectRefusals(by: cluster, skipping: ["beta"])
  }

  @Test func `a host of the oldest supported release is changed`() throws {
    let cluster = try FakeCluster(running: configuration())
    cluster["beta"].installed = "0.5.0"
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }
}
