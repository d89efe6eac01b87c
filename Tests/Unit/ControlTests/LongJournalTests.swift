// Readers of a long journal decode what their question needs, and get the same answer as from all of it.

import Control
import Testing

@testable import Journal

/// A journal as the daemon searches it.
private final class Pages: JournalReader {
  private let lines: [UInt8]
  private let ignoresLatest: Bool
  private(set) var decoded = 0

  init(_ records: [EventRecord], ignoresLatest: Bool = false) throws {
    lines = try records.flatMap { try $0.encoded() }
    self.ignoresLatest = ignoresLatest
  }

  func page(of limit: Int, matching filter: EventFilter) -> [EventRecord] {
    var filter = filter
    if ignoresLatest { filter.latestOnly = false }
    var search = JournalSearch(limit, matching: filter, present: [])
    search.take(lines: lines[...])
    decoded += search.decoded
    return search.records
  }
}

/// One run of an agent, with an incident every ten minutes. The second group changes only at the beginning.
private struct History {
  private(set) var records: [EventRecord] = []
  private(set) var now = Samples.ago(.seconds(400 * 86_400))
  private var master: String?
  private var failing: Set<String> = []
  private var state: UInt64

  static let groups: [GroupReport] = ["web", "quiet"].map { name in
    var group = Samples.status.groups[0]
    group.name = name
    group.probes = ["a", "b"].map { name in
      var probe = group.probes[0]
      (probe.name, probe.consequence) = (name, "weight -20")
      return probe
    }
    return group
  }

  init(incidents: Int, seed: UInt64) {
    state = seed
    note(.start, [:], group: nil)
    note(.transition, ["from": "backup", "to": "master"], group: "old")
    note(.group, ["from": "old"], group: "quiet")
    for _ in 0..<incidents {
      wait(600)
      happen()
    }
    wait(600)
  }

  mutating func wait(_ seconds: Int) { now = now + .seconds(seconds) }

  mutating func note(_ kind: EventKind, _ fields: [String: String], group: String? = "web") {
    let number = UInt64(records.count + 1)
    records.append(
      EventRecord(
        sequence: number,
        time: now,
        level: .info,
        group: group,
        kind: kind,
        message: "\(number)",
        fields: fields
      )
    )
  }

  private mutating func pick(_ count: UInt64) -> UInt64 {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return (state >> 33) % count
  }

  private mutating func happen() {
    let peer = pick(2) == 0 ? "beta" : "gamma"
    switch (pick(8), master) {
    case (0, nil):
      note(.transition, ["from": "backup", "to": "master"])
      master = "alpha"
    case (1, nil):
      note(.master, ["node": peer, "term": "\(records.count)"])
      master = peer
    case (2, "alpha"):
      note(.transition, ["from": "master", "to": "backup", "reason": "reason \(records.count)"])
      master = nil
    case (3, _):
      note(.peer, ["node": peer, "became": pick(2) == 0 ? "dead" : "left"], group: nil)
      wait(30)
      note(.peer, ["node": peer, "became": "alive"], group: nil)
      if master == peer { master = nil }
    case (4, let node?):
      let fields = ["id": "\(records.count)", "node": node, "ageMicroseconds": "0", "cause": "cause \(records.count)"]
      note(.outage, fields)
      wait(5)
      note(.outage, fields.merging(["ageMicroseconds": "5000000", "lengthMicroseconds": "5000000"]) { $1 })
    default:
      let probe = pick(2) == 0 ? "a" : "b"
      failing.formSymmetricDifference([probe])
      note(.probe, ["probe": probe, "verdict": failing.contains(probe) ? "failing" : "passing"])
    }
  }

  func reports(from records: [EventRecord], since from: Timestamp) -> [AvailabilityReport] {
    AvailabilityReport.all(Self.groups, [records], from: from, until: now)
  }
}

@Suite("Long journals")
struct LongJournalTests {
  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func `a report is the same as from the whole journal`(seed: UInt64) throws {
    let history = History(incidents: 900, seed: seed)
    let pages = try Pages(history.records, ignoresLatest: seed == 1)
    // The first two pages have 532 records.
    for age in [20, 520, 700] {
      let from = history.records[history.records.count - age].time + .seconds(1)
      let reports = history.reports(from: try pages.records(on: History.groups, since: from), since: from)
      #expect(reports == history.reports(from: history.records, since: from))
      #expect(reports[1].availability == 100)
    }
  }

  @Test func `an outage that is older than the period keeps its first cause`() throws {
    var history = History(incidents: 0, seed: 1)
    history.note(.master, ["node": "beta", "term": "1"])
    for _ in 0..<400 {
      for change in ["left", "alive"] {
        history.wait(600)
        history.note(.peer, ["node": "beta", "became": change], group: nil)
      }
    }
    let from = history.now + .seconds(-60)
    let reports = history.reports(
      from: try Pages(history.records).records(on: History.groups, since: from),
      since: from
    )
    #expect(reports[0].outages.map(\.cause) == ["5"])
  }

  @Test func `the cost of a question does not grow with the journal`() throws {
    let costs = try [700, 5_000].map { incidents in
      var history = History(incidents: incidents, seed: 7)
      history.note(.transition, ["from": "backup", "to": "master"])
      for probe in ["a", "b"] { history.note(.probe, ["probe": probe, "verdict": "passing"]) }
      history.wait(86_400)
      let pages = try Pages(history.records)
      _ = try pages.records(on: History.groups, since: history.now + .seconds(-3_600))
      let report = pages.decoded
      let early = history.records.filter { $0.group == "web" }[50].time
      #expect(pages.page(of: 40, matching: EventFilter(group: "web", until: early)).last?.time == early)
      #expect(pages.page(of: 40, matching: EventFilter(group: "quiet", until: history.now)).count == 1)
      #expect(try pages.journal(matching: EventFilter(from: history.now + .seconds(-86_400))).count == 3)
      return (report: report, others: pages.decoded - report)
    }
    #expect(costs[1].report < costs[0].report * 2 && costs[1].others < costs[0].others * 2, "\(costs)")
  }
}
