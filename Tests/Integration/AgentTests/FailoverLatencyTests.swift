// How long groups take to come here is counted from the last sign of the former master.

import Base
import Election
import Heartbeats
import Testing

@testable import Agent

@Suite("Arrivals")
struct ArrivalsTests {
  private let web = WireID(name: "web")

  private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

  private func becoming(_ state: GroupState, _ reason: Reason) -> Event {
    .group("web", .transition(from: .backup, to: state, term: 1, reason: reason))
  }

  @Test func `a failover lasts from the last word of the dead to the first announcement`() {
    var arrivals = FailoverLatency()
    let death = Reason.masterDead(node: "beta", silence: .milliseconds(180), challenges: 9)
    arrivals.note(becoming(.master, death), at: at(1190), lastHeard: { $0 == "beta" ? at(1000) : nil })
    for time in [1200, 1400, 60_000] as [Int64] { arrivals.noteAnnouncement(of: web, at: at(time)) }
    #expect(arrivals.failovers.count == 1 && arrivals.failovers.sum == .milliseconds(200))
    #expect(arrivals.handovers.count == 0)
  }

  @Test func `a provisional takeover counts only once it is final`() {
    var arrivals = FailoverLatency()
    let ends: [RideThroughStep] = [.returned(after: .seconds(1)), .final(.timeout)]
    for end in ends {
      arrivals.note(
        .group("web", .rideThrough(node: "beta", .began(.seconds(3)))),
        at: at(190),
        lastHeard: { _ in nil }
      )
      arrivals.note(becoming(.master, .masterDied(node: "beta")), at: at(190), lastHeard: { _ in at(0) })
      arrivals.noteAnnouncement(of: web, at: at(200))
      #expect(arrivals.failovers.count == 0)
      arrivals.note(.group("web", .rideThrough(node: "beta", end)), at: at(3190), lastHeard: { _ in nil })
    }
    #expect(arrivals.failovers.count == 1 && arrivals.failovers.sum == .milliseconds(200))
  }

  @Test func `a handover lasts from the first removal to the first announcement`() {
    var arrivals = FailoverLatency()
    arrivals.note(
      becoming(.master, .handedOverBy(node: "beta", cause: .operator)),
      at: at(5),
      lastHeard: { _ in nil },
      removalTime: { _, _ in .milliseconds(3) }
    )
    arrivals.noteAnnouncement(of: web, at: at(7))
    #expect(arrivals.handovers.count == 1 && arrivals.handovers.sum == .milliseconds(5))
  }

  @Test func `neither a first start nor a group that did not arrive counts`() {
    var arrivals = FailoverLatency()
    arrivals.note(becoming(.master, .noMaster), at: at(5), lastHeard: { _ in at(0) })
    arrivals.noteAnnouncement(of: web, at: at(7))
    arrivals.note(becoming(.master, .masterDied(node: "beta")), at: at(8), lastHeard: { _ in at(0) })
    arrivals.note(becoming(.fault, .ineligible(.maintenance)), at: at(9), lastHeard: { _ in at(0) })
    arrivals.noteAnnouncement(of: web, at: at(10))
    #expect(arrivals.failovers.count == 0 && arrivals.handovers.count == 0)
  }
}
