// The journal keeps the newest records, numbers them all, and shows a group's history.

import Base
import Control
import Election
import Outages
import Testing

@testable import Agent
@testable import Journal

@Suite("Journal")
struct JournalTests {
  private let time = Timestamp(milliseconds: 1_800_000_000_000)

  @Test func `records are numbered, and only the newest thousand are kept`() {
    var journal = RecentEvents()
    for number in 0..<(RecentEvents.capacity + 5) { _ = journal.note([.peerAlive(node: "node\(number)")], at: time) }
    #expect(journal.records.count == RecentEvents.capacity)
    #expect(journal.records.first?.sequence == 6)
    #expect(journal.records.last?.sequence == UInt64(RecentEvents.capacity + 5))
  }

  @Test func `a group's history has the times of the clock as it is now`() {
    var journal = RecentEvents()
    _ = journal.note([.peerAlive(node: "beta")], at: time)
    _ = journal.note(.started(version: "1", after: nil), at: time + .seconds(1))
    _ = journal.note(.clockSet(by: .seconds(-3_600)), at: time + .seconds(-3_598))
    _ = journal.note([.peerAlive(node: "gamma")], at: time + .seconds(-3_597))
    #expect(journal.history(of: "web", limit: 10).map { $0.time - time } == [.seconds(-3_600), .seconds(-3_597)])
  }

  @Test(arguments: [(2, true, "handover in 2 ms"), (2, false, "outage of 2 ms"), (5_000, true, "outage of 5 s")])
  func `a short planned move is not called an outage`(milliseconds: Int, isPlanned: Bool, words: String) {
    let (start, cause) = (Instant(nanoseconds: 0), OutageCause(.people, isPlanned: isPlanned, "moved"))
    let outage = MeasuredOutage(groups: ["web"], from: start, until: start + .milliseconds(milliseconds), cause: cause)
    #expect(outage.message == "web: \(words): moved")
  }

  @Test func `events are asked for by number and count`() {
    var journal = RecentEvents()
    for number in 1...5 { _ = journal.note([.peerAlive(node: "\(number)")], at: time) }
    #expect(journal.last(2, after: nil).map(\.sequence) == [4, 5])
    #expect(journal.last(10, after: 3).map(\.sequence) == [4, 5])
    #expect(journal.last(10, after: 5).isEmpty)
    #expect(journal.last(0, after: nil).isEmpty)
  }

  @Test func `a group's history has its own events and what explains them, and nothing of other groups`() {
    var journal = RecentEvents()
    let reason = Reason.masterDead(node: "alpha", silence: .milliseconds(186), challenges: 28)
    _ = journal.note([.peerDead(node: "alpha", silence: .milliseconds(186), challenges: 28)], at: time)
    _ = journal.note([.group("web", .transition(from: .backup, to: .master, term: 2, reason: reason))], at: time)
    _ = journal.note([.group("mail", .transition(from: .backup, to: .master, term: 9, reason: reason))], at: time)
    #expect(
      journal.history(of: "web", limit: 10).map(\.message) == [
        "alpha is dead: silent for 186 ms, 28 liveness checks unanswered",
        "web: backup -> master (term 2): master alpha is dead: silent for 186 ms, 28 liveness checks unanswered",
      ]
    )
  }

  @Test func `what many groups go through for one cause is one record, which explains each of them`() {
    var journal = RecentEvents()
    let reason = Reason.masterDead(node: "alpha", silence: .milliseconds(186), challenges: 28)
    let changes: [Event] = (1...20).map { number in
      .group("web\(number)", .transition(from: .backup, to: .master, term: UInt64(number), reason: reason))
    }
    let records = journal.note(changes + [.reconfigured], at: time)
    #expect(records.map(\.kind) == ["transition", "configuration"])
    let message = "20 groups: backup -> master: master alpha is dead: silent for 186 ms, 28 liveness checks unanswered"
    #expect(records.first?.message == message)
    #expect(records.first?.group == nil && records.first?.groups?.count == 20)
    #expect(journal.history(of: "web7", limit: 10).map(\.kind) == ["transition", "configuration"])
    #expect(journal.history(of: "mail", limit: 10).map(\.kind) == ["configuration"])
  }

  @Test func `many addresses that are put back are one record, of one group or of many`() {
    var journal = RecentEvents()
    let lost = (1...20).map { VirtualAddress(address: IPAddress(v4: $0), prefixLength: 32, interface: "eth0") }
    let one = journal.note(lost.map { .group("web", .addressRepaired($0)) }, at: time)
    #expect(one.map(\.message) == ["web: another program removed 20 addresses; restored"])
    #expect(one.first?.group == "web" && one.first?.fields == ["addresses": "20"])
    let many = journal.note(lost.map { .group("web\($0.address.number % 10)", .addressRepaired($0)) }, at: time)
    #expect(many.map(\.message) == ["10 groups: another program removed addresses; restored"])
    #expect(many.first?.fields == ["addresses": "20", "groups": "10"])
  }

  @Test func `a few groups are named one by one`() {
    var journal = RecentEvents()
    let changes: [Event] = (1...3).map { .group("web\($0)", .rivalSeen(node: "beta")) }
    #expect(journal.note(changes, at: time).map(\.group) == ["web1", "web2", "web3"])
  }

  /// Every kind of event, so that a new one without a wording or with a wrong group is noticed.
  private static let events: [(Event, level: EventRecord.Level, group: String?, kind: EventKind)] = [
    (.group("g", .transition(from: .backup, to: .fault, term: 1, reason: .listened)), .warning, "g", "transition"),
    (.group("g", .transition(from: .backup, to: .master, term: 1, reason: .listened)), .notice, "g", "transition"),
    (.group("g", .handoverBegan(to: "b", cause: .shutdown)), .info, "g", "handover"),
    (.group("g", .handoverFailed(to: "b", cause: "c")), .warning, "g", "handover"),
    (.group("g", .masterSeen(node: "b", term: 2)), .info, "g", "master"),
    (.group("g", .rivalSeen(node: "b")), .warning, "g", "master"),
    (.group("g", .addressesFailed("add 10.0.0.5/24 on eth0: EPERM")), .error, "g", "addresses"),
    (.peerAlive(node: "b"), .info, nil, "peer"),
    (.peerRestarted(node: "b"), .warning, nil, "peer"),
    (.peerDead(node: "b", silence: .seconds(1), challenges: 5), .warning, nil, "peer"),
    (.peerLeft(node: "b"), .info, nil, "peer"),
    (.group("g", .probeChanged(probe: "p", of: nil, isPassing: false, detail: "timeout")), .warning, "g", "probe"),
    (.group("g", .probeChanged(probe: "p", of: "b", isPassing: true, detail: "passed")), .info, "g", "probe"),
    (.group("g", .probeSeen(probe: "p", by: "b", verdict: .timeout)), .warning, "g", "probe"),
    (.group("g", .probeSeen(probe: "p", by: "b", verdict: .passed)), .info, "g", "probe"),
    (.group("g", .probeWeighs(probe: "p", weight: -20)), .info, "g", "probe"),
    (.linkChanged(interface: "eth0", isUp: false), .warning, nil, "link"),
    (.maintenance(on: true), .info, nil, "maintenance"),
    (.late(.milliseconds(300)), .warning, nil, "late"),
    (.group("web", .damped(losses: 2, for: .seconds(5))), .warning, "web", "lapse"),
    (.reconfigured, .info, nil, "configuration"),
    (.defect("g does not settle"), .error, nil, "defect"),
  ]

  @Test func `each event has its level, group and kind, and one line of text`() {
    for (event, level, group, kind) in Self.events {
      let record = event.record(sequence: 1, at: time)
      #expect(record.level == level, "\(event)")
      #expect(record.group == group, "\(event)")
      #expect(record.kind == kind, "\(event)")
      #expect(!record.message.isEmpty && !record.message.contains("\n"), "\(event)")
    }
  }
}
