// Whose clients are left alone during a drain, and until when.

import Base
import Connections
import Settings
import Testing

@Suite("Connections during a drain")
struct DrainTests {
  private let pair = FakePair()
  private var alpha: FakeNode { pair.alpha }
  private var beta: FakeNode { pair.beta }

  private func drain(_ old: FakeNode, to new: FakeNode) {
    new.tracker.follow([.forwarding([vip: [old.identity.id]])], at: new.now)
    old.tracker.follow([.draining(virtual)], at: old.now)
    new.acquire()
    old.seeOtherMaster()
    pair.run(.seconds(3))
  }

  private func stopForwarding(_ node: FakeNode) { node.tracker.follow([.forwarding([vip: []])], at: node.now) }

  private func count(master: [IPAddress] = []) -> Int? {
    defer { pair.run(.milliseconds(10)) }
    return alpha.tracker.count([vip], master: master, alpha)
  }

  @Test func `a drain that finishes resets nothing`() {
    drain(alpha, to: beta)
    #expect(count() == 3)
    alpha.kernel = []
    #expect(count() == 0)
    alpha.release()
    alpha.seeOtherMaster()
    stopForwarding(beta)
    pair.run(.seconds(3))
    #expect(beta.tickles.isEmpty && alpha.aborted.isEmpty)
  }

  @Test func `only a connection from another host is a client`() {
    alpha.hasAddress = false
    #expect(alpha.hasClients(on: [vip]) == true)
    #expect(alpha.hasClients(on: []) == nil)
    alpha.hasAddress = true
    #expect(alpha.hasClients(on: [vip]) == false)
  }

  @Test func `the default drain resets other ports at once on both sides, and the web's at its end`() {
    var link = Delivery.Link()
    link.defaultDrain = .on
    alpha.tracker.configure(plan { $0.delivery = .link(link) })
    let others: Set<Flow> = flows(5..<7, port: 5432)
    alpha.open(others)
    beta.tracker.follow([.forwarding([vip: [alpha.identity.id]], isDefault: true)], at: beta.now)
    alpha.tracker.follow([.draining(virtual)], at: alpha.now)
    #expect(count() == 3 && alpha.aborted.isEmpty)
    beta.acquire()
    alpha.seeOtherMaster()
    pair.run(.milliseconds(100))
    #expect(beta.tickled == others && Set(alpha.aborted.map(\.flow)) == others)
    pair.run(.seconds(3))
    #expect(count() == 3 && beta.tickled == others)
    alpha.release()
    alpha.seeOtherMaster()
    stopForwarding(beta)
    pair.run(.milliseconds(100))
    #expect(beta.tickled == others.union(flows(0..<3)) && alpha.kernel.isEmpty)
  }

  @Test func `what is left at the deadline is reset on both sides`() {
    drain(alpha, to: beta)
    alpha.kernel.removeAll { flows(0..<1).contains($0.flow) }
    #expect(count() == 2 && beta.tickles.isEmpty && alpha.aborted.isEmpty)
    alpha.release()
    alpha.seeOtherMaster()
    stopForwarding(beta)
    pair.run(.milliseconds(100))
    #expect(beta.tickled == flows(1..<3) && alpha.kernel.isEmpty)
  }

  @Test(arguments: [false, true]) func `the clients of a draining node that dies are tickled`(restarts: Bool) {
    drain(alpha, to: beta)
    pair.passes = { false }
    if restarts { beta.tracker.meet([ListPeer(id: alpha.identity.id, bootID: 2)], recipients: []) }
    beta.tracker.follow([.forwarding([vip: [alpha.identity.id]])], at: beta.now)
    pair.run(.milliseconds(100))
    #expect(beta.tickles.isEmpty)
    stopForwarding(beta)
    pair.run(.milliseconds(10))
    #expect(beta.tickled == flows(0..<3))
  }

  @Test func `a client on the new master is reset at once, and not waited for`() {
    beta.open(flows(0..<1), as: .client)
    drain(alpha, to: beta)
    #expect(beta.tickled == flows(0..<1) && beta.kernel.isEmpty)
    #expect(count(master: flows(0..<1).map { $0.remote(.v4) }) == 2)
  }

  @Test func `a node that takes the group back keeps its connections and resets the successor's`() {
    drain(alpha, to: beta)
    beta.open(flows(10..<12))
    pair.run(.seconds(2))
    pair.passes = { false }
    alpha.acquire()
    pair.run(.milliseconds(100))
    #expect(alpha.tickled == flows(10..<12) && alpha.aborted.isEmpty)
  }

  @Test func `a move back resets nothing`() {
    drain(alpha, to: beta)
    beta.open(flows(10..<12))
    drain(beta, to: alpha)
    stopForwarding(beta)
    pair.run(.seconds(3))
    #expect([alpha, beta].allSatisfy { $0.tickles.isEmpty && $0.aborted.isEmpty })
  }
}
