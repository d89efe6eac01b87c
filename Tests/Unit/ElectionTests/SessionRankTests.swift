// The effect of missing BGP sessions on takeovers, planned moves and the operator's requests.

import Base
import Election
import Settings
import Simulation
import Testing

extension SmallCluster {
  /// Nodes with two sessions each, of which the first is master.
  fileprivate static func withTwoRouters(nodes: Int = 2, manual: [Int] = []) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.isRouted, plan.manual) = (nodes, true, manual)
    plan.interval = .milliseconds(400)
    var cluster = try SmallCluster(plan) { _ in }
    for host in cluster.hosts.indices { cluster.setSessions(host, 2) }
    try #require(cluster.masters == [0])
    return cluster
  }

  fileprivate mutating func setSessions(_ host: Int, _ up: Int, silent: Int = 0, isRenewing: Bool = false) {
    let count = BGPSessionCount(established: up, down: 2 - up, silent: silent, isRenewing: isRenewing)
    tell(host, .bgpSessions(up > 0 ? [.v4] : [], count: count))
  }

  fileprivate mutating func serving(after seconds: Int) -> [Int] {
    run(for: .seconds(seconds))
    return masters
  }
}

struct SessionRankTests {
  @Test func `a takeover passes over a node that lacks a session, and so does the operator`() throws {
    var cluster = try SmallCluster.withTwoRouters(nodes: 3)
    cluster.setSessions(1, 1)
    #expect(
      cluster.handover(on: 0, to: "b")
        == .refused("b has fewer of its BGP sessions than a; `baton status` on b says why")
    )
    cluster[0].isDown = true
    #expect(cluster.serving(after: 1) == [2])
  }

  @Test func `a session that a reload has reset gets more time, but not for ever`() throws {
    var cluster = try SmallCluster.withTwoRouters()
    cluster.setSessions(0, 1, isRenewing: true)
    #expect(cluster.serving(after: 59) == [0])
    #expect(cluster.serving(after: 2) == [1])
  }

  @Test func `a backup's silent session is no reason to move`() throws {
    var cluster = try SmallCluster.withTwoRouters()
    cluster.setSessions(1, 2, silent: 1)
    cluster.setSessions(0, 1)
    #expect(cluster.serving(after: 8) == [0])
  }

  @Test func `the failback after a move for a session waits for 10 s, or for its damping if that is longer`() throws {
    var cluster = try SmallCluster.withTwoRouters()
    for wait in [10, 10, 10, 20] {
      cluster.setSessions(0, 0)
      #expect(cluster.serving(after: 1) == [1])
      cluster.setSessions(0, 2)
      #expect(cluster.serving(after: wait - 1) == [1])
      #expect(cluster.serving(after: 2) == [0])
    }
  }

  @Test(arguments: [(0, 2, false), (1, 2, false), (1, 1, true), (0, 0, true)], [1, 2])
  func `without a master the operator's target is compared with the other candidates`(
    sessions: (Int, Int, Bool),
    asked: Int
  ) throws {
    var cluster = try SmallCluster.withTwoRouters(nodes: 3, manual: [1, 2])
    cluster[0].isDown = true
    cluster.setSessions(1, sessions.0)
    cluster.setSessions(2, sessions.1)
    cluster.run(for: .seconds(1))
    _ = cluster.handover(on: asked, to: "b")
    #expect(cluster.serving(after: 1) == (sessions.2 ? [1] : []))
  }

  @Test func `a node without heartbeat links is master only while it has a session`() throws {
    var cluster = try SmallCluster.withTwoRouters()
    cluster[0].isDown = true
    cluster.tell(1, .reach(false, through: ["eth0"]))
    #expect(cluster.serving(after: 1) == [1])
    cluster.setSessions(1, 0)
    #expect(cluster.serving(after: 1) == [])
    cluster.setSessions(1, 2)
    #expect(cluster.masters == [], "it listens first, since the heartbeat link may be about to return too")
    #expect(cluster.serving(after: 2) == [1])
  }
}
