// Which node measures an outage, and from when.

import Base
import Election
import Health
import Outages
import Testing

@Suite("Outage ledger")
struct OutageLedgerTests {
  @Test(arguments: [true, false])
  func `an unreachable VIP is uncertain time, on the master or on a standby in its place`(isMaster: Bool) {
    var stage = Stage()
    if isMaster { stage.take(at: 0) }
    stage.sign(since: 2_000, at: 9_000)
    stage.sign(since: 2_050, at: 12_000)
    stage.sign(since: nil, at: 15_000)
    #expect(stage.found == [[2_000, -1], [2_000, 13_000]])
    #expect(stage.ledger.found.map(\.isUncertain) == [true, true])
  }

  @Test func `a takeover ends the uncertain time of the former master`() {
    var stage = Stage()
    stage.sign(since: 2_000, at: 9_000)
    stage.take(at: 10_000)
    #expect(stage.found == [[2_000, -1], [2_000, 8_000]])
  }

  @Test func `a move for a silent link counts from the first unanswered question`() {
    var stage = Stage()
    stage.take(at: 10)
    stage.link(silent: 1000...4000, at: 4000)
    stage.release(.givenUp(.coverage), at: 4001)
    stage.seeBeta(at: 4005)
    #expect(stage.found.last == [1000, 3005])
  }

  @Test(arguments: [true, false]) func `a master that stays on a silent link records it`(isCertain: Bool) {
    var stage = Stage()
    stage.take(at: 10)
    stage.link(silent: 1000...9000, isCertain: isCertain, at: 9000)
    stage.link(silent: nil, at: 10000)
    #expect(stage.found == [[1000, -1], [1000, isCertain ? 8000 : 9000]])
    #expect(stage.ledger.found.map(\.isUncertain) == [!isCertain, !isCertain])
  }

  @Test(arguments: [(4900, 3000), (9000, 8000)])
  func `an outage ends with the first success here, unless a peer goes on failing`(agreed: Int64, length: Int64) {
    var stage = Stage()
    var probe = stage.health.probes[0].specification
    probe.peers = .either
    stage.health.reconfigure([probe], peers: ["beta"])
    func hear(_ verdict: ProbeVerdict, at time: Int64) {
      _ = stage.health.hear(UInt64(verdict.rawValue), from: "beta")
      stage.note(.group("web", .probeSeen(probe: "app", by: "beta", verdict: verdict)), at: time)
    }
    stage.take(at: 10)
    stage.failThrice()
    hear(.refused, at: 3100)
    stage.attempt(.passed(.zero), at: 4000)
    #expect(stage.ledger.isFailing("web"))
    hear(.passed, at: agreed)
    #expect(stage.found == [[1000, -1], [1000, length]])
  }

  @Test func `a weighted probe is uncertain from its first failure to the move`() {
    var stage = Stage()
    var probe = stage.health.probes[0].specification
    probe.consequence = .weight(20)
    stage.health.reconfigure([probe])
    stage.take(at: 10)
    stage.failThrice()
    stage.release(.givenUp(.degraded), at: 3500)
    #expect(stage.found == [[1000, -1], [1000, 2500]])
    #expect(stage.ledger.found.map(\.isUncertain) == [true, true])
  }

  @Test(arguments: [(2, []), (8, [[1000, -1], [1000, 8000]])] as [(Int64, [[Int64]])])
  func `an excused failure that outlasts fall is uncertain until the service answers`(count: Int64, found: [[Int64]]) {
    var stage = Stage()
    stage.take(at: 10)
    for second in 1...count { stage.attempt(.refused, isExcused: true, at: second * 1000) }
    stage.attempt(.passed(.zero), at: (count + 1) * 1000)
    #expect(stage.found == found)
    #expect(stage.ledger.found.allSatisfy { $0.isUncertain })
  }

  @Test func `a failure that turns out to be shared is uncertain instead of an outage`() {
    var stage = Stage()
    stage.take(at: 10)
    stage.failThrice()
    stage.share(["app"], at: 3500)
    stage.share([], at: 9000)
    stage.attempt(.passed(.zero), at: 9500)
    #expect(stage.found == [[1000, -1], [1000, 0], [1000, -1], [1000, 8000]])
    #expect(stage.ledger.found.map(\.isUncertain) == [false, false, true, true])
  }

  @Test func `a full service is uncertain, also after a rename`() {
    var stage = Stage()
    stage.take(at: 10)
    stage.note(.group("web", .serviceFull(probe: "app", isFull: true)), at: 1000)
    stage.ledger.introduce("shop", from: "web")
    stage.note(.group("shop", .serviceFull(probe: "app", isFull: false)), at: 5000)
    #expect(stage.found == [[1000, -1], [1000, 4000]])
  }

  @Test(arguments: ProbeSpecification.WhenFull.allCases)
  func `a service that was full for an hour is down only from its crash`(whenFull: ProbeSpecification.WhenFull) {
    var stage = Stage()
    var probe = stage.health.probes[0].specification
    probe.whenFull = whenFull
    stage.health.reconfigure([probe])
    stage.take(at: 0)
    stage.attempt(.reset, at: 1_000)
    for second in Int64(2)..<3_600 { stage.attempt(.reset, isFull: true, at: second * 1_000) }
    #expect(stage.found.isEmpty)
    for second in Int64(3_600)..<3_603 { stage.attempt(.refused, at: second * 1_000) }
    #expect(stage.found == [[3_600_000, -1]])
  }

  @Test func `an outage ends when the service is seen to serve its clients`() {
    var stage = Stage()
    stage.take(at: 0)
    for second in Int64(1)...3 { stage.attempt(.refused, at: second * 1_000) }
    stage.attempt(.reset, isFull: true, at: 4_000)
    #expect(stage.found == [[1_000, -1], [1_000, 3_000]])
  }

  enum End: CaseIterable { case frames, release, cutOff }

  @Test(arguments: End.allCases)
  func `a new master reports an outage unless it was the one cut off`(end: End) {
    var stage = Stage()
    stage.isUnreached = true
    stage.seeBeta(at: 0)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(200), challenges: 5), at: 1_200)
    stage.take(at: 1_200)
    stage.note(.group("web", .rideThrough(node: "beta", .final(.timeout))), at: 4_200)
    stage.ledger.confirm { _ in true }
    #expect(stage.found.isEmpty)
    if end == .cutOff { stage.note(.group("web", .rideThrough(node: "beta", .cutOff(for: .seconds(8)))), at: 9_200) }
    if end == .frames { stage.ledger.confirm { _ in false } } else { stage.release(.yielded(node: "beta"), at: 9_200) }
    #expect(stage.found == (end == .cutOff ? [] : [[1_000, 200]]))
  }

  @Test(arguments: [false, true])
  func `a master that wakes up cut off leaves the outage to its stand-in`(hasStandIn: Bool) {
    var stage = Stage()
    stage.take(at: 10)
    stage.release(.late(.seconds(1)), at: 2_000)
    stage.isUnreached = true
    stage.take(at: 2_600)
    if hasStandIn { stage.note(.group("web", .rivalSeen(node: "beta")), at: 3_000) }
    stage.ledger.confirm { _ in false }
    #expect(stage.found == (hasStandIn ? [] : [[2_000, 600]]))
  }

  @Test(arguments: [false, true])
  func `an outage ends when the service answers, not at rise or with a later move`(moves: Bool) {
    var stage = Stage()
    var probe = stage.health.probes[0].specification
    probe.rise = 3
    stage.health.reconfigure([probe])
    stage.take(at: 10)
    for time: Int64 in [1_000, 2_000, 3_000] { stage.attempt(.refused, at: time) }
    stage.attempt(.passed(.zero), at: 4_000)
    stage.attempt(.refused, at: 5_000)
    for time: Int64 in [6_000, 7_000] { stage.attempt(.passed(.zero), at: time) }
    if moves {
      stage.release(.handedOverTo(node: "beta", cause: .probe), at: 7_500)
    } else {
      stage.attempt(.passed(.zero), at: 8_000)
    }
    #expect(stage.found == [[1_000, -1], [1_000, 5_000]])
  }

  @Test func `an anycast group has an outage only while no node serves it`() {
    var stage = Stage()
    stage.isShared = true
    stage.note(.group("web", .transition(from: .backup, to: .master, term: 5, reason: .joined)), at: 10)
    for time: Int64 in [1_000, 2_000, 3_000] { stage.attempt(.refused, at: time) }
    stage.release(.ineligible(.probeFailing(name: "app", outcome: .refused)), at: 4_000)
    stage.seeBeta(at: 4_000)
    stage.attempt(.passed(.zero), at: 5_000)
    stage.take(.joined, at: 5_000)
    #expect(stage.found == [])
    stage.isShared = false
    for time: Int64 in [6_000, 7_000, 8_000] { stage.attempt(.refused, at: time) }
    stage.release(.ineligible(.probeFailing(name: "app", outcome: .refused)), at: 9_000)
    stage.attempt(.passed(.zero), at: 10_000)
    stage.take(at: 10_000)
    #expect(stage.found == [[6_000, -1], [6_000, 4_000]])
  }

  @Test(arguments: [(ProbeOutcome.refused, Int64(5_000)), (.timeout(.answer), 4_000)])
  func `a failed service counts from its first failed attempt`(outcome: ProbeOutcome, start: Int64) {
    var stage = Stage()
    stage.take(at: 10)
    // One failure between two successes is none.
    stage.attempt(outcome, at: 2_000)
    stage.attempt(.passed(.zero), at: 3_000)
    for time: Int64 in [5_000, 6_000, 7_000] { stage.attempt(outcome, at: time) }
    stage.release(.handedOverTo(node: "beta", cause: .probe), at: 7_002)
    stage.seeBeta(at: 7_003)
    #expect(stage.found == [[start, -1], [start, 7_003 - start]])
    #expect(stage.ledger.found.last?.cause.text == "probe app fails on alpha: \(outcome)")
  }

  @Test func `a master that stays though its service fails has an outage until it recovers`() {
    var stage = Stage()
    stage.take(at: 10)
    for time: Int64 in [1_000, 2_000, 3_000] { stage.attempt(.refused, at: time) }
    #expect(stage.ledger.isFailing("web"))
    stage.attempt(.passed(.zero), at: 9_000)
    #expect(stage.found == [[1_000, -1], [1_000, 8_000]] && !stage.ledger.isFailing("web"))
  }

  @Test func `the successor measures a death, and leaves a handover to the old master`() {
    var stage = Stage()
    stage.seeBeta(at: 10)
    for time: Int64 in [100, 200, 300] { stage.attempt(.refused, at: time) }
    stage.attempt(.passed(.zero), at: 400)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(180), challenges: 5), at: 1_000)
    stage.take(at: 1_001)
    #expect(stage.found == [[820, 181]])
    stage.ledger.found = []
    stage.seeBeta(at: 2_000)
    stage.take(.handedOverBy(node: "beta", cause: .operator), at: 3_000)
    #expect(stage.found == [])
  }

  @Test func `a node that was cut off measures nothing`() {
    var stage = Stage()
    stage.take(at: 10)
    stage.release(.ineligible(.linkDown(interface: "eth0")), at: 1_000)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(180), challenges: 5), at: 1_180)
    stage.note(.peerAlive(node: "beta"), at: 60_000)
    stage.seeBeta(at: 60_000)
    #expect(stage.found == [])
  }

  @Test func `the outages of many groups become few notices, which say the same at the receiver`() throws {
    let cause = OutageCause(.people, isPlanned: true, "asked\u{1b}")
    let all: [MeasuredOutage] = (0..<100).map {
      MeasuredOutage(
        groups: ["g\($0)"],
        from: Instant(nanoseconds: 0),
        until: Instant(nanoseconds: 2_000_000),
        cause: cause
      )
    }
    let few: [MeasuredOutage] = MeasuredOutage.digest(all, above: 8)
    #expect(few.count == 4 && few.flatMap(\.groups).count == 100)
    let (first, now) = (try #require(few.first), Instant(nanoseconds: 9_000_000))
    #expect(
      MeasuredOutage(first.notice(at: now), groups: first.groups, at: now) == first && first.cause.text == "asked?"
    )
  }

  @Test func `a program's output stays in the local journal, and out of the notice`() {
    let (now, status) = (Instant(nanoseconds: 0), "probe app fails on alpha: exited with status 2")
    let outage = MeasuredOutage(
      groups: ["web"],
      from: now,
      until: nil,
      cause: OutageCause(.software, status + ": s3cret")
    )
    #expect(outage.notice(at: now).cause == status && outage.cause.text.hasSuffix("s3cret"))
  }

  @Test(arguments: [(9_000, "no node held it", true), (3_000, "no node held it", false), (9_000, "no majority", false)])
  func `a standby adds what a restarted master has missed`(start: Int, cause: String, isAdded: Bool) {
    var stage = Stage()
    stage.seeBeta(at: 10)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(200), challenges: 5), at: 1_200)
    stage.note(.peerAlive(node: "beta"), at: 9_100)
    stage.seeBeta(at: 9_501)
    #expect(stage.found == [])
    let from = Instant(nanoseconds: Int64(start) * 1_000_000)
    let told = MeasuredOutage(
      groups: ["web"],
      from: from,
      until: from + .milliseconds(500),
      cause: .init(.unknown, cause)
    )
    for _ in 0..<2 { stage.ledger.complete(told, measuredBy: "beta") }
    #expect(stage.found == (isAdded ? [[1_000, 8_500]] : []))
  }

  @Test(arguments: [false, true])
  func `time without a route counts, unless another node has one`(isShared: Bool) {
    var stage = Stage()
    stage.isShared = isShared
    stage.take(at: 10)
    stage.ledger.unrouted = ["web"]
    for time: Int64 in [1_000, 2_000] { stage.note(.reconfigured, at: time) }
    stage.ledger.unrouted = []
    stage.note(.reconfigured, at: 7_000)
    #expect(stage.found == (isShared ? [] : [[1_000, -1], [1_000, 6_000]]))
  }

  @Test func `a takeover without a route does not end the outage`() {
    var stage = Stage()
    stage.ledger.unrouted = ["web"]
    stage.seeBeta(at: 10)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(200), challenges: 5), at: 1_200)
    stage.take(at: 1_201)
    #expect(stage.found == [[1_000, -1]])
  }
}
