// After a crash, a voter abstains for the timeout in its state file. A master must not count on a longer one.

import Base
import Settings
import Simulation
import Testing

@testable import Election

struct UnsavedTimeoutTests {
  /// Three nodes, of which `host` has lengthened its timeout while the disks of the others hang.
  private func stalledCluster(host: Int) throws -> SmallCluster {
    var cluster = try clusterWithHangingDisks(except: host)
    cluster.stall(host, for: .milliseconds(900))
    cluster.run(for: .seconds(5))
    try #require(cluster[host].node.timeout.length > .seconds(1) && cluster.masters == [0])
    return cluster
  }

  private func clusterWithHangingDisks(except host: Int) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasQuorum, plan.hasWitness) = (3, true, true)
    var cluster = try SmallCluster(plan) { _ in }
    cluster.run(for: .seconds(1))
    for other in 0..<3 where other != host { cluster[other].hangingWrites = 0 }
    return cluster
  }

  private func quorumLease(of host: Int, in cluster: SmallCluster) -> Duration {
    cluster[host].node.lease.quorumEnds.map { $0 - cluster.now } ?? .zero
  }

  @Test func `voters that crash before they have saved a longer timeout elect no second master`() throws {
    var cluster = try stalledCluster(host: 0)
    cluster[0].isCut = true
    for voter in 1...2 { cluster.restart(voter, wasKilled: true) }
    for _ in 0..<400 {
      cluster.run(for: .milliseconds(10))
      #expect(cluster.masters.count <= 1)
    }
    #expect(cluster.masters == [1])
  }

  @Test func `a vote counts for the longer timeout once that is saved`() throws {
    var cluster = try stalledCluster(host: 0)
    let shortest = cluster[0].node.timeout.shortest
    #expect(quorumLease(of: 0, in: cluster) > .zero && quorumLease(of: 0, in: cluster) <= shortest)
    for voter in 1...2 {
      #expect(quorumLease(of: 0, in: cluster) <= shortest)
      for _ in 0..<(cluster[voter].hangingWrites ?? 0) { cluster.tell(voter, .intervalKept) }
      cluster.run(for: .milliseconds(20))
    }
    #expect(quorumLease(of: 0, in: cluster) > .seconds(1))
  }

  @Test(arguments: [[0], [0, 1, 2]])
  func `a reload that the voters cannot save keeps the master, and its votes short`(reloaded: [Int]) throws {
    var cluster = try clusterWithHangingDisks(except: 0)
    let shortest = cluster[0].node.timeout.shortest
    for host in reloaded {
      var file = cluster[host].node.reconciliation.file
      file.interval = .seconds(1)
      cluster.tell(host, .reconfigure(file))
    }
    for _ in 0..<200 {
      cluster.run(for: .milliseconds(50))
      #expect(cluster.masters == [0] && quorumLease(of: 0, in: cluster) <= shortest)
    }
    #expect(cluster[0].node.timeout.length > .seconds(1))
  }

  @Test func `a voter whose disk hangs elects and keeps a successor with a longer timeout`() throws {
    var cluster = try stalledCluster(host: 1)
    cluster[0].isDown = true
    cluster.run(for: .seconds(1))
    for _ in 0..<100 {
      cluster.run(for: .milliseconds(50))
      #expect(cluster.masters == [1])
    }
  }
}
