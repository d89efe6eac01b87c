// The rank of a node that cannot run the programs that a takeover needs.

import Base
import Heartbeats
import Settings
import Simulation
import Testing

@Suite struct ProgramVerdictTests {
  private func cluster(broken: [Int], _ verdict: ProgramVerdict = .cannotTakeOver) throws -> SmallCluster {
    var plan = Plan()
    plan.nodes = 3
    var cluster = try SmallCluster(plan) { $0.safety = .available }
    for host in broken { cluster.tell(host, .host(.programs(group: SmallCluster.group, verdict))) }
    cluster.run(for: .seconds(5))
    return cluster
  }

  private func successor(of host: Int, in cluster: inout SmallCluster) -> [Int] {
    cluster.hosts[host].isDown = true
    cluster.run(for: .seconds(5))
    return cluster.masters
  }

  @Test func `it is tried last, by a priority that every release reads`() throws {
    var cluster = try cluster(broken: [1])
    cluster.tell(1, .host(.failedHooks(group: SmallCluster.group, HookSet([.backup]))))
    #expect(cluster.status(of: 2)?.records[1]?.effectivePriority == 1)
    #expect(successor(of: 0, in: &cluster) == [2])
    #expect(successor(of: 2, in: &cluster) == [1])
  }

  @Test func `it gets its rank back when repaired`() throws {
    var cluster = try cluster(broken: [1])
    #expect(successor(of: 0, in: &cluster) == [2])
    cluster.tell(1, .host(.programs(group: SmallCluster.group, .sound)))
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [1])
  }

  @Test func `a master stays`() throws { #expect(try cluster(broken: [0]).masters == [0]) }

  @Test func `maintenance waits for a sound node`() throws {
    var cluster = try cluster(broken: [1, 2])
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: [([0, 1, 2], ProgramVerdict.cannotTakeOver), ([1], .impaired)])
  func `a common or minor fault keeps the order`(broken: [Int], verdict: ProgramVerdict) throws {
    var cluster = try cluster(broken: broken, verdict)
    #expect(successor(of: 0, in: &cluster) == [1])
  }
}
