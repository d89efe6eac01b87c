// Which connections are ended after a move, and which never.

import Balancing
import Base
import Connections
import Settings
import Testing

@Suite("Resetting connections")
struct ResetTests {
  private let pair = FakePair()
  private var alpha: FakeNode { pair.alpha }
  private var beta: FakeNode { pair.beta }

  private func move() {
    alpha.release()
    beta.acquire()
    alpha.seeOtherMaster()
  }

  @Test func `a planned move ends every connection, the youngest too`() {
    alpha.open(flows(3..<1000))
    move()
    pair.run(.milliseconds(100))
    #expect(beta.tickled == flows(0..<1000) && alpha.kernel.isEmpty && alpha.tickles.isEmpty)
    #expect(alpha.tracker.takeResets(at: nil) == ["web": ResetCount(aborted: 1000)])
    #expect(beta.tracker.takeResets(at: nil) == ["web": ResetCount(tickled: 1000)])
  }

  @Test func `the old holder tickles in place of a successor that gets no list`() {
    alpha.release()
    alpha.seeOtherMaster()
    alpha.holder = .elsewhereWithoutList
    pair.run(.milliseconds(100))
    #expect(alpha.tickled == flows(0..<3) && alpha.kernel.isEmpty)
  }

  @Test func `after a power failure each client gets all four tickles, in rounds that its rate limit allows`() {
    pair.passes = { false }
    beta.acquire()
    pair.run(.seconds(60))
    let times: [Instant] = Set(beta.tickles.map(\.time)).sorted()
    #expect(times.count == 3 && zip(times, times.dropFirst()).allSatisfy { $1 - $0 > .milliseconds(500) })
    #expect(beta.tickles.count == 3 * 3 * 4 && Set(beta.tickles.map(\.tickle)).count == 4)
    #expect(Set(beta.tickles.prefix(3).map(\.flow)) == flows(0..<3))
  }

  @Test func `on a routed group the tickles wait for the routers, ask nobody, and outlast the hold time`() throws {
    beta.tracker.configure(plan { $0.delivery = .routed(.init(), overlap: nil) })
    pair.passes = { false }
    let begun: Instant = beta.now
    beta.acquire()
    (beta.holder, beta.isAnsweredElsewhere) = (.hereUnverified, true)
    pair.run(.seconds(90))
    let times: [Duration] = Set(beta.tickles.map { $0.time - begun }).sorted()
    let (first, last): (Duration, Duration) = (try #require(times.first), try #require(times.last))
    #expect(first >= .milliseconds(100) && first < .milliseconds(200) && last > .seconds(39) && last < .seconds(50))
    #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 > .milliseconds(500) && $1 - $0 < .seconds(6) })
    #expect(beta.tickles.count == times.count * 3 * 4)
  }

  @Test func `with a provider the tickles ask nobody, go on until the cloud has moved, and begin anew then`() throws {
    let cloud: ResetPlan = plan { $0.delivery = .cloud(.init(provider: .init(arguments: ["/bin/cloud"]))) }
    beta.tracker.configure(cloud)
    pair.passes = { false }
    beta.acquire()
    (beta.holder, beta.isAnsweredElsewhere) = (.hereUnverified, true)
    pair.run(.seconds(120))
    let moved: Instant = beta.now
    #expect(moved - (try #require(beta.tickles.last)).time <= .seconds(5))
    beta.tracker.follow([.placement(Array(cloud.targets.keys), isConfirmed: true)], at: moved)
    pair.run(.seconds(60))
    let times: [Duration] = Set(beta.tickles.map { $0.time - moved }).filter { $0 >= .zero }.sorted()
    #expect(times.count == 4 && times.first.map { $0 < .milliseconds(50) } == true)
  }

  @Test func `sockets that the service closes during the release stay in the list`() {
    alpha.release()
    alpha.kernel = []
    pair.run(.seconds(30))
    beta.acquire()
    pair.run(.milliseconds(100))
    #expect(beta.tickled == flows(0..<3))
  }

  @Test func `an address that comes back keeps its connections`() {
    alpha.release()
    pair.run(.seconds(30))
    alpha.acquire()
    pair.run(.seconds(30))
    #expect(alpha.aborted.isEmpty && alpha.tickles.isEmpty && beta.tickles.isEmpty)
  }

  @Test func `a successor whose kernel refuses the address costs no connection`() {
    alpha.release()
    alpha.seeOtherMaster()
    pair.run(.milliseconds(20))
    alpha.acquire()
    pair.run(.seconds(5))
    #expect(alpha.aborted.isEmpty)
  }

  @Test
  func `a host that was cut off aborts its old sockets, and no new one, though it takes the address back at once`() {
    alpha.release()
    pair.run(.seconds(5))
    alpha.tracker.follow([.masterSeen(group: "web")], at: alpha.now)
    alpha.acquire()
    alpha.open(flows(3..<4))
    pair.run(.milliseconds(10))
    #expect(Set(alpha.kernel.map(\.flow)) == flows(3..<4))
  }

  @Test func `nothing is aborted while the host still has the address`() {
    move()
    alpha.hasAddress = true
    pair.run(.seconds(5))
    #expect(alpha.aborted.isEmpty)
  }

  @Test(arguments: [Holder.contested, .hereUnverified])
  func `a split brain resets nothing until the other master is gone`(holder: Holder) {
    beta.isAnsweredElsewhere = true
    beta.acquire(as: holder)
    pair.run(.seconds(30))
    #expect(beta.tickles.isEmpty && alpha.aborted.isEmpty)
    (beta.holder, beta.isAnsweredElsewhere) = (.hereUnverified, false)
    pair.run(.milliseconds(2100))
    #expect(beta.tickled == flows(0..<3))
  }

  @Test func `a master that misses one question keeps its clients`() {
    beta.acquire(as: .hereUnverified)
    for _ in 0..<5 {
      beta.isAnsweredElsewhere = true
      pair.run(.seconds(3))
      beta.isAnsweredElsewhere = false
      pair.run(.seconds(1))
    }
    #expect(beta.tickles.isEmpty)
  }

  @Test func `a rival ends the tickles, and whoever yields keeps the list for the next time`() {
    beta.acquire()
    pair.run(.milliseconds(100))
    beta.holder = .contested
    beta.tracker.follow([.rivalSeen(group: "web")], at: beta.now)
    pair.run(.seconds(5))
    #expect(beta.tickles.count == 3 * 4)
    beta.release()
    beta.acquire()
    pair.run(.milliseconds(100))
    #expect(beta.tickles.count == 2 * 3 * 4)
  }

  @Test func `local clients are ended, but for those that have reached the new master or a virtual service`() {
    let service = ServiceSpecification(
      name: "farm",
      traffic: [.port(80, of: vip, over: .tcp)],
      scheduler: .rr,
      servers: []
    )
    beta.tracker.configure(plan { $0.services = [service] })
    alpha.open(flows(0..<1).union(flows(7..<8)), as: .client)
    beta.open(flows(4..<6).union(flows(6..<7, port: 80)), as: .client)
    beta.open(flows(5..<6))
    move()
    pair.run(.milliseconds(100))
    #expect(alpha.kernel.map(\.flow) == Array(flows(7..<8)))
    #expect(beta.tickled == flows(0..<3).union(flows(4..<5)))
  }

  @Test func `the new holder aborts a local client only if a peer has served it, however late that is learnt`() {
    alpha.open(flows(3..<4))
    beta.open(flows(2..<5), as: .client)
    beta.acquire()
    pair.run(.milliseconds(10))
    #expect(Set(beta.aborted.map(\.flow)) == flows(2..<3))
    alpha.release()
    pair.run(.milliseconds(20))
    #expect(Set(beta.aborted.map(\.flow)) == flows(2..<4))
  }

  @Test func `a restarted agent cleans up, and the list of its predecessor still counts`() {
    (alpha.tracker, alpha.identity) = (ConnectionTracker(), ListPeer(id: alpha.identity.id, bootID: 2))
    alpha.tracker.configure(plan())
    alpha.kernel.removeLast()
    pair.meet()
    move()
    pair.run(.milliseconds(20))
    #expect(alpha.kernel.isEmpty && beta.tickled == flows(0..<3))
  }

  @Test func `a restarted standby leaves its translations alone`() {
    beta.open(flows(7..<9), as: .translation)
    beta.release()
    beta.seeOtherMaster()
    pair.run(.seconds(2))
    #expect(beta.kernel.count == 2 && alpha.tickles.isEmpty)
  }

  @Test func `an agent that stops does its part at once`() {
    alpha.open(flows(3..<4))
    move()
    alpha.tracker.leave(alpha)
    #expect(!alpha.tracker.isFinished)
    pair.run(.zero)
    #expect(alpha.tracker.isFinished && alpha.kernel.isEmpty)
  }

  @Test(arguments: [false, true])
  func `a group that opts out, or uses direct-return, is left alone`(isDirectReturn: Bool) {
    for node in [alpha, beta] {
      node.tracker.configure(
        plan { ($0.resetsConnections, $0.delivery) = (isDirectReturn, .link(.init(isDirectReturn: isDirectReturn))) }
      )
    }
    move()
    pair.run(.seconds(5))
    #expect(alpha.aborted.isEmpty && beta.tickles.isEmpty)
  }

  @Test func `a reload that renames the group resets nothing, and keeps the list`() {
    for node in [alpha, beta] { node.tracker.configure(plan { $0.name = "shop" }) }
    pair.run(.seconds(5))
    #expect(alpha.aborted.isEmpty && beta.tickles.isEmpty && beta.tracker.listed == ["shop": 3])
  }

  @Test func `a tickle is a bare ACK with the right checksum`() throws {
    let flow = Flow(remote: IPAddress(v4: 0xc633_6407), remotePort: 40_000, port: 443)
    let segment: [UInt8] = try #require(Tickle.all.last).segment(for: flow, of: vip)
    #expect(segment.prefix(14) == [0x01, 0xbb, 0x9c, 0x40, 0x80, 0, 0, 0, 0x80, 0, 0, 0, 0x50, 0x10])
    let covered: [UInt8] = vip.bytes + flow.remote(.v4).bytes + [0, 6, 0, 20] + segment
    var sum: Int = 0
    for (index, byte) in covered.enumerated() { sum += index.isMultiple(of: 2) ? Int(byte) << 8 : Int(byte) }
    #expect(sum.isMultiple(of: 0xffff))
  }
}
