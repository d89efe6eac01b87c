// A group without VIPs is recognised by its health port and its provider's addresses while the nodes' files differ.

import Base
import Settings
import Simulation
import Testing

@testable import Election

private func cloud(port: UInt16? = nil, _ addresses: UInt32...) -> Delivery {
  var provider = ProviderSettings(arguments: ["/usr/lib/baton/providers/hetzner", "floating"])
  provider.addresses = addresses.map { IPAddress(v4: 0xcb00_7100 + $0) }
  return .cloud(.init(provider: addresses.isEmpty ? nil : provider, healthPort: port))
}

private let deliveries = [cloud(port: 62500), cloud(7), cloud(port: 62500, 7, 9)]

extension SmallCluster {
  fileprivate init(delivering delivery: Delivery, nodes: Int = 2) throws {
    var plan = Plan()
    (plan.nodes, plan.hasQuorum, plan.preempt) = (nodes, nodes > 2, false)
    try self.init(plan) { ($0.virtualAddresses, $0.delivery) = ([], delivery) }
    try #require(masters == [0])
    forgetEffects()
  }

  fileprivate mutating func edit(on host: Int, restarts: Bool = false, _ change: (inout GroupSettings) -> Void) {
    var file = self[host].node.reconciliation.file
    change(&file.groups[0])
    if restarts { hosts[host].node = Node(settings: file, bootID: 100, at: now) }
    tell(host, restarts ? .start : .reconfigure(file))
    // Longer than a peer's former groups are remembered.
    run(for: .seconds(3))
  }
}

@Suite struct StandInTests {
  @Test(arguments: deliveries, [[0, 1], [1, 0], [1, 2, 0]])
  func `a rolling rename moves nothing`(delivery: Delivery, order: [Int]) throws {
    var cluster = try SmallCluster(delivering: delivery, nodes: order.count)
    for host in order {
      cluster.edit(on: host) { $0.name = "shop" }
      #expect(cluster.masters == [0])
      #expect(cluster[0].node.reconciliation.disagreements.isEmpty == (host == order.last))
    }
    #expect(cluster[0].did("removeAddresses").isEmpty && cluster[1].did("addAddresses").isEmpty)
  }

  @Test(arguments: deliveries) func `a standby that restarts with another name still stands by`(delivery: Delivery)
    throws
  {
    var cluster = try SmallCluster(delivering: delivery)
    cluster.edit(on: 1, restarts: true) { $0.name = "shop" }
    #expect(cluster.masters == [0] && cluster[1].did("addAddresses").isEmpty)
    _ = cluster.handover(on: 0)
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [0, 1]) func `a group that is renamed and changed waits for the other's master`(host: Int) throws {
    var cluster = try SmallCluster(delivering: cloud(7))
    cluster.edit(on: host) { ($0.name, $0.delivery) = ("shop", cloud(7, 8)) }
    #expect(cluster.masters == [0] && cluster[1].did("addAddresses").isEmpty)
    cluster[0].isDown = true
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [cloud(8), cloud(port: 62501)]) func `other addresses or ports make another group`(other: Delivery)
    throws
  {
    var cluster = try SmallCluster(delivering: cloud(port: 62500, 7))
    cluster.edit(on: 1) { ($0.name, $0.delivery) = ("shop", other) }
    #expect(cluster.masters == [0, 1])
  }

  @Test func `the name alone pairs groups, and stand-ins are no missing VIPs`() throws {
    var cluster = try SmallCluster(delivering: cloud(port: 62500))
    cluster.edit(on: 0) { $0.delivery = cloud(port: 62501) }
    #expect(cluster.masters == [0])
    _ = cluster.handover(on: 0)
    #expect(cluster.masters == [1])
  }
}
