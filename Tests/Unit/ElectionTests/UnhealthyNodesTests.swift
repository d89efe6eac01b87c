// What the simulation's scenarios cannot show of unhealthy nodes: other kinds of probes, and earlier releases.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

@Suite struct UnhealthyNodesTests {
  /// A healthy pair whose first node is master. `load` is a `file` probe that must pass.
  private func pair(_ change: (inout GroupSettings) -> Void = { _ in }) throws -> SmallCluster {
    var plan = Plan()
    plan.hasProbes = true
    var cluster = try SmallCluster(plan) { group in
      group.probes[1].kind = .watch(.file(FileWatch(path: "/run/down", rule: .isAbsent)))
      group.probes[1].consequence = .ineligible
      change(&group)
    }
    for host in [0, 1] { for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.zero)) } }
    cluster.run(for: .seconds(1))
    try #require(cluster.masters == [0])
    return cluster
  }

  @Test(arguments: ["nothing", "a file"])
  func `an unhealthy node follows an unhealthy master unless something forbids it`(obstacle: String) throws {
    var cluster = try pair()
    if obstacle == "a file" { cluster.probe("load", on: 1, .unmet("/run/down exists")) }
    for host in [1, 0] { cluster.probe("http", on: host, .wrongStatus(503)) }
    cluster.run(for: .seconds(1))
    try #require(cluster.masters == [0])
    cluster[0].isDown = true
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == (obstacle == "nothing" ? [1] : []))
  }

  @Test func `a failure waits for a fresh result from the successor`() throws {
    var cluster = try pair()
    cluster.run(for: .seconds(1))
    cluster[1].services["http"] = nil
    cluster.probe("http", on: 0, .wrongStatus(503))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: [("http", 0), ("load", 1)])
  func `a hook excuses the failure of a service, and not that of a file`(probe: String, master: Int) throws {
    var cluster = try pair()
    cluster.tell(0, .hookProgress(group: SmallCluster.group, .began))
    cluster.probe(probe, on: 0, .refused)
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [master])
  }

  @Test func `a hook also excuses what a peer finds of the service, for a time`() throws {
    var cluster = try pair { $0.probes[0].peers = .either }
    cluster.tell(0, .hookProgress(group: SmallCluster.group, .began))
    cluster.probeFirstNodeRemotely(.refused)
    cluster.run(for: .milliseconds(14_900))
    #expect(cluster.masters == [0])
    cluster.run(for: .milliseconds(200))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [false, true])
  func `a failure that only a peer has seen moves the group unless the successor shares it`(isShared: Bool) throws {
    var cluster = try pair { $0.probes[0].peers = .either }
    if isShared { cluster[1].services["http"] = .wrongStatus(503) }
    cluster.probeFirstNodeRemotely(.wrongStatus(503))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.masters == [isShared ? 0 : 1])
  }

  @Test func `the master's own failure does not wait for the successor to repeat another probe`() throws {
    var cluster = try pair { group in
      group.probes[0].peers = .either
      group.probes[1].kind = group.probes[0].kind
    }
    cluster[1].services["http"] = nil
    cluster.probe("load", on: 0, .wrongStatus(503))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [ProbeOutcome.passed(.zero), .refused])
  func `the service of a dead peer fills no log`(outcome: ProbeOutcome) throws {
    var cluster = try pair { $0.probes[0].peers = .both }
    cluster[0].isDown = true
    cluster.run(for: .seconds(5))
    cluster.forgetEffects()
    cluster.probeFirstNodeRemotely(outcome, isDecisive: true)
    #expect(cluster[1].events.isEmpty)
    cluster[0].isDown = false
    cluster.run(for: .seconds(2))
    cluster.probeFirstNodeRemotely(outcome, isDecisive: true)
    #expect(cluster[1].events.count { if case .group(_, .probeChanged) = $0 { true } else { false } } == 1)
  }
}

extension SmallCluster {
  fileprivate mutating func probeFirstNodeRemotely(_ outcome: ProbeOutcome, isDecisive: Bool = false) {
    let result = ProbeResult(outcome: outcome, isDecisive: isDecisive)
    for _ in 0..<2 { tell(1, .probe(group: Self.group, name: "http", of: "a", result: result)) }
  }
}
