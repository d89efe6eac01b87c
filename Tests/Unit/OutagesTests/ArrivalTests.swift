// An outage lasts until the new master answers for all VIPs.

import Base
import Election
import Outages
import Testing

@Suite("Arrivals")
struct ArrivalTests {
  /// Alpha, whose lease is 200 ms. All times are in milliseconds.
  private struct Stage {
    var ledger = OutageLedger(node: "alpha", at: Instant(nanoseconds: 0))

    init() { note(.peerAlive(node: "beta"), at: 0) }

    /// The start and the end of each outage.
    var found: [[Int64]] {
      ledger.found.map { [$0.from, $0.from + ($0.length ?? .zero)].map { $0.nanoseconds / 1_000_000 } }
    }

    mutating func note(_ event: Event, at time: Int64) {
      ledger.note(
        event,
        at: Instant(nanoseconds: time * 1_000_000),
        isArriving: { _, _, _ in true },
        health: { _ in nil }
      )
    }

    mutating func follow(at times: Int64..., isArriving: Bool) {
      for time in times {
        ledger.followArrivals(at: Instant(nanoseconds: time * 1_000_000), lease: .milliseconds(200)) { _, _, _ in
          isArriving
        }
      }
    }

    mutating func take(_ reason: Reason, at time: Int64) {
      note(.group("web", .transition(from: .backup, to: .master, term: 1, reason: reason)), at: time)
    }

    mutating func seeBeta(at time: Int64) { note(.group("web", .masterSeen(node: "beta", term: 2)), at: time) }

    mutating func handOver() {
      take(.noMaster, at: 10)
      let reason = Reason.handedOverTo(node: "beta", cause: .operator)
      note(.group("web", .transition(from: .master, to: .backup, term: 2, reason: reason)), at: 1000)
      seeBeta(at: 1100)
      follow(at: 1200, 1300, isArriving: true)
    }
  }

  @Test func `a handover lasts until the successor has its VIPs`() {
    var stage = Stage()
    stage.handOver()
    #expect(stage.found.isEmpty)
    stage.follow(at: 1350, 1400, isArriving: false)
    #expect(stage.found == [[1000, 1350]] && !stage.ledger.hasArrivals)
  }

  @Test func `a takeover lasts until this node has its VIPs`() {
    var stage = Stage()
    stage.seeBeta(at: 10)
    stage.note(.peerDead(node: "beta", silence: .milliseconds(200), challenges: 5), at: 1200)
    stage.take(.noMaster, at: 1200)
    stage.follow(at: 1300, isArriving: true)
    stage.follow(at: 1450, isArriving: false)
    #expect(stage.found == [[1000, 1450]])
  }

  @Test func `a stall of the measuring node does not count`() {
    var stage = Stage()
    stage.handOver()
    stage.follow(at: 9000, isArriving: false)
    #expect(stage.found == [[1000, 1300]])
  }

  @Test func `the silence of a successor does not count`() {
    var stage = Stage()
    stage.handOver()
    stage.note(.peerDead(node: "beta", silence: .milliseconds(200), challenges: 5), at: 1350)
    #expect(stage.found == [[1000, 1150]])
  }

  @Test func `an agent that stops reports what it has measured`() {
    var stage = Stage()
    stage.handOver()
    stage.ledger.endArrivals()
    #expect(stage.found == [[1000, 1300]])
  }

  @Test(arguments: [(1010, [[Int64]]()), (1150, [[1000, 1150]])] as [(Int64, [[Int64]])])
  func `a successor reports a noticeable rest after the old master has stopped`(end: Int64, expected: [[Int64]]) {
    var stage = Stage()
    stage.seeBeta(at: 10)
    stage.take(.handedOverBy(node: "beta", cause: .shutdown), at: 1000)
    stage.note(.peerLeft(node: "beta"), at: 1002)
    stage.follow(at: end, isArriving: false)
    #expect(stage.found == expected)
  }
}
