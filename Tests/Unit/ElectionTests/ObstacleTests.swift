// A node reports what keeps it from taking over now, whatever its last transition was.

import Election
import Simulation
import Testing

@Suite struct ObstacleTests {
  @Test(arguments: [false, true])
  func `the only survivor of three names the majority until a voter is back`(isManual: Bool) throws {
    var plan = Plan()
    plan.nodes = 3
    plan.hasQuorum = true
    plan.hasWitness = true
    plan.manual = isManual ? [1] : []
    var cluster = try SmallCluster(plan) { _ in }
    #expect(cluster.status(of: 1)?.obstacles == [])

    cluster[0].isDown = true
    cluster[2].isCut = true
    cluster.run(for: .seconds(3))
    let own: [Obstacle] = isManual ? [.ineligible(.awaitsOperator)] : []
    let both: [Obstacle] = [.noMajority(reachable: 1, nodes: 3, needed: 2)] + own
    #expect(cluster.status(of: 1)?.obstacles == both)

    cluster[2].isCut = false
    cluster.run(for: .seconds(5))
    #expect(cluster.status(of: 1)?.obstacles == own)
  }
}
