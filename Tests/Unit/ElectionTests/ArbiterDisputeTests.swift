// Nodes that ask different etcd clusters: when etcd's vote stands in for a silent node's, and when it does not.

import Base
import Etcd
import Settings
import Simulation
import Testing

@testable import Election

private let first = StoreIdentity(cluster: 1, mark: 1)
private let second = StoreIdentity(cluster: 2, mark: 1)
/// As two etcds with default settings are.
private let twin = StoreIdentity(cluster: 1, mark: 2)

/// The master of a pair, with an etcd that grants all.
private struct Master {
  var lone: LoneNode

  init(_ loss: ArbiterLoss = .keep, isUnanimous: Bool = true) throws {
    lone = try LoneNode(settings { ($0.hasQuorum, $0.arbiterLoss) = (true, loss) })
    _ = lone.handle(.start)
    use(first, isUnanimous: isUnanimous)
  }

  var isMaster: Bool { lone.node.groups[0].isMaster }
  var dispute: ArbiterDispute? { lone.node.status(at: lone.now).arbiterDispute }

  mutating func use(_ store: StoreIdentity, isUnanimous: Bool = true) {
    _ = lone.handle(.arbiter([.store(store, isUnanimous: isUnanimous)]))
  }

  mutating func hear(peerWith store: StoreIdentity?) {
    var voter = worseBackup
    (voter.votes, voter.grants) = (true, true)
    for _ in 0..<50 {
      lone.hear([voter], arbiter: store)
      grant()
    }
  }

  mutating func hearNothing() {
    for _ in 0..<300 {
      _ = lone.run(for: .milliseconds(10))
      grant()
    }
  }

  private mutating func grant() {
    let grants: [ArbiterNews] = lone.node.quorumState.arbiter.claims.map {
      .granted(group: $0.group, claim: $0.number, lease: 1, term: $0.term)
    }
    _ = lone.handle(.arbiter([.lease(1, since: lone.now, for: .seconds(2))] + grants))
  }
}

@Suite("Different etcd clusters")
struct ArbiterDisputeTests {
  @Test(arguments: ArbiterLoss.allCases, [first, second, twin, nil] as [StoreIdentity?])
  func `etcd stands in for a node unless that uses another one`(loss: ArbiterLoss, theirs: StoreIdentity?) throws {
    let isSame: Bool = theirs == first || theirs == nil
    var master = try Master(loss)
    master.hear(peerWith: theirs)
    #expect(master.isMaster, "all nodes agree")
    #expect((master.dispute == nil) == isSame)
    master.hearNothing()
    #expect(master.isMaster == isSame)
  }

  @Test func `a node that names no cluster may be using any of those behind the endpoints`() throws {
    var master = try Master(isUnanimous: false)
    master.hear(peerWith: nil)
    #expect(master.dispute == ArbiterDispute(node: "b", theirs: nil, own: first))
    master.hear(peerWith: first)
    master.hearNothing()
    #expect(master.isMaster)
  }

  @Test func `a rebuilt etcd counts once both nodes use it`() throws {
    var master = try Master()
    master.hear(peerWith: first)
    master.use(second)
    #expect(master.dispute != nil)
    master.hear(peerWith: second)
    master.hearNothing()
    #expect(master.isMaster && master.dispute == nil)
  }

  @Test(arguments: [first, second])
  func `a change of cluster that the other node has not heard of brings no vote`(theirs: StoreIdentity) throws {
    var master = try Master()
    master.hear(peerWith: theirs)
    master.hearNothing()
    master.use(second)
    master.hearNothing()
    #expect(!master.isMaster)
  }
}
