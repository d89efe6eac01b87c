// Before a move for a weight, successor and master probe afresh: a failure that all nodes share moves nothing.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

private let passed = ProbeOutcome.passed(.zero)

extension SmallCluster {
  /// Healthy nodes, of which the first is master. The probe `load` has a weight, and a `rise` and `fall` of 2.
  fileprivate static func weighted(nodes: Int = 2, preempt: Bool = false) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes, plan.preempt) = (nodes, true, preempt)
    var cluster = try SmallCluster(plan) { _ in }
    for host in cluster.hosts.indices { for name in ["http", "load"] { cluster.probe(name, on: host, passed) } }
    cluster.run(for: .seconds(1))
    try #require(cluster.masters == [0])
    return cluster
  }

  /// Changes the service without a probe noticing. Nil leaves fresh probes without a result.
  fileprivate mutating func serve(_ outcome: ProbeOutcome?, on some: Int...) {
    for host in some { hosts[host].services["load"] = outcome }
  }

  /// Some scheduled results of `load`, and a moment for what follows.
  fileprivate mutating func find(_ outcome: ProbeOutcome, on host: Int, times: Int = 1, isDecisive: Bool = false) {
    let result = ProbeResult(outcome: outcome, isDecisive: isDecisive)
    for _ in 0..<times { tell(host, .probe(group: Self.group, name: "load", result: result)) }
    run(for: .milliseconds(5))
  }

  /// A failure that has become a verdict on both nodes, on the master first.
  fileprivate mutating func failTogether() {
    serve(.refused, on: 0, 1)
    find(.refused, on: 0, times: 2)
    run(for: .milliseconds(150))
    find(.refused, on: 1)
    run(for: .seconds(2))
  }

  fileprivate var hasMoved: Bool { self[0].group.terms.current > 1 }
}

@Suite struct RecheckTests {
  @Test(arguments: [false, true])
  func `a shared failure moves nothing, and neither does its end`(preempt: Bool) throws {
    var cluster = try SmallCluster.weighted(preempt: preempt)
    cluster.failTogether()
    #expect(!cluster.hasMoved)
    cluster.serve(passed, on: 0, 1)
    cluster.find(passed, on: 1, times: 2)
    cluster.run(for: .milliseconds(200))
    cluster.find(passed, on: 0)
    cluster.run(for: .seconds(5))
    #expect(!cluster.hasMoved && cluster.status(of: 0)?.records[0]?.recheck == nil)
  }

  @Test(arguments: [false, true])
  func `a failure of the master alone moves the group after one probe on each node`(preempt: Bool) throws {
    var cluster = try SmallCluster.weighted(preempt: preempt)
    cluster.serve(.refused, on: 0)
    cluster.find(.refused, on: 0, times: 2)
    #expect(cluster.masters == [1])
    #expect([0, 1].map { cluster[$0].did("probeAfresh").count } == [1, 1])
  }

  @Test(arguments: [false, true])
  func `both nodes name the probe whose weight has moved the group`(preempt: Bool) throws {
    var cluster = try SmallCluster.weighted(preempt: preempt)
    cluster.serve(.refused, on: 0)
    cluster.find(.refused, on: 0, times: 2)
    #expect(cluster[0].group.reason == .handedOverTo(node: "b", cause: .degraded, probes: ["load"]))
    #expect("\(cluster[1].group.reason)" == "handed over by a: failing probes lowered the priority (load)")
  }

  @Test func `a successor's stray failure delays the move until its next success`() throws {
    var cluster = try SmallCluster.weighted()
    cluster.serve(.refused, on: 0, 1)
    cluster.find(.refused, on: 0, times: 2)
    #expect(!cluster.hasMoved)
    cluster.find(passed, on: 1)
    #expect(cluster.masters == [1])
  }

  @Test func `a relapse has the successor probe again`() throws {
    var cluster = try SmallCluster.weighted()
    cluster.failTogether()
    cluster.serve(passed, on: 0, 1)
    cluster.find(passed, on: 1, times: 2)
    cluster.serve(.refused, on: 0, 1)
    cluster.find(.refused, on: 0)
    #expect(!cluster.hasMoved)
    cluster.find(.refused, on: 1)
    cluster.run(for: .seconds(5))
    #expect(!cluster.hasMoved)
  }

  @Test func `an attempt that began before the question does not count`() throws {
    var cluster = try SmallCluster.weighted()
    cluster.serve(.refused, on: 0)
    cluster.serve(nil, on: 1)
    cluster.find(.refused, on: 0, times: 2)
    cluster.find(.passed(.milliseconds(100)), on: 1)
    #expect(!cluster.hasMoved)
    cluster.serve(nil, on: 0)
    cluster.find(.passed(.milliseconds(1)), on: 1)
    cluster.find(.timeout(.answer), on: 0)
    #expect(!cluster.hasMoved)
    cluster.run(for: .milliseconds(200))
    cluster.find(.timeout(.answer), on: 0)
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [0, 1])
  func `the wait for a result is bounded`(silent: Int) throws {
    var cluster = try SmallCluster.weighted()
    cluster.serve(.refused, on: 0)
    cluster.serve(nil, on: silent)
    cluster.find(.refused, on: 0, times: 2)
    // Three jittered intervals of 200 ms, and a timeout.
    cluster.run(for: .milliseconds(800))
    #expect(!cluster.hasMoved)
    cluster.run(for: .milliseconds(100))
    #expect(cluster.masters == [1])
  }

  @Test func `a crash does not wait for a slow probe`() throws {
    var cluster = try SmallCluster.weighted()
    cluster.serve(nil, on: 0, 1)
    cluster.find(.refused, on: 0, isDecisive: true)
    cluster.run(for: .milliseconds(20))
    #expect(cluster.masters == [1])
  }

  @Test func `a crash on all nodes moves nothing`() throws {
    var cluster = try SmallCluster.weighted()
    cluster.serve(.refused, on: 0, 1)
    for host in [0, 1] { cluster.find(.refused, on: host, isDecisive: true) }
    cluster.run(for: .seconds(2))
    #expect(!cluster.hasMoved)
  }

  @Test func `of three nodes, the one that does not share the failure gets the group`() throws {
    var cluster = try SmallCluster.weighted(nodes: 3)
    cluster.failTogether()
    #expect(cluster.masters == [2] && cluster[2].group.terms.current == 2)
  }
}
