// A master keeps its place: after a lapse, beside a stand-in, and by a manual handover.

import Base
import Settings
import Simulation
import Testing

@testable import Election

extension SmallCluster {
  fileprivate init(nodes: Int = 2, handingTo target: Int? = nil, _ change: (inout GroupSettings) -> Void = { _ in })
    throws
  {
    var plan = Plan()
    plan.nodes = nodes
    try self.init(plan, change)
    guard let target else { return }
    try #require(handover(on: 0, to: Plan.names[target]) == .done(master: Plan.names[target]))
  }

  fileprivate func steps(on host: Int) -> [RideThroughStep] {
    self[host].events.compactMap { if case .group(_, .rideThrough(_, let step)) = $0 { step } else { nil } }
  }
}

@Suite struct IncumbencyTests {
  @Test func `the last master goes first`() throws {
    var cluster = try SmallCluster(handingTo: 1) { ($0.preempt, $0.rideThrough) = (false, .zero) }
    cluster.run(for: .milliseconds(200))
    cluster.stall(0, 1, for: .seconds(1))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [false, true]) func `a master in maintenance resumes only in the same boot`(wasKilled: Bool) throws {
    var cluster = try SmallCluster()
    for host in [1, 0] { cluster.tell(host, .maintenance(on: true, until: nil)) }
    cluster.restart(0, wasKilled: wasKilled)
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == (wasKilled ? [0] : []))
  }

  @Test(arguments: [0, 1]) func `a stand-in yields, and knows whether it was the one cut off`(victim: Int) throws {
    var cluster = try SmallCluster()
    cluster.forgetEffects()
    cluster.cut(victim, for: .seconds(1))
    #expect(cluster.masters == [0] && cluster[0].did("removeAddresses").isEmpty)
    let wasCutOff = cluster.steps(on: 1).map { if case .cutOff = $0 { true } else { false } }
    #expect(wasCutOff == [false, victim == 1])
  }

  @Test func `a master announces again and again beside a silent peer`() throws {
    var cluster = try SmallCluster()
    cluster.run(for: .seconds(6))
    cluster.forgetEffects()
    cluster.cut(0, for: .milliseconds(3900))
    #expect(cluster[0].did("announce").count >= 4)
  }

  @Test(arguments: [0, 1]) func `a manual handover outlasts the restart of either agent`(victim: Int) throws {
    var cluster = try SmallCluster(handingTo: 1)
    cluster.restart(victim, wasKilled: true)
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [1] && [0, 1].map { cluster.status(of: $0)?.handoverEndsAt } == [0, 0])
  }

  @Test func `after a start of all nodes the chosen one goes first, but is not waited for`() throws {
    for isAbsent in [false, true] {
      var cluster = try SmallCluster(handingTo: 1)
      for host in 0..<2 { cluster[host].isDown = true }
      cluster.run(for: .seconds(5))
      for host in isAbsent ? [0] : [0, 1] {
        cluster[host].isDown = false
        cluster.restart(host, wasKilled: false)
      }
      cluster.run(for: .milliseconds(300))
      #expect(cluster.masters == [isAbsent ? 0 : 1])
    }
  }

  @Test(arguments: ["handover", "priorities", "fault", "request"])
  func `a manual handover ends`(by cause: String) throws {
    var cluster = try SmallCluster(nodes: 3, handingTo: 2)
    switch cause {
    case "handover": _ = cluster.handover(on: 0)
    case "fault": cluster.stall(2, for: .seconds(5))
    case "request": cluster.tell(2, .endManualHandover(group: SmallCluster.group))
    default:
      var file = cluster[2].node.reconciliation.file
      file.groups[0].priorities[1] = 7
      cluster.tell(2, .reconfigure(file))
    }
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [0] && !cluster.hosts.contains(where: \.group.isChosen))
  }
}
