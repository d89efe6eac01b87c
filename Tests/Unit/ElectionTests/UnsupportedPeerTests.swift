// A peer of an unsupported release is still heard, and the group ends up with one master.

import Base
import Election
import Settings
import Simulation
import Testing

extension SmallCluster {
  /// A pair in which `a` ranks higher and is master.
  fileprivate init(old: Int, plan: Plan = Plan(), _ change: (inout GroupSettings) -> Void = { _ in }) throws {
    try self.init(plan, change)
    self[old].isOld = true
    run(for: .milliseconds(200))
  }

  /// Cuts the pair apart until both are master.
  fileprivate mutating func split() throws {
    self[1].isCut = true
    run(for: .seconds(1))
    try #require(masters == [0, 1])
  }

  /// Mends the cut, and checks that the group comes to rest within a second.
  fileprivate mutating func heal() {
    forgetEffects()
    self[1].isCut = false
    run(for: .seconds(1))
    let before = hosts.map(\.reasons)
    run(for: .seconds(15))
    #expect(hosts.map(\.reasons) == before)
  }
}

extension SmallCluster.Host {
  /// The reasons of its transitions.
  fileprivate var reasons: [Reason] {
    events.compactMap { if case .group(_, .transition(_, _, _, let reason)) = $0 { reason } else { nil } }
  }
}

@Suite struct UnsupportedPeerTests {
  /// By the usual rules, `b` would stay for its manual handover, and `a` for its rank.
  @Test(arguments: [false, true]) func `a master by a manual handover yields`(ridesThrough: Bool) throws {
    var cluster = try SmallCluster(old: 0) { if !ridesThrough { $0.rideThrough = .zero } }
    // The old release suspends its own preemption after a manual handover.
    var file = cluster[0].node.settings
    file.groups[0].preempt = false
    cluster.tell(0, .reconfigure(file))
    try #require(cluster.handover(on: 0, to: "b") == .done(master: "b"))
    try #require(cluster.status(of: 1)?.handoverEndsAt == 0)
    try cluster.split()
    cluster.heal()
    #expect(cluster.masters == [0] && cluster[1].reasons == [.yieldedToUnsupported(node: "a")])
  }

  @Test(arguments: [false, true], [false, true])
  func `when both yield, the higher rank takes over once`(ridesThrough: Bool, preempts: Bool) throws {
    var cluster = try SmallCluster(old: 1) { group in
      group.preempt = preempts
      if !ridesThrough { group.rideThrough = .zero }
    }
    try cluster.split()
    // Once the takeover is final, the old master decides by rank.
    cluster.run(for: .seconds(5))
    cluster.heal()
    #expect(cluster.masters == [0] && cluster[1].reasons.count == 1)
    #expect(cluster[0].reasons == [.yieldedToUnsupported(node: "b"), .masterReleased(node: "b")])
  }

  @Test(arguments: [0, 1]) func `two masters in maintenance leave one`(old: Int) throws {
    var cluster = try SmallCluster(old: old) { $0.rideThrough = .zero }
    try cluster.split()
    for host in [0, 1] { cluster.tell(host, .maintenance(on: true, until: nil)) }
    cluster.heal()
    #expect(cluster.masters == [0] && cluster[0].reasons.isEmpty)
  }

  @Test(arguments: [0, 1], ["plain", "drain", "quorum"])
  func `a handover in either direction is no split brain`(old: Int, kind: String) throws {
    var plan = Plan()
    plan.preempt = false
    if kind == "drain" { plan.drain = .seconds(3) }
    if kind == "quorum" { (plan.nodes, plan.hasQuorum, plan.hasWitness) = (3, true, true) }
    var cluster = try SmallCluster(old: old, plan: plan)
    cluster.run(for: .seconds(4))
    cluster.forgetEffects()
    for (from, to) in [(0, 1), (1, 0)] {
      #expect(cluster.handover(on: from, to: Plan.names[to]) == .done(master: Plan.names[to]))
      cluster.run(for: .seconds(1))
      #expect(cluster.masters == [to])
    }
    #expect(cluster[0].reasons.count == 2 && cluster[1].reasons.count == 2)
  }

  @Test func `anycast nodes serve side by side`() throws {
    var plan = Plan()
    (plan.isRouted, plan.isAnycast) = (true, true)
    var cluster = try SmallCluster(old: 1, plan: plan)
    for host in [0, 1] { cluster.tell(host, .bgpSessions([.v4])) }
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [0, 1])
  }
}
