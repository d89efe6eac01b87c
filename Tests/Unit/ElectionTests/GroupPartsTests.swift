// The values that a group is made of, one by one.

import Base
import Settings
import Simulation
import Testing

@testable import Election
@testable import Heartbeats

private let start = Instant(nanoseconds: 5_000_000_000)

@Suite("A pause after refusals")
struct CoolDownTests {
  @Test("grows with each refusal in a row, up to five minutes, and begins anew after a success")
  func row() {
    var pause = CoolDown()
    let pauses = (0..<8).map { _ in
      pause.refuse(because: "EPERM", at: start)
      return pause.refusal.map { $0.until - start }
    }
    #expect(pauses == [5, 10, 20, 40, 80, 160, 300, 300].map { .seconds($0) })
    pause.end()
    #expect(pause.refusal == nil)
    pause.succeed()
    pause.refuse(because: "EPERM", at: start)
    #expect(pause.refusal?.until == start + CoolDown.first)
  }

  @Test("that says nothing of the next refusal does not make that one cost more")
  func single() {
    var pause = CoolDown()
    pause.refuse(because: "EBUSY", until: start + .seconds(1))
    pause.refuse(because: "EPERM", at: start)
    #expect(pause.refusal?.until == start + CoolDown.first)
  }
}

@Suite("Alarms")
struct AlarmTests {
  @Test("the earliest is kept, with its name; of two at once the first")
  func earliest() {
    var alarms = Alarms()
    #expect(alarms.next == nil)
    for (alarm, seconds) in [(Alarm.damping, 3), (.request, 2), (.rankDelay, 2), (.repair, 9)] as [(Alarm, Int)] {
      alarms.set(alarm, at: start + .seconds(seconds))
    }
    #expect(alarms.next == Alarms.Ring(alarm: .request, at: start + .seconds(2)))
  }
}

@Suite("A contest")
struct ContestTests {
  private let one = Contender(node: 1, rank: nil, state: nil)
  private let other = Contender(node: 2, rank: nil, state: .backup)

  @Test("is timed from the last change of those who are waited for")
  func changes() {
    var contest = Contest()
    let rounds = [([one], 0), ([one], 0), ([one, other], 2), ([one, other], 2), ([], 4)] as [([Contender], Int)]
    for (second, (contenders, since)) in rounds.enumerated() {
      contest.update(contenders, at: start + .seconds(second))
      #expect(contest.since == start + .seconds(since))
    }
  }

  @Test("begins anew when one of them has restarted, though it looks the same")
  func restart() {
    var contest = Contest()
    contest.update([one], at: start)
    contest.restart()
    contest.update([one], at: start + .seconds(1))
    #expect(contest.since == start + .seconds(1))
  }
}

@Suite("Announcements")
struct AnnouncementTests {
  @Test("at 0, 0.2, 1.1, 2.2 and 5 s, then each minute")
  func schedule() {
    var announcements = Announcements(from: start)
    var times: [Duration] = []
    for _ in 0..<7 {
      let next = announcements.next
      times.append(next - start)
      let isDue = [next - .nanoseconds(1), next].map { announcements.takeDue(at: $0) }
      #expect(isDue == [false, true])
    }
    #expect(times == [0, 200, 1100, 2200, 5000, 65_000, 125_000].map { .milliseconds($0) })
  }

  @Test("or as often and as long as somebody wants")
  func configured() {
    func times(_ rounds: Int, _ change: (inout AnnouncementSettings) -> Void) -> [Duration] {
      var settings = AnnouncementSettings()
      change(&settings)
      var announcements = Announcements(from: start, settings)
      return (0..<rounds).map { _ in
        let next = announcements.next
        _ = announcements.takeDue(at: next)
        return next - start
      }
    }
    let short = times(4) { ($0.count, $0.interval, $0.refresh) = (2, .milliseconds(500), .seconds(10)) }
    #expect(short == [0, 500, 10_500, 20_500].map { .milliseconds($0) })
    #expect(times(7) { $0.count = 7 }.suffix(3) == [5, 10, 15].map { .seconds($0) })
    #expect(times(2) { $0.count = 1 } == [.zero, .seconds(60)])
  }

  @Test("rounds that were missed are not made up for")
  func missed() {
    var announcements = Announcements(from: start)
    let isDue = [0, 0, 3, 3, 1000].map { announcements.takeDue(at: start + .seconds($0)) }
    #expect(isDue == [true, false, true, false, true])
    #expect(announcements.next == start + .seconds(1025))
  }
}

@Suite("The phase of a handover")
struct HandoverTimingTests {
  @Test("is repeated every few milliseconds for half a second, and while hooks are waited for with each heartbeat")
  func timeout() throws {
    var context = try LoneNode(settings()).node.context(at: start)
    var offer = Handover(.offer, with: 1, cause: .operator, timeout: .seconds(2), context)
    #expect(offer.deadline == start + .milliseconds(2500))
    for (milliseconds, pause) in [(0, 5), (499, 5), (500, 100), (2499, 100), (2500, 5)] {
      context.now = start + .milliseconds(milliseconds)
      offer.noteSent(context)
      #expect(offer.repeatAt == context.now + .milliseconds(pause), "\(milliseconds)")
    }
  }
}

@Suite("What another node says of a group")
struct PeerWordTests {
  @Test(
    "has the addresses announced anew, if it was a rival whom nobody heard, or had one of them by itself",
    arguments: [(true, 0), (false, 1), (false, 0)] as [(Bool, UInt16)]
  )
  func unheardRival(hasYielded: Bool, lacking: UInt16) throws {
    var node = try LoneNode(settings())
    _ = node.handle(.start)
    var record = GroupRecord(
      id: WireID(name: "web"),
      state: .backup,
      term: 1,
      priority: 100,
      effectivePriority: 100,
      isEligible: true
    )
    record.lacking = lacking
    // Longer than the first burst takes.
    for _ in 0..<70 { node.hear([record]) }
    #expect(node.node.groups[0].isHolding)
    (record.hasYielded, record.lacking) = (hasYielded, 0)
    node.hear([record])
    let isAnnounced = node.run(for: .milliseconds(300)).contains { if case .announce = $0 { true } else { false } }
    #expect(isAnnounced == (hasYielded || lacking > 0))
  }
}
