// A primary that answers "too many connections" keeps the group only while no other server can be the primary.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

extension ProbeResult {
  fileprivate static let replica = ProbeResult(
    outcome: .wrongRole("it is a replica"),
    evidence: RoleEvidence(role: .replica, instance: 100)
  )

  fileprivate static func primary(listener: UInt64? = 7) -> ProbeResult {
    ProbeResult(outcome: .passed(.zero), evidence: RoleEvidence(role: .primary, instance: 100), listener: listener)
  }

  fileprivate static func full(listener: UInt64? = 7) -> ProbeResult {
    ProbeResult(outcome: .tooManyConnections("sorry"), listener: listener)
  }
}

extension SmallCluster {
  /// Three nodes, of which the first has the primary and the group. `fall` is 3.
  fileprivate static func databases(listener: UInt64? = 7, hasWitness: Bool = false) throws -> SmallCluster {
    var plan = Plan()
    plan.nodes = 3
    plan.hasQuorum = hasWitness
    plan.hasWitness = hasWitness
    let probe = ProbeSpecification(
      name: "db",
      kind: .redis(RedisProbe(target: .socket(path: "/run/db"), role: .master)),
      interval: .seconds(1),
      timeout: .seconds(1),
      rise: 1,
      fall: 3,
      consequence: .ineligible
    )
    var cluster = try SmallCluster(plan) { group in
      group.probes = [probe]
      group.preempt = false
      group.whenAllFail = .drop
    }
    for host in hasWitness ? [1] : [1, 2] { cluster.answer(.replica, on: host) }
    cluster.answer(.primary(listener: listener), times: 2)
    try #require(cluster.masters == [0])
    return cluster
  }

  fileprivate mutating func answer(_ result: ProbeResult, on host: Int = 0, times: Int = 1) {
    for _ in 0..<times {
      tell(host, .probe(group: Self.group, name: "db", result: result))
      run(for: .milliseconds(500))
    }
  }

  fileprivate mutating func restartPrimaryAgent(wasKilled: Bool = false) {
    if !wasKilled {
      tell(0, .leave)
      run(for: .milliseconds(500))
    }
    restart(0, wasKilled: wasKilled)
  }

  /// The beginnings and ends of the excuse in the first node's journal.
  fileprivate var excuseEvents: [Bool] {
    self[0].events.compactMap { event -> Bool? in
      if case .group(_, .serviceFull(_, let isFull)) = event { isFull } else { nil }
    }
  }
}

@Suite struct FullDatabaseTests {
  @Test func `the master keeps the group, and a real pass clears the excused failures`() throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(.full(), times: 5)
    #expect(cluster.masters == [0])
    #expect(cluster.excuseEvents == [true])
    cluster.answer(.primary())
    #expect(cluster.excuseEvents == [true, false])
    cluster.answer(.full())
    cluster.answer(ProbeResult(outcome: .refused), on: 1)
    cluster.answer(.full())
    #expect(cluster.masters == [0])
    cluster.answer(.full())
    #expect(cluster.masters.isEmpty)
  }

  @Test(arguments: [false, true], [false, true])
  func `a restarted agent resumes on its first answer`(wasKilled: Bool, hasWitness: Bool) throws {
    var cluster = try SmallCluster.databases(hasWitness: hasWitness)
    cluster.restartPrimaryAgent(wasKilled: wasKilled)
    cluster.answer(.full())
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: [(7, 8), (7, nil), (nil, nil)] as [(UInt64?, UInt64?)])
  func `another or an unknown process is not excused`(before: UInt64?, after: UInt64?) throws {
    var cluster = try SmallCluster.databases(listener: before)
    cluster.answer(.full(listener: after), times: 3)
    #expect(cluster.masters.isEmpty)
    cluster.restartPrimaryAgent()
    cluster.answer(.full(listener: after), times: 3)
    #expect(cluster.masters.isEmpty)
    #expect(cluster.excuseEvents.isEmpty)
  }

  @Test func `the excused failures count as soon as one node is unheard, until it is back`() throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(.full(), times: 3)
    cluster[2].isCut = true
    cluster.run(for: .seconds(1))
    #expect(cluster.masters.isEmpty)
    cluster[2].isCut = false
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [0])
    #expect(cluster.excuseEvents == [true, false, true])
  }

  @Test func `a replica that is full itself ends the excuse`() throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(.full(), times: 3)
    cluster.answer(.full(), on: 2)
    #expect(cluster.masters.isEmpty)
  }

  @Test func `a promoted replica gets the group, and the full server does not get it back`() throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(.full(), times: 3)
    cluster.answer(.primary(listener: 9), on: 1, times: 2)
    #expect(cluster.masters == [1])
    cluster.answer(.replica, on: 1)
    cluster.answer(.full(), times: 3)
    #expect(cluster.masters.isEmpty)
  }

  @Test(arguments: [ProbeOutcome.refused, .wrongRole("the database system is shutting down")])
  func `a server that has denied the role must state it again`(denial: ProbeOutcome) throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(ProbeResult(outcome: denial), times: 3)
    cluster.answer(.full(), times: 3)
    #expect(cluster.masters.isEmpty)
  }

  @Test func `a full server that hangs loses the group after fall timeouts`() throws {
    var cluster = try SmallCluster.databases()
    cluster.answer(.full(), times: 3)
    cluster.answer(ProbeResult(outcome: .timeout(.answer)), times: 2)
    #expect(cluster.masters == [0])
    cluster.answer(ProbeResult(outcome: .timeout(.answer)))
    #expect(cluster.masters.isEmpty)
  }
}
