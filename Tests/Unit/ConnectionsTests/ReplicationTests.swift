// The list on its way to a peer.

import Base
import Testing

@testable import Connections

@Suite("Replicating connections")
struct ReplicationTests {
  private let pair = FakePair()

  @Test func `only changes are sent`() {
    let before: Int = pair.recording.count
    pair.run(.seconds(10))
    #expect(pair.recording.count == before)
    pair.alpha.open(flows(3..<4))
    pair.run(.seconds(1))
    #expect(
      pair.recording.dropFirst(before) == [
        .update(sequence: 2, [ListChange(vip, isAddition: true, Array(flows(3..<4)))])
      ]
    )
  }

  @Test func `the copy catches up though a third of the datagrams are lost`() {
    var state: UInt64 = 1
    pair.passes = {
      state = state &* 6_364_136_223_846_793_005 &+ 1
      return (state >> 33) % 3 != 0
    }
    pair.alpha.kernel = []
    pair.alpha.open(flows(2..<3000))
    pair.run(.seconds(10))
    pair.beta.acquire()
    pair.run(.milliseconds(10))
    #expect(pair.beta.tickled == flows(2..<3000) && pair.alpha.tracker.isFinished)
  }

  @Test func `a peer that does not answer gets one window at a time, and one that is no recipient nothing`() {
    pair.passes = { false }
    pair.alpha.open(flows(3..<3000))
    pair.run(.seconds(5))
    #expect(Set(pair.recording).count == 1 + ListSender.window)
    let before: Int = pair.recording.count
    pair.alpha.tracker.meet([pair.beta.identity], recipients: [])
    pair.run(.seconds(5))
    #expect(pair.recording.count == before)
  }

  @Test func `a recording changes nothing, whichever incarnation it claims`() {
    let recorded: [ListMessage] = pair.recording
    pair.alpha.kernel = []
    pair.run(.seconds(1))
    for sender in [pair.alpha.identity, ListPeer(id: pair.alpha.identity.id, bootID: 9)] {
      for message in recorded { pair.beta.tracker.receive(message, from: sender, at: pair.beta.now) }
    }
    #expect(!recorded.isEmpty && pair.beta.tracker.listed.isEmpty)
  }

  @Test func `a peer that has restarted gets the whole list`() {
    (pair.beta.tracker, pair.beta.identity) = (ConnectionTracker(), ListPeer(id: pair.beta.identity.id, bootID: 2))
    pair.beta.tracker.configure(plan())
    pair.meet()
    pair.run(.zero)
    #expect(pair.beta.tracker.listed == ["web": 3])
  }

  @Test func `numbers that cannot be true are ignored`() {
    var (sender, replica): (ListSender, ListReplica) = (ListSender(), ListReplica())
    #expect(sender.messages(for: [vip: flows(0..<1)], at: pair.alpha.now).count == 1)
    sender.acknowledge(.max)
    #expect(!sender.isSettled)
    #expect(replica.receive([ListChange(vip, isAddition: true, Array(flows(0..<1)))], numbered: .max).isEmpty)
  }

  @Test func `both ends keep to the limit`() {
    let (many, other): (Set<Flow>, IPAddress) = (flows(0..<UInt32(ConnectionList.limit + 1)), IPAddress(v4: 1))
    var (exchange, replica): (ListExchange, ListReplica) = (ListExchange(), ListReplica())
    exchange.publish([vip: many, other: flows(0..<2)], for: [vip, other])
    #expect(exchange.hasOverflowed && exchange.own.total == ConnectionList.limit && exchange.own[other]?.count == 2)
    _ = replica.receive([ListChange(vip, isAddition: true, Array(many))], numbered: 1)
    #expect(replica.list.total == ConnectionList.limit)
  }
}
