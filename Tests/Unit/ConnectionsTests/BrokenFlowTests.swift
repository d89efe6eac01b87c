// A client whose connection is broken is told, wherever the VIP comes to rest.

import Base
import Settings
import Testing

@testable import Connections

@Suite("Remembering broken connections")
struct BrokenFlowTests {
  private let pair = FakePair()
  private var alpha: FakeNode { pair.alpha }
  private var beta: FakeNode { pair.beta }
  /// The tickles of one round for alpha's three clients.
  private let round = 3 * 4

  private func move(from old: FakeNode, to new: FakeNode, for span: Duration) {
    old.release()
    new.acquire()
    old.seeOtherMaster()
    pair.run(span)
  }

  private func restartAlpha() {
    alpha.tracker = ConnectionTracker()
    alpha.identity = ListPeer(id: alpha.identity.id, bootID: 2)
    alpha.tracker.configure(plan())
    alpha.release()
    pair.meet()
  }

  @Test(arguments: [false, true])
  func `after a crash the listed translations end once the move is final, and others stay`(isHeld: Bool) {
    alpha.kernel = []
    alpha.open(flows(0..<5), as: .translation)
    beta.acquire()
    restartAlpha()
    if isHeld { alpha.tracker.follow([.keepingSockets(group: "web", true)], at: alpha.now) }
    alpha.seeOtherMaster()
    pair.run(.seconds(2))
    #expect(alpha.aborted.isEmpty == isHeld)
    alpha.tracker.follow([.keepingSockets(group: "web", false)], at: alpha.now)
    pair.run(.seconds(10))
    #expect(Set(alpha.kernel.map(\.flow)) == flows(3..<5))
  }

  private func takeOverUnheard() {
    pair.passes = { false }
    beta.tracker.meet([alpha.identity], recipients: [])
    beta.acquire(as: .hereUnverified)
  }

  @Test func `a node that regains the VIP tickles what it has aborted, and does not count it again`() {
    move(from: alpha, to: beta, for: .milliseconds(400))
    move(from: beta, to: alpha, for: .milliseconds(100))
    #expect(alpha.tickled == flows(0..<3))
    #expect(alpha.tracker.takeResets(at: nil).isEmpty)
    pair.run(.seconds(60))
    #expect(alpha.tickles.count == 3 * round)
    #expect(beta.tracker.listed.isEmpty)
  }

  @Test func `the master after many quick moves sends all rounds`() {
    for _ in 0..<50 {
      move(from: alpha, to: beta, for: .milliseconds(300))
      move(from: beta, to: alpha, for: .milliseconds(300))
    }
    let before = beta.tickles.count
    move(from: alpha, to: beta, for: .seconds(60))
    #expect(beta.tickles.count - before == 3 * round)
  }

  @Test(arguments: [false, true]) func `clients that have been told are forgotten`(restarts: Bool) {
    move(from: alpha, to: beta, for: .seconds(restarts ? 4 : 15))
    if restarts { restartAlpha() }
    move(from: beta, to: alpha, for: .seconds(5))
    #expect(alpha.tickles.isEmpty)
  }

  @Test(arguments: [600, 3700]) func `a rebooted master gets its list back for an hour`(vacancy: Int) {
    alpha.kernel = []
    restartAlpha()
    pair.run(.seconds(vacancy))
    alpha.acquire()
    beta.seeOtherMaster()
    pair.run(.seconds(15))
    #expect(alpha.tickled == (vacancy < 3600 ? flows(0..<3) : []))
    #expect(beta.tickles.isEmpty)
  }

  @Test func `a restarted agent leaves the connections alone that it still has`() {
    alpha.kernel = []
    alpha.open(flows(0..<1))
    alpha.open(flows(1..<2), as: .translation)
    alpha.open(flows(1..<2), as: .client)
    restartAlpha()
    pair.run(.milliseconds(100))
    alpha.acquire()
    beta.seeOtherMaster()
    pair.run(.seconds(15))
    #expect(alpha.tickled.isDisjoint(with: flows(0..<1)))
    #expect(alpha.tickled.isSuperset(of: flows(2..<3)))
    #expect(alpha.aborted.isEmpty)
  }

  @Test func `a stand-in neither tickles nor forgets`() {
    restartAlpha()
    alpha.kernel = []
    beta.tracker.follow([.holdingClients(virtual, true)], at: beta.now)
    beta.acquire()
    pair.run(.seconds(60))
    #expect(beta.tickles.isEmpty)
    beta.tracker.follow([.holdingClients(virtual, false)], at: beta.now)
    pair.run(.milliseconds(100))
    #expect(beta.tickled == flows(0..<3))
  }

  @Test func `a list that does not arrive is kept until it does`() {
    alpha.open(flows(3..<4))
    pair.passes = { false }
    move(from: alpha, to: beta, for: .seconds(60))
    pair.passes = { true }
    pair.run(.seconds(2))
    #expect(beta.tickled == flows(0..<4))
  }

  @Test func `a node whose cable returns sends no further round while the master answers`() {
    takeOverUnheard()
    pair.run(.milliseconds(100))
    beta.isAnsweredElsewhere = true
    pair.run(.seconds(30))
    #expect(beta.tickles.count == round)
  }

  @Test(arguments: [Holder.here, .contested])
  func `rounds that may have reached nobody are repeated when a peer returns, unless it is master`(holder: Holder) {
    takeOverUnheard()
    pair.run(.seconds(30))
    beta.holder = holder
    pair.meet()
    pair.run(.seconds(30))
    #expect(beta.tickles.count == (holder == .here ? 6 : 3) * round)
  }

  @Test func `a peer that returns gets the list at once`() {
    alpha.tracker.meet([beta.identity], recipients: [])
    pair.run(.seconds(2))
    pair.meet()
    pair.run(.zero)
    #expect(beta.tracker.listed == ["web": 3])
  }

  @Test func `the oldest connections give way at the limit`() {
    var broken = BrokenFlows()
    broken.add(flows(0..<UInt32(ConnectionList.limit), port: 80), of: vip, from: nil)
    broken.add(flows(0..<2), of: vip, from: nil)
    #expect(broken.all == [vip: flows(0..<2)])
  }
}
