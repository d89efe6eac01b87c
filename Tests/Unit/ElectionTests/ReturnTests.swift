// A node that has the group by a manual handover stops in order, and starts again.

import Base
import Settings
import Simulation
import Testing

@testable import Election

extension SmallCluster {
  /// The operator hands the group to the last node, which then stops.
  fileprivate static func suspended(
    _ plan: Plan = Plan(),
    nodes: Int,
    _ change: (inout GroupSettings) -> Void = { _ in }
  )
    throws -> Self
  {
    var sized = plan
    sized.nodes = nodes
    var cluster = try SmallCluster(sized) { group in
      group.safety = .available
      change(&group)
    }
    let name = Plan.names[nodes - 1]
    try #require(cluster.handover(on: 0, to: name) == .done(master: name))
    cluster.stop(nodes - 1)
    try #require(cluster.masters == [0])
    return cluster
  }

  fileprivate mutating func stop(_ host: Int) {
    tell(host, .leave)
    run(for: .milliseconds(500))
    self[host].isDown = true
  }

  fileprivate mutating func start(_ host: Int, file: ClusterSettings? = nil, waiting span: Duration = .seconds(2)) {
    self[host].isDown = false
    restart(host, wasKilled: false, file: file)
    run(for: span)
  }

  /// Changes the time of the stop in a host's state file, as a wrong wall clock does.
  fileprivate mutating func dateStop(of host: Int, to time: Instant) throws {
    var record = self[host].group.ownership.record
    let former = try #require(record.suspended)
    record.suspended = .init(handover: former.handover, since: time, wasHandoverOnly: former.wasHandoverOnly)
    self[host].effects.append(.keepOwner(group: Self.group, record))
  }
}

@Suite struct ReturnTests {
  @Test(arguments: [2, 3]) func `the group returns after each restart, and the handover stands`(nodes: Int) throws {
    var cluster = try SmallCluster.suspended(nodes: nodes)
    let chosen = nodes - 1
    for _ in 0..<2 {
      cluster.start(chosen)
      #expect(cluster.masters == [chosen] && cluster.status(of: 0)?.handoverEndsAt == 0)
      #expect(cluster[chosen].group.reason == .handedOverBy(node: "a", cause: .returned))
      cluster.stop(chosen)
    }
  }

  @Test func `the restored handover ends with a fault`() throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    cluster.start(1)
    cluster.stall(1, for: .seconds(5))
    cluster.start(1)
    #expect(cluster.masters == [0])
  }

  @Test func `a restart of the other node changes nothing`() throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    cluster.stop(0)
    cluster.start(0)
    cluster.start(1)
    #expect(cluster.masters == [1])
  }

  @Test func `the handover also stands if the node has taken a group without a master`() throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    cluster.stop(0)
    cluster.start(1, waiting: .seconds(5))
    cluster.start(0)
    #expect(cluster[1].group.reason == .noMaster && cluster[1].group.isChosen)
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [false, true]) func `a handover-only node returns, unless it was listed meanwhile`(wasListed: Bool)
    throws
  {
    var cluster = try SmallCluster.suspended(nodes: 2) { $0.handoverOnly = wasListed ? ["b"] : [] }
    var files = cluster.hosts.map(\.node.reconciliation.file)
    for host in 0..<2 { files[host].groups[0].handoverOnly = ["b"] }
    cluster.tell(0, .reconfigure(files[0]))
    cluster.start(1, file: files[1])
    #expect(cluster.masters == [wasListed ? 1 : 0])
  }

  @Test(arguments: [false, true]) func `a group with hooks or without failback stays`(hasHooks: Bool) throws {
    var plan = Plan()
    (plan.hasHooks, plan.preempt) = (hasHooks, hasHooks)
    var cluster = try SmallCluster.suspended(plan, nodes: 2)
    cluster.start(1)
    #expect(cluster.masters == [0])
  }

  @Test(arguments: ["handover", "there and back", "stay", "maintenance", "own priorities", "master's priorities"])
  func `a later word of the operator wins`(word: String) throws {
    var cluster = try SmallCluster.suspended(nodes: 3)
    var files = cluster.hosts.map(\.node.reconciliation.file)
    switch word {
    case "handover": _ = cluster.handover(on: 0, to: "b")
    case "there and back": for name in ["b", "a"] { _ = cluster.handover(on: 0, to: name) }
    case "stay": _ = cluster.handover(on: 0, to: "a")
    case "maintenance": cluster.tell(0, .maintenance(on: true, until: nil))
    case "own priorities": files[2].groups[0].priorities[1] = 7
    default:
      files[0].groups[0].priorities[1] = 7
      cluster.tell(0, .reconfigure(files[0]))
    }
    cluster.run(for: .seconds(1))
    let masters = cluster.masters
    cluster.start(2, file: files[2])
    #expect(cluster.masters == masters && masters.count == 1)
  }

  @Test func `a declined request ends`() throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    _ = cluster.handover(on: 0, to: "a")
    cluster.start(1)
    #expect(cluster[1].group.expectsReturn)
    cluster.run(for: .seconds(15))
    #expect(!cluster[1].group.expectsReturn && cluster[1].group.handover == nil)
  }

  @Test(arguments: [14, 16]) func `the node asks for 15 minutes`(minutes: Int) throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    try cluster.dateStop(of: 1, to: cluster.now - .seconds(minutes * 60))
    cluster.start(1)
    #expect(cluster.masters == [minutes < 15 ? 1 : 0])
  }

  @Test(arguments: [14, 16]) func `the master goes by its own clock`(minutes: Int) throws {
    var cluster = try SmallCluster.suspended(nodes: 2)
    cluster[0].node.groups[0].since = cluster.now - .seconds(minutes * 60)
    cluster.start(1)
    #expect(cluster.masters == [minutes < 15 ? 1 : 0])
  }

  @Test(arguments: [false, true]) func `an older master obeys only if the group has not moved`(hasMoved: Bool) throws {
    var cluster = try SmallCluster.suspended(nodes: 3)
    cluster[0].knowsNoReturn = true
    for name in hasMoved ? ["b", "a"] : [] { _ = cluster.handover(on: 0, to: name) }
    cluster.start(2)
    #expect(cluster.masters == [hasMoved ? 0 : 2] && cluster[2].group.isChosen == !hasMoved)
  }
}
