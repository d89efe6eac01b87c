// Which peers a node asks for votes, given their heartbeats. The simulation tests casting and counting.

import Base
import Election
import Heartbeats
import Simulation
import Testing

@Suite("Quorum activation")
struct QuorumActivationTests {
  private let record = worseBackup

  /// Whether a node takes the group `web` when it hears nothing but this record from one peer.
  private func takes(isDefault: Bool, hearing record: GroupRecord? = nil) throws -> Bool {
    var settings = try settings { ($0.nodes, $0.hasQuorum) = (3, true) }
    settings.groups[0].isSafetyDefault = isDefault
    var node = LoneNode(settings)
    _ = node.handle(.start)
    for _ in 0..<50 {
      if let record { node.hear([record]) } else { _ = node.run(for: settings.interval) }
    }
    return node.node.groups[0].isMaster
  }

  @Test func `nobody is heard, and nobody takes a group`() throws {
    #expect(try !takes(isDefault: false) && !takes(isDefault: true))
  }

  @Test func `a peer without a quorum does not vote, which matters where nobody has asked for a quorum`() throws {
    #expect(try takes(isDefault: true, hearing: record))
    #expect(try !takes(isDefault: false, hearing: record))
  }

  @Test func `the way back to a peer without a quorum is open where nobody has asked for a quorum`() throws {
    for isDefault in [true, false] {
      var settings = try settings { ($0.nodes, $0.hasQuorum) = (3, true) }
      settings.groups[0].isSafetyDefault = isDefault
      var node = LoneNode(settings)
      _ = node.handle(.start)
      var voter = record
      (voter.votes, voter.grants) = (true, true)
      for _ in 0..<50 { node.hear([voter]) }
      #expect(node.node.groups[0].isMaster)
      for _ in 0..<50 { node.hear([record]) }
      #expect(node.node.groups[0].isMaster == isDefault)
    }
  }

  @Test func `a voter that does not grant a group keeps it away`() throws {
    var voter = record
    voter.votes = true
    #expect(try !takes(isDefault: true, hearing: voter))
    voter.grants = true
    #expect(try takes(isDefault: true, hearing: voter))
  }

  @Test(arguments: [false, true])
  func `voters are named as missing only where the rest is no majority`(isAlone: Bool) throws {
    var node = try LoneNode(settings { ($0.nodes, $0.hasQuorum) = (3, true) })
    _ = node.handle(.start)
    var voter = record
    (voter.votes, voter.grants) = (true, true)
    for _ in 0..<50 { node.hear([voter]) }
    let effects = isAlone ? node.run(for: .seconds(1)) : node.handle(.leaseLost(.quorumExpired))
    let reasons = effects.compactMap { effect -> Reason? in
      if case .journal(.group(_, .transition(.master, _, _, let reason))) = effect { reason } else { nil }
    }
    #expect(reasons == [.noMajority(missing: isAlone ? ["b", "c"] : [], of: 3)])
  }

  @Test(arguments: [false, true])
  func `a promise stays with its node when a reload changes the places of the nodes`(isMaster: Bool) throws {
    var settings = try settings { ($0.nodes, $0.hasQuorum) = (4, true) }
    settings.groups[0].preempt = false
    var node = LoneNode(settings)
    _ = node.handle(.start)
    var last = record
    (last.votes, last.state, last.isClaiming) = (true, isMaster ? .master : .backup, !isMaster)
    for _ in 0..<50 { node.hear([last]) }
    let promised = { node.node.status(at: node.now).groups[0].votes?.promisedTo.map { settings.nodes[$0].name } }
    #expect(promised() == "d")
    settings.nodes.remove(at: 1)
    settings.groups[0].priorities.remove(at: 1)
    _ = node.handle(.reconfigure(settings))
    #expect(promised() == "d")
  }

  @Test func `who has voted for another claimant does not claim for ever`() throws {
    var node = try LoneNode(settings { ($0.nodes, $0.hasQuorum) = (3, true) })
    _ = node.handle(.start)
    var rival = record
    (rival.votes, rival.isClaiming, rival.effectivePriority) = (true, true, 250)
    // It claims the group as well once its patience with the rival is over.
    let claims = (0..<200).map { _ in
      node.hear([rival])
      return node.node.groups[0].record(node.node.context(at: node.now)).isClaiming
    }
    #expect(node.node.status(at: node.now).groups[0].votes?.promisedTo == 2)
    #expect(claims.drop { !$0 }.contains(false))
  }

  @Test func `who starts with other voters than before has no vote until those that stay have the same file`() throws {
    let settings = try settings { ($0.nodes, $0.hasQuorum) = (3, true) }
    var voter = record
    (voter.votes, voter.grants) = (true, true)
    for (former, isSuspended) in [(nil, false), (["a", "c", "x"], true), (["a", "c"], false)] as [([String]?, Bool)] {
      var node = LoneNode(settings, memory: Node.Memory(voters: former.map(Set.init)))
      _ = node.handle(.start)
      for _ in 0..<50 { node.hear([voter], under: 1) }
      #expect(node.node.groups[0].isMaster != isSuspended, "its own vote and that of another one are a majority")
      for _ in 0..<50 { node.hear([voter]) }
      #expect(node.node.groups[0].isMaster)
      #expect(node.node.status(at: node.now).groups[0].votes?.isSuspended == false)
    }
  }
}
