// A ledger of outages, and the events that its tests feed it.

import Base
import Election
import Health
import Outages

extension OutageLedgerTests {
  /// Alpha, with one probe that takes three failures.
  struct Stage {
    var ledger = OutageLedger(node: "alpha", at: Instant(nanoseconds: 0))
    var health = GroupHealth([
      ProbeSpecification(
        name: "app",
        kind: .exec(ExecProbe(arguments: ["/bin/true"], user: "root")),
        interval: .seconds(1),
        timeout: .seconds(1),
        rise: 1,
        fall: 3,
        consequence: .ineligible
      )
    ])
    /// Whether the group is an anycast group that another node serves.
    var isShared: Bool = false
    var isUnreached = false

    init() {
      attempt(.passed(.zero), at: 0)
      note(.peerAlive(node: "beta"), at: 0)
    }

    /// From when, and for how long, in milliseconds; -1 while it goes on.
    var found: [[Int64]] {
      ledger.found.map { [$0.from.nanoseconds / 1_000_000, $0.length.map { $0.nanoseconds / 1_000_000 } ?? -1] }
    }

    mutating func note(_ event: Event, at time: Int64) {
      let (health, isShared): (GroupHealth, Bool) = (health, isShared)
      let now = Instant(nanoseconds: time * 1_000_000)
      ledger.note(
        event,
        at: now,
        isServedElsewhere: { _ in isShared },
        isUnreached: { [isUnreached] _ in isUnreached },
        health: { _ in health }
      )
    }

    mutating func attempt(_ outcome: ProbeOutcome, isFull: Bool = false, isExcused: Bool = false, at time: Int64) {
      var result = ProbeResult(outcome: outcome)
      result.isFull = isFull
      let now = Instant(nanoseconds: time * 1_000_000)
      let former = isShared ? nil : health
      if ledger.note(result, of: ProbeName(group: "web", probe: "app"), at: now) {
        ledger.review("web", { _ in former }, at: now)
      }
      guard health.record(result, at: 0, now: .milliseconds(time), isExcused: isExcused) != nil else { return }
      note(.group("web", .probeChanged(probe: "app", of: nil, isPassing: outcome.isSuccess, detail: "")), at: time)
    }

    mutating func take(_ reason: Reason = .noMaster, at time: Int64) {
      note(.group("web", .transition(from: .backup, to: .master, term: 1, reason: reason)), at: time)
    }

    mutating func release(_ reason: Reason, at time: Int64) {
      note(.group("web", .transition(from: .master, to: .backup, term: 2, reason: reason)), at: time)
    }

    mutating func sign(since start: Int64?, at time: Int64) {
      var signs: [String: (since: Instant, cause: OutageCause)] = [:]
      if let start { signs["web"] = (Instant(nanoseconds: start * 1_000_000), OutageCause(.environment, "no reply")) }
      ledger.note(signs: signs, at: Instant(nanoseconds: time * 1_000_000)) { [health] _ in health }
    }

    mutating func link(silent span: ClosedRange<Int64>?, isCertain: Bool = true, at time: Int64) {
      var links: [LinkSilence] = []
      if let span {
        let period =
          Instant(nanoseconds: span.lowerBound * 1_000_000)...Instant(nanoseconds: span.upperBound * 1_000_000)
        links = [LinkSilence(interface: "eth0", period: period, isCertain: isCertain)]
      }
      ledger.note(
        links: links,
        at: Instant(nanoseconds: time * 1_000_000),
        byGroup: { $0.isEmpty ? [:] : ["web": $0[0]] },
        health: { [health] _ in health }
      )
    }

    mutating func share(_ probes: [String], at time: Int64) {
      let now = Instant(nanoseconds: time * 1_000_000)
      ledger.note(shared: probes, of: "web", at: now)
      ledger.review("web", { [health] _ in health }, at: now)
    }

    mutating func failThrice() {
      for time: Int64 in [1000, 2000, 3000] { attempt(.refused, at: time) }
    }

    mutating func seeBeta(at time: Int64) { note(.group("web", .masterSeen(node: "beta", term: 2)), at: time) }
  }
}
