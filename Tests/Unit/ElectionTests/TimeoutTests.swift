// The timeout grows after stalls, and a lease only once the peers know of it.

import Base
import Settings
import Simulation
import Testing

@testable import Election

private func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

extension SmallCluster {
  fileprivate init(nodes: Int = 2, hasWitness: Bool = false) throws {
    var plan = Plan()
    plan.nodes = nodes
    plan.hasQuorum = hasWitness
    plan.hasWitness = hasWitness
    try self.init(plan) { _ in }
    run(for: .seconds(1))
    forgetEffects()
  }

  fileprivate mutating func setTimeout(_ timeout: Duration?, on host: Int) {
    var file = self[host].node.reconciliation.file
    file.timeout = timeout
    tell(host, .reconfigure(file))
  }
}

@Suite struct TimeoutTests {
  @Test(arguments: [(37, nil), (38, 200), (450, 1000), (1451, 3000), (3000, 3000), (3001, nil)] as [(Int, Int?)])
  func `a stall calls for twice its length and an interval`(length: Int, timeout: Int?) {
    var adaptive = AdaptiveTimeout()
    adaptive.note(Stall(.lateness, length: .milliseconds(length), end: at(10)), interval: .milliseconds(100))
    #expect(adaptive.demand?.timeout == timeout.map { .milliseconds($0) })
  }

  @Test func `each stall counts for ten minutes`() {
    var adaptive = AdaptiveTimeout()
    adaptive.note(Stall(.lateness, length: .milliseconds(450), end: at(10)), interval: .milliseconds(100))
    adaptive.note(Stall(.pause, length: .milliseconds(100), end: at(110)), interval: .milliseconds(100))
    for (time, timeout) in [(609, 1000), (610, 300), (709, 300), (710, nil)] as [(Int, Int?)] {
      adaptive.expire(at: at(time))
      #expect(adaptive.demand?.timeout == timeout.map { .milliseconds($0) })
    }
  }

  @Test func `a lease grows with the echoes, and without them only as far as it is configured`() {
    let (short, configured, long) = (Duration.milliseconds(100), Duration.milliseconds(500), Duration.seconds(1))
    var own = OwnInterval(short)
    own.follow(long, configured: configured, acknowledged: at(1), at: at(1))
    #expect(own.announced == long && own.leased == short)
    own.follow(long, configured: configured, acknowledged: nil, at: at(4))
    #expect(own.leased == configured)
    own.follow(long, configured: configured, acknowledged: at(2), at: at(4))
    #expect(own.leased == long)
    own.follow(short, configured: short, acknowledged: at(5), at: at(5))
    own.follow(short, configured: short, acknowledged: at(6), at: at(6))
    #expect(own.announced == long && own.leased == short)
    own.follow(short, configured: short, acknowledged: nil, at: at(7))
    #expect(own.announced == short)
  }

  @Test(arguments: [false, true]) func `only the first of several hiccups causes a takeover`(isCut: Bool) throws {
    var cluster = try SmallCluster()
    for _ in 0..<4 {
      if isCut { cluster.cut(0, for: .milliseconds(500)) } else { cluster.stall(0, for: .milliseconds(500)) }
    }
    #expect(cluster[1].did("addAddresses").count == 1 && cluster.masters == [0])
    let timeout = cluster[0].node.timeout
    #expect(timeout.cause?.kind == (isCut ? .silence(node: "b") : .lateness))
    #expect(cluster[0].events.contains { if case .timeoutChanged(let new) = $0 { new.cause != nil } else { false } })
    #expect(cluster[0].effects.contains(.retimeGate(cluster[0].node.leaseTiming)))
    #expect(cluster[1].node.sessions[0].timing == cluster[0].node.leaseTiming)
  }

  @Test func `a standby with a long timeout takes over as fast as ever`() throws {
    var cluster = try SmallCluster()
    cluster.stall(1, for: .seconds(2))
    #expect(cluster[1].node.timeout.length >= .seconds(3) && cluster[0].node.timeout.cause == nil)
    cluster[0].isDown = true
    cluster.run(for: .milliseconds(200))
    #expect(cluster.masters == [1])
  }

  @Test func `a standby that its guardian found hung tells the master of its hold-down`() throws {
    var cluster = try SmallCluster()
    cluster.tell(1, .leaseLost(.expired))
    cluster.run(for: .milliseconds(10))
    #expect(cluster[0].group.peers[1].record?.isEligible == false)
    cluster.run(for: .seconds(1))
    #expect(cluster[0].group.peers[1].record?.isEligible == true && cluster.masters == [0])
  }

  @Test func `the stall of a voter counts only if its vote was needed`() throws {
    var cluster = try SmallCluster(nodes: 3, hasWitness: true)
    cluster.stall(1, for: .milliseconds(500))
    #expect(cluster[0].node.timeout.cause == nil)
    cluster.stall(1, 2, for: .milliseconds(500))
    #expect(cluster[0].node.timeout.cause?.kind == .silence(node: "b"))
  }

  @Test(arguments: [0, 2]) func `a majority with a witness is back soon after a partition`(host: Int) throws {
    var cluster = try SmallCluster(nodes: 3, hasWitness: true)
    cluster[1].isDown = true
    for _ in 0..<4 {
      cluster.cut(host, for: .seconds(4))
      #expect(cluster.masters == [0])
    }
  }

  @Test func `a stall in a drill or just after a reload lengthens nothing`() throws {
    var cluster = try SmallCluster()
    for host in 0..<2 { cluster.tell(host, .drill(until: cluster.now + .seconds(60))) }
    cluster.stall(0, for: .seconds(1))
    for host in 0..<2 {
      cluster.tell(host, .drill(until: nil))
      cluster.setTimeout(nil, on: host)
    }
    cluster.stall(0, for: .seconds(1))
    #expect(cluster.hosts.allSatisfy { $0.node.timeout.cause == nil })
    cluster.stall(0, for: .seconds(1))
    #expect(cluster[0].node.timeout.cause != nil)
  }

  @Test func `the timeout does not grow while a node is absent`() throws {
    var cluster = try SmallCluster(nodes: 3)
    cluster[2].isDown = true
    cluster.run(for: .seconds(4))
    cluster.stall(0, for: .seconds(1))
    #expect(cluster[0].node.timeout.cause == nil && cluster[1].node.sessions[0].timing.interval == .milliseconds(100))
    cluster[2].isDown = false
    cluster.run(for: .seconds(1))
    #expect(cluster[0].node.timeout.cause?.kind == .lateness)
  }

  @Test(arguments: [true, false]) func `a reloaded timeout is in force as soon as the peer has heard of it`(
    isHeard: Bool
  ) throws {
    var cluster = try SmallCluster()
    cluster[1].isDown = !isHeard
    cluster.setTimeout(.seconds(3), on: 0)
    cluster.run(for: .milliseconds(50))
    #expect((cluster[0].node.lease.ends ?? cluster.now > cluster.now + .seconds(2)) == isHeard)
    cluster.run(for: .seconds(4))
    #expect(cluster[0].node.lease.ends ?? cluster.now > cluster.now + .seconds(2))
  }

  @Test func `the addresses outlive the longest lease`() throws {
    var cluster = try SmallCluster()
    cluster.stall(0, for: .seconds(2))
    let lifetime = cluster[0].node.addressLifetime
    #expect(cluster[0].node.timeout.length >= .seconds(3) && lifetime.valid - lifetime.refresh > .seconds(4))
  }
}
