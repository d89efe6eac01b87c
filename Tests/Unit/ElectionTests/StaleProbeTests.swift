// Nodes on which the program of an `exec` probe is not run.

import Base
import Election
import Health
import Settings
import Simulation
import Testing
import VRRP

private let passes = ProbeOutcome.passed(.milliseconds(1))
private let refused = ProbeOutcome.notAsked("refused")

extension SmallCluster {
  /// The first node is master, and the group's only probe is a program.
  fileprivate static func checked(
    nodes: Int = 2,
    _ consequence: ProbeSpecification.Consequence = .ineligible,
    preempt: Bool = true,
    vrrp: RouterSettings? = nil
  ) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes, plan.interval) = (nodes, true, .milliseconds(500))
    var cluster = try SmallCluster(plan) { group in
      (group.safety, group.preempt, group.vrrp) = (.available, preempt, vrrp)
      group.probes = [group.probes[0]]
      group.probes[0].kind = .exec(ExecProbe(arguments: ["/check"], user: "root"))
      (group.probes[0].consequence, group.probes[0].fall) = (consequence, 3)
    }
    try #require(cluster.masters(after: 5, Array(repeating: passes, count: nodes)) == [0])
    return cluster
  }

  /// Gives each node its outcome once a second.
  fileprivate mutating func masters(after seconds: Int, _ outcomes: [ProbeOutcome]) -> [Int] {
    for _ in 0..<seconds {
      for (host, outcome) in outcomes.enumerated() {
        tell(host, .probe(group: Self.group, name: "http", result: ProbeResult(outcome: outcome)))
      }
      run(for: .seconds(1))
    }
    return masters
  }
}

@Suite struct StaleProbeTests {
  @Test(arguments: [(ProbeSpecification.Consequence.ineligible, true), (.weight(10), false)])
  func `the master hands over after a minute, until it is repaired`(
    consequence: ProbeSpecification.Consequence,
    preempt: Bool
  ) throws {
    var cluster = try SmallCluster.checked(consequence, preempt: preempt)
    #expect(cluster.masters(after: 59, [refused, passes]) == [0])
    #expect(cluster.masters(after: 3, [refused, passes]) == [1])
    #expect(cluster.masters(after: 10, [refused, passes]) == [1])
    #expect(cluster.masters(after: 10, [passes, passes]) == [preempt ? 0 : 1])
  }

  @Test func `a VRRP master resigns, and does not preempt`() throws {
    var cluster = try SmallCluster.checked(vrrp: RouterSettings(number: 51))
    #expect(cluster.masters(after: 59, [refused, passes]) == [0])
    #expect(cluster.masters(after: 15, [refused, passes]) == [1])
  }

  @Test func `nothing moves while no probe runs, nor for a repair of all nodes`() throws {
    var cluster = try SmallCluster.checked()
    #expect(cluster.masters(after: 5, [refused, passes]) == [0])
    #expect(cluster.masters(after: 60, [refused, refused]) == [0])
    #expect(cluster.masters(after: 3, [refused, passes]) == [0])
    // One run starts the minute anew.
    #expect(cluster.masters(after: 1, [passes, passes]) == [0])
    #expect(cluster.masters(after: 10, [refused, passes]) == [0])
  }

  @Test func `the successor's probe must pass`() throws {
    var cluster = try SmallCluster.checked(.weight(10))
    #expect(cluster.masters(after: 70, [refused, .exited(1)]) == [0])
    #expect(cluster.masters(after: 10, [refused, passes]) == [1])
  }

  @Test func `the successor's hooks must be able to run`() throws {
    var cluster = try SmallCluster.checked()
    for host in 0...1 { cluster.tell(host, .host(.programs(group: SmallCluster.group, .cannotTakeOver))) }
    #expect(cluster.masters(after: 65, [refused, passes]) == [0])
  }

  @Test func `a probe that is only shown moves nothing`() throws {
    var cluster = try SmallCluster.checked(.ignore)
    #expect(cluster.masters(after: 65, [refused, passes]) == [0])
  }

  @Test func `a failover does not wait for a probe that is not being run`() throws {
    var cluster = try SmallCluster.checked()
    #expect(cluster.masters(after: 2, [passes, refused]) == [0])
    #expect(cluster.masters(after: 3, [.refused, refused]) == [1])
  }

  @Test func `a backup ranks last by its priority, and still takes over`() throws {
    var cluster = try SmallCluster.checked(nodes: 3)
    #expect(cluster.masters(after: 2, [passes, refused, passes]) == [0])
    #expect(cluster.status(of: 2)?.records[1]?.effectivePriority == 1)
    for (dead, successor) in [(0, 2), (2, 1)] {
      cluster.hosts[dead].isDown = true
      #expect(cluster.masters(after: 5, [passes, refused, passes]) == [successor])
    }
  }
}
