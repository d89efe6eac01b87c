// The failback of a balancer that has just started.

import Base
import Health
import Settings
import Simulation
import Testing

@testable import Election

@Suite struct ConnectionSyncTests {
  /// The better node has been away, and started ten seconds ago.
  private func rebooted(isVRRP: Bool = false) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes) = (2, true)
    var cluster = try SmallCluster(plan) { group in
      group.awaitsConnectionSync = true
      if isVRRP { (group.vrrp, group.whenAllFail, group.rideThrough) = (.init(number: 51), .drop, .zero) }
    }
    func pass(on host: Int) {
      for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.milliseconds(1))) }
    }
    for host in 0...1 { pass(on: host) }
    cluster.run(for: .seconds(60))
    try #require(cluster.masters == [0])
    cluster[0].isDown = true
    cluster.run(for: .seconds(20))
    cluster[0].isDown = false
    cluster.restart(0, wasKilled: false)
    pass(on: 0)
    cluster.run(for: .seconds(10))
    try #require(cluster.masters == [1])
    return cluster
  }

  @Test(arguments: [false, true]) func `it waits for most of a minute`(isVRRP: Bool) throws {
    var cluster = try rebooted(isVRRP: isVRRP)
    cluster.run(for: .seconds(44))
    #expect(cluster.masters == [1])
    cluster.run(for: .seconds(6))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: ["dies", "maintenance", "http", "load"], [false, true])
  func `it does not wait for a master in trouble`(trouble: String, isVRRP: Bool) throws {
    var cluster = try rebooted(isVRRP: isVRRP)
    switch trouble {
    case "dies": cluster[1].isDown = true
    case "maintenance": cluster.tell(1, .maintenance(on: true, until: nil))
    default: cluster.probe(trouble, on: 1, .refused)
    }
    cluster.run(for: .seconds(isVRRP ? 5 : 1))
    #expect(cluster.masters == [0])
  }
}
