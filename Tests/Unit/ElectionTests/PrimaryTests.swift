// A group that follows a database's primary. No time passes between a probe's result and the move.

import Election
import Health
import Settings
import Simulation
import Testing

private let replica: ProbeOutcome = .wrongRole("it is a replica")
private let primary: ProbeOutcome = .passed(.zero)

extension SmallCluster {
  fileprivate mutating func find(_ outcome: ProbeOutcome, on host: Int) {
    tell(host, .probe(group: Self.group, name: "http", result: ProbeResult(outcome: outcome)))
  }

  /// Three hosts, of which the last is primary.
  fileprivate static func database(hasQuorum: Bool = false) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes, plan.followsPrimary, plan.hasQuorum) = (3, true, true, hasQuorum)
    (plan.preempt, plan.whenAllFail) = (false, .drop)
    var cluster = try SmallCluster(plan) { _ in }
    for host in 0..<3 { cluster.find(host == 2 ? primary : replica, on: host) }
    cluster.run(for: .seconds(1))
    try #require(cluster.masters == [2])
    return cluster
  }
}

@Suite struct PrimaryTests {
  @Test(arguments: [false, true]) func `the old primary notices first`(hasQuorum: Bool) throws {
    var cluster: SmallCluster = try .database(hasQuorum: hasQuorum)
    cluster.find(replica, on: 2)
    #expect(cluster.masters == [])
    cluster.find(primary, on: 1)
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [false, true]) func `the new primary notices first`(hasQuorum: Bool) throws {
    var cluster: SmallCluster = try .database(hasQuorum: hasQuorum)
    cluster.find(primary, on: 1)
    #expect(cluster.masters == [2])
    cluster.find(replica, on: 2)
    #expect(cluster.masters == [1])
  }

  @Test func `the old primary refuses clients from before its release until there is a new master`() throws {
    var cluster: SmallCluster = try .database()
    cluster[2].effects = []
    cluster.find(replica, on: 2)
    let release = ["refuseClients", "closeGate", "removeAddresses"]
    #expect(cluster[2].did("refuseClients", "closeGate", "removeAddresses") == release)
    cluster.find(primary, on: 1)
    cluster.run(for: .seconds(1))
    #expect(cluster[2].effects.contains(.refuseClients(cluster[2].node.settings.groups[0].virtualAddresses, for: nil)))
  }

  @Test func `a second primary that asks for the group, as the first release does, does not get it`() throws {
    var cluster: SmallCluster = try .database()
    var settings: ClusterSettings = cluster[0].node.settings
    settings.groups[0].preempt = true
    cluster.tell(0, .reconfigure(settings, fingerprint: cluster[2].node.settings.fingerprint))
    cluster.find(primary, on: 0)
    cluster.run(for: .seconds(2))
    #expect(cluster[0].group.handover?.phase == .request && cluster.masters == [2])
    #expect(cluster.handover(on: 0) == .done(master: "a"))
  }
}
