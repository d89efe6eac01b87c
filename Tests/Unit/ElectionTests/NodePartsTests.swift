// The values that a node is made of, one by one.

import Base
import Settings
import Testing

@testable import Election

private let start = Instant(nanoseconds: 5_000_000_000)

@Suite("Damping")
struct DampingTests {
  @Test("the first loss of a row is free, and each further one doubles the time, up to five minutes")
  func row() {
    var damping = Damping()
    let times = (0..<20).map { second in
      damping.note(at: start + .seconds(second))
      return damping.time
    }
    #expect(Array(times.prefix(9)) == [0, 5, 10, 20, 40, 80, 160, 300, 300].map { .seconds($0) })
    #expect(times.last == Damping.longest && damping.losses == 20)
  }

  @Test("a row ends once the time that it costs has been exceeded by five minutes", arguments: [(311, 4), (312, 1)])
  func quietTime(second: Int, losses: Int) {
    var damping = Damping()
    for second in [0, 1, 2, second] { damping.note(at: start + .seconds(second)) }
    #expect(damping.losses == losses)
  }
}

@Suite("Intervals")
struct IntervalTests {
  @Test("a longer interval of before is reckoned with until a master that lived by it is known to be dead")
  func former() {
    var intervals = Intervals(.milliseconds(100), kept: .seconds(2))
    intervals.start(.milliseconds(100), at: start)
    #expect(intervals.former?.interval == .seconds(2))
    #expect(intervals.former?.until == start + Timing(interval: .seconds(2)).detectionTime())
  }

  @Test("a shorter one, or one that no configuration may ask for, is not", arguments: [nil, 50, 100, 61_000])
  func ignored(milliseconds: Int?) {
    var intervals = Intervals(.milliseconds(100), kept: milliseconds.map { .milliseconds($0) })
    intervals.start(.milliseconds(100), at: start)
    #expect(intervals.former == nil)
  }
}

@Suite("Lease")
struct LeaseTests {
  private let timing = Timing(interval: .milliseconds(100))

  @Test("begins with what the last heartbeat gave, and not with the first group")
  func beginning() {
    var lease = Lease()
    lease.renew(.node, until: start + timing.heldLease)
    lease.begin(at: start + .milliseconds(90), timing)
    #expect(lease.isRunning && lease.ends == start + timing.heldLease)
    lease.end(.node)
    #expect(!lease.isRunning && lease.ends == start + timing.heldLease)
  }

  @Test("addresses' lifetimes are made longer now and then, and only while something is held")
  func refresh() {
    var lease = Lease()
    #expect(!lease.isRefreshDue(at: start - .seconds(1), every: .seconds(10)))
    lease.begin(at: start, timing)
    let isDue = [9, 10, 11, 19, 20].map { second in
      let isDue = lease.isRefreshDue(at: start + .seconds(second), every: .seconds(10))
      if isDue { _ = lease.takeRefresh(of: 1, atOnce: 128, at: start + .seconds(second)) }
      return isDue
    }
    #expect(isDue == [false, true, false, false, true])
  }

  @Test("many lifetimes are made longer a part at a time, in one round")
  func rounds() {
    var lease = Lease()
    lease.begin(at: start, timing)
    let now = start + .seconds(10)
    var parts: [Range<Int>] = []
    while lease.isRefreshDue(at: now, every: .seconds(10)) {
      parts.append(lease.takeRefresh(of: 300, atOnce: 128, at: now))
    }
    #expect(parts == [0..<128, 128..<256, 256..<300])
  }
}

@Suite("Reach")
struct LocalAddressStateTests {
  @Test("an address that is back, and does not answer yet, makes nobody reachable")
  func tentative() {
    var reach = LocalAddressState(at: start)
    reach.set(false, through: [], at: start, grace: .milliseconds(100))
    reach.set(false, through: ["eth0"], at: start + .milliseconds(5), grace: .milliseconds(100))
    #expect(
      reach.expireGrace(at: start + .milliseconds(99)) == .settled
        && reach.expireGrace(at: start + .milliseconds(100)) == .changed
    )
    #expect(reach.isCutOff && reach.since == nil)
    reach.set(true, through: ["eth0"], at: start + .seconds(1), grace: .milliseconds(100))
    #expect(!reach.isCutOff && reach.since == start + .seconds(1))
  }

  @Test("one without a carrier is no address that somebody has taken away")
  func carrier() {
    var reach = LocalAddressState(at: start)
    reach.set(false, through: ["eth0"], at: start, grace: .milliseconds(100))
    #expect(reach.expireGrace(at: start + .seconds(1)) == .settled && !reach.isCutOff)
  }
}
