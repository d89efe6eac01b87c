// What `baton report` makes of journals.

import Control
import Testing

@testable import baton

@Suite("Reports on availability")
struct AvailabilityReportTests {
  private func record(
    _ kind: EventKind,
    _ fields: [String: String],
    ago span: Duration,
    group: String? = "web",
    level: EventRecord.Level = .info
  ) -> EventRecord {
    EventRecord(
      // A peer is dead before it is followed.
      sequence: kind == "peer" ? 1 : 2,
      time: Samples.ago(span),
      level: level,
      group: group,
      kind: kind,
      message: "\(kind) happened",
      fields: fields
    )
  }

  private func report(_ journals: [[EventRecord]], target: Double? = nil) throws -> AvailabilityReport {
    var group = Samples.status.groups[0]
    group.availabilityTarget = target
    group.probes[0].consequence = "weight -20"
    let all = AvailabilityReport.all([group], journals, from: Samples.ago(.seconds(1000)), until: Samples.time)
    return try #require(all.first)
  }

  /// Alpha's host loses its power 100 s ago, and beta takes over.
  private var alpha: [EventRecord] {
    [
      record("transition", ["from": "backup", "to": "master", "term": "1"], ago: .seconds(2000)),
      record("start", ["aliveUntil": "\(Samples.ago(.seconds(105)))", "end": "host"], ago: .seconds(50), group: nil),
      record("master", ["node": "beta", "term": "2"], ago: .seconds(49)),
    ]
  }

  private var beta: [EventRecord] {
    [
      record("master", ["node": "alpha", "term": "1"], ago: .seconds(2000)),
      record(
        "peer",
        ["node": "alpha", "became": "dead", "silenceMicroseconds": "200000"],
        ago: .seconds(100),
        group: nil
      ),
      record("transition", ["from": "backup", "to": "master", "term": "2"], ago: .seconds(100)),
    ]
  }

  @Test func `two journals know more than one`() throws {
    #expect(try report([alpha]).unknownSeconds == 55)
    let both = try report([alpha, beta], target: 99)
    #expect(both.unknownSeconds == 0 && both.outages.map(\.seconds) == [0.2] && both.outages[0].origin == .hardware)
    #expect(both.budgetSeconds == 9.8)
  }

  @Test func `a wrong clock on the other host does not matter`() throws {
    let wrong = beta.map { record in
      var record = record
      record.time = record.time + .seconds(300)
      return record
    }
    // They saw the first term begin at the same time.
    #expect(try report([alpha, wrong]).outages.map(\.seconds) == [0.2])
  }

  private func outage(_ id: String, began: Double, lasted: Double?, notedAgo: Double) -> EventRecord {
    var fields: [String: String] = ["id": id, "node": "alpha", "origin": "software", "cause": "probe app fails"]
    fields["ageMicroseconds"] = "\(Int((began - notedAgo) * 1e6))"
    fields["lengthMicroseconds"] = lasted.map { "\(Int($0 * 1e6))" }
    return record("outage", fields, ago: .seconds(notedAgo))
  }

  @Test func `a measured outage counts once, in place of what each journal infers`() throws {
    let (here, there) = (
      alpha + [outage("1", began: 103, lasted: 3, notedAgo: 48)],
      beta + [outage("1", began: 103, lasted: 3, notedAgo: 99)]
    )
    for journals in [[here], [there], [here, there]] { #expect(try report(journals).outages.map(\.seconds) == [3]) }
    #expect(try report([here]).unknownSeconds == 52)
  }

  @Test func `an outage that a takeover cuts off counts whole, also where it begins within a measured one`() throws {
    let journal: [EventRecord] = [
      beta[0], outage("1", began: 300, lasted: 5.02, notedAgo: 294),
      outage("2", began: 295, lasted: nil, notedAgo: 294),
      record("transition", ["from": "backup", "to": "master", "term": "2"], ago: .seconds(280)),
    ]
    let lengths: [Double] = try report([journal]).outages.map(\.seconds)
    #expect(lengths == [20])
  }

  @Test func `the outages of a hiccup are told from those of a failover`() throws {
    let returned = record("ride-through", ["phase": "returned", "tookMilliseconds": "900"], ago: .seconds(299))
    let journal: [EventRecord] = [
      beta[0], outage("1", began: 300, lasted: 0.15, notedAgo: 299.8), returned,
      outage("2", began: 299, lasted: 0.002, notedAgo: 298.9), outage("3", began: 200, lasted: 0.15, notedAgo: 199),
    ]
    let report = try report([journal])
    #expect(report.outages.map(\.riddenThrough) == [true, true, false] && report.hiccups == [returned.time])
    #expect(availabilityText(report, on: Canvas()).contains("1 hiccup ridden through"))
  }

  @Test func `a quick return does not lend its cause to the outage before it`() throws {
    var silence = outage("1", began: 300, lasted: 0.5, notedAgo: 299.4)
    silence.fields.merge(["origin": "unknown", "cause": "alpha fell silent"]) { $1 }
    let release = ["from": "master", "to": "backup", "origin": "environment", "reason": "handed over to alpha"]
    let journal = [
      beta[0], silence, outage("2", began: 299.41, lasted: 0.003, notedAgo: 299.4),
      record("transition", ["from": "backup", "to": "master", "term": "2"], ago: .seconds(299.5)),
      record("transition", release, ago: .seconds(299.41)),
      record("master", ["node": "alpha", "term": "3"], ago: .seconds(299.407)),
    ]
    #expect(try report([journal]).outages.map(\.cause) == ["alpha fell silent", "probe app fails"])
  }

  private func mark(ago: Int, for seconds: Int, group: String = "web") -> EventRecord {
    record("drill", ["phase": "running", "forSeconds": "\(seconds)"], ago: .seconds(ago), group: group)
  }

  @Test func `a drill covers only outages of its groups that lie wholly within it`() throws {
    func isDrill(_ marks: EventRecord..., lasted: Double? = 20) throws -> Bool {
      let journal = [beta[0], outage("1", began: 300, lasted: lasted, notedAgo: 279)] + marks
      return try report([journal]).outages.map(\.drill) == [true]
    }
    let end = { (ago: Int) in record("drill", ["phase": "ended"], ago: .seconds(ago), group: nil) }
    #expect(try isDrill(mark(ago: 310, for: 60)))
    #expect(try isDrill(mark(ago: 310, for: 20), mark(ago: 295, for: 20), end(278)))
    #expect(try !isDrill(mark(ago: 310, for: 60, group: "mail")))
    #expect(try !isDrill(mark(ago: 295, for: 60)))
    #expect(try !isDrill(mark(ago: 310, for: 60), end(290)))
    #expect(try !isDrill(mark(ago: 310, for: 20), end(200)))
    #expect(try !isDrill(mark(ago: 310, for: 15), mark(ago: 290, for: 60)))
    #expect(try !isDrill(mark(ago: 310, for: 600), lasted: nil))
  }

  @Test func `the outages of a drill are listed apart, and still count`() throws {
    let report = try report([
      [
        beta[0], mark(ago: 310, for: 60), outage("1", began: 300, lasted: 2, notedAgo: 297),
        outage("2", began: 200, lasted: 5, notedAgo: 194),
      ]
    ])
    let text = availabilityText(report, on: Canvas())
    #expect(text.contains("outside drills: 1 outage of 5 s") && text.contains("in drills: 1 outage of 2 s"))
    #expect(report.unservedSeconds == 7)
  }

  @Test(arguments: [#"true,"groups":["web"]"#, #"true,"forSeconds":9"#, #"false,"groups":["web"]"#])
  func `a mark needs groups and a length, and its end takes neither`(keys: String) {
    let line = Array(#"{"version":1,"command":"drill-mark","on":\#(keys)}"#.utf8)
    #expect(throws: ProtocolError.self) { try Request(line: line) }
  }

  @Test func `a failing service is an outage until it is told to be over, or another node takes over`() throws {
    let failing: [EventRecord] = [beta[0], outage("1", began: 203, lasted: nil, notedAgo: 200)]
    #expect(try report([failing]).outages.map(\.until) == [nil])
    let over: EventRecord = outage("2", began: 203, lasted: 50, notedAgo: 150)
    #expect(try report([failing + [over]]).outages.map(\.seconds) == [50])
    #expect(try report([failing + beta.dropFirst()]).outages.map(\.seconds) == [103])
  }

  @Test func `a backup that was cut off has seen no outage if the term is the same`() throws {
    func again(_ term: String) -> [EventRecord] {
      beta.prefix(2) + [record("master", ["node": "alpha", "term": term], ago: .seconds(10))]
    }
    #expect(try report([again("1")]).outages == [] && report([again("2")]).outages.count == 1)
  }

  /// Alpha stalls 100 s ago, wakes up cut off, and hears of beta's takeover 50 s ago.
  private func wokenAlpha(_ meanwhile: [EventRecord] = []) -> [EventRecord] {
    [alpha[0], record("transition", ["from": "master", "to": "backup", "term": "1"], ago: .seconds(99))] + meanwhile
      + [outage("1", began: 100.2, lasted: 0.2, notedAgo: 49.99)]
  }

  private var sightOfBeta: EventRecord { record("master", ["node": "beta", "term": "2"], ago: .seconds(50)) }

  @Test func `a node that hears late of a takeover knows nothing of the time since`() throws {
    let alone = try report([wokenAlpha([sightOfBeta])])
    #expect(alone.outages.map(\.seconds) == [0.2] && alone.unknownSeconds == 49)
    let resumed = record("transition", ["from": "backup", "to": "master", "term": "2"], ago: .seconds(97))
    #expect(try report([wokenAlpha([resumed])]).outages.map(\.seconds) == [0.2])
  }

  @Test func `late news hides no outage that was measured, goes on, or came before or after`() throws {
    let measured = outage("2", began: 80, lasted: 5, notedAgo: 49.98)
    #expect(try report([wokenAlpha([sightOfBeta]) + [measured]]).outages.map(\.seconds) == [0.2, 5])
    #expect(try report([wokenAlpha()]).outages.map(\.seconds) == [0.2, 99])
    let lapses = [300, 30].flatMap { ago in
      [
        record("transition", ["from": "master", "to": "backup"], ago: .seconds(ago)),
        record("transition", ["from": "backup", "to": "master"], ago: .seconds(ago - 7)),
      ]
    }
    #expect(try report([wokenAlpha([sightOfBeta]) + lapses]).outages.map(\.seconds) == [7, 0.2, 7])
  }

  @Test func `a master that is first heard after a cut says nothing of the clocks`() throws {
    let lost = record("peer", ["node": "beta", "became": "dead"], ago: .seconds(98), group: nil)
    // The heartbeat's report is journalled before the peer's return.
    let back = record("peer", ["node": "beta", "became": "alive"], ago: .seconds(49.999), group: nil)
    let journal = wokenAlpha([lost, sightOfBeta, back])
    #expect(Array(beta.dropFirst()).aligned(to: journal) == Array(beta.dropFirst()))
    let both = try report([journal, beta])
    #expect(both.outages.map(\.seconds) == [0.2] && both.unknownSeconds == 0)
  }

  @Test func `a takeover that reached nobody ends no outage and begins none`() throws {
    let end = [
      record("ride-through", ["node": "alpha", "phase": "cut-off"], ago: .seconds(12)),
      record("transition", ["from": "master", "to": "backup"], ago: .seconds(11)),
      record("master", ["node": "alpha", "term": "3"], ago: .seconds(10)),
    ]
    #expect(try report([beta + end]).outages == [])
    #expect(try report([beta + end.dropFirst()]).outages.count == 2)
  }

  @Test func `a failback in a journal of 0.1.0 is automatic`() throws {
    let fields: [String: String] = ["from": "master", "to": "backup", "origin": "unknown", "planned": "true"]
    #expect(
      try report([[alpha[0], record("transition", fields, ago: .seconds(9))]]).outages.map(\.origin.rawValue) == [
        "software"
      ]
    )
  }

  @Test(arguments: [("a higher-ranked node returned", "software"), ("asked by the operator", "people")])
  func `an old journal blames the operator only for a manual handover`(cause: String, origin: String) throws {
    let fields = ["from": "master", "origin": "people", "planned": "true", "reason": "handed over to beta: \(cause)"]
    #expect(
      try report([[alpha[0], record("transition", fields, ago: .seconds(9))]]).outages.map(\.origin.rawValue) == [
        origin
      ]
    )
  }

  @Test func `a history begins when the group is added, after a restart or a removal`() throws {
    let taken = record("transition", ["from": "backup", "to": "master"], ago: .seconds(10))
    let removed = record("transition", ["from": "master", "to": "init"], ago: .seconds(500))
    for past in [[alpha[1]], [alpha[0], removed, record("group", [:], ago: .seconds(11))]] {
      let report = try report([past + [taken]])
      #expect(report.servedSeconds == 10)
      #expect(report.unservedSeconds == 0)
    }
  }

  @Test func `a history survives a rename, but not a replacement`() throws {
    var past = beta
    for index in [0, 2] { past[index].group = "shop" }
    let renamed = record("group", ["from": "shop"], ago: .seconds(20))
    let reload = record(
      "configuration",
      ["changes": "added group web; removed group shop"],
      ago: .seconds(20),
      group: nil
    )
    let startup = record("transition", ["from": "init", "to": "backup"], ago: .seconds(19))
    let unchanged = try report([beta])
    #expect(try report([past + [renamed, reload]]) == unchanged)
    #expect(try report([past + [reload]]) == unchanged)
    #expect(try report([past + [reload, startup]]).availability == nil)
  }

  @Test func `uncertain time stands beside the percentage, without the outages in it`() throws {
    var period = outage("1", began: 300, lasted: 30, notedAgo: 270)
    period.kind = "uncertain"
    let report = try report([[beta[0], period, outage("2", began: 272, lasted: 5, notedAgo: 267)]])
    #expect(report.uncertainSeconds == 28)
    #expect(report.unservedSeconds == 5)
    let headline = availabilityText(report, on: Canvas()).prefix { $0 != "\n" }
    #expect(headline.hasPrefix("web: at least 96.7 % available") && headline.contains("down for 28 s"))
  }

  @Test func `an old journal tells how long a weighted probe failed on the master`() throws {
    let fields = ["probe": Samples.status.groups[0].probes[0].name, "verdict": "failing"]
    let failure = record("probe", fields, ago: .seconds(40))
    #expect(try report([[alpha[0], failure]]).uncertainSeconds == 40)
    #expect(try report([[beta[0], failure]]).uncertainSeconds == 0)
  }

  @Test func `a withdrawn outage is not listed`() throws {
    let notices = [outage("1", began: 30, lasted: nil, notedAgo: 29), outage("2", began: 30, lasted: 0, notedAgo: 28)]
    #expect(try report([[beta[0]] + notices]).outages == [])
  }

  @Test func `the text says how much is left, and why`() throws {
    let text = availabilityText(try report([beta], target: 99.99), on: Canvas())
    #expect(text.contains("web: 99.98 % available over"), "\(text)")
    #expect(text.contains("target 99.99 %: error budget exceeded by 100 ms"), "\(text)")
    #expect(text.contains("1 outage of 200 ms") && text.contains("alpha fell silent"), "\(text)")
  }

  @Test(
    "a percentage never looks better than it is",
    arguments: [
      (100, "100 %"), (99.99874, "99.9987 %"), (99.5, "99.5 %"), (12.349, "12.34 %"), (0, "0.0 %"),
    ]
  )
  func percentages(percent: Double, text: String) { #expect(percentText(percent) == text) }

  @Test func `a completed outage has the length that its witness gave it`() throws {
    let parts = [
      outage("1", began: 101, lasted: 1.002, notedAgo: 99), outage("2", began: 108, lasted: 8, notedAgo: 98),
    ]
    #expect(try report([[beta[0]] + parts]).outages.map(\.seconds) == [8])
  }

  @Test func `the end of another node's outage does not end the master's`() throws {
    var other = outage("2", began: 204, lasted: 2, notedAgo: 199)
    other.fields["node"] = "gamma"
    let journal = [beta[0], outage("1", began: 203, lasted: nil, notedAgo: 200), other]
    #expect(try report([journal]).outages.map(\.until) == [nil])
  }
}
