// What a scenario may cost, and what its runs amount to. The drill is to fail for the agents' faults alone: where the
// machine may be the cause, it says so and judges nothing. Two hosts that answer at once are proved by their answers,
// however busy the machine is, and are judged always.

import Base

package struct Budget: Hashable, Sendable {
  /// The client's outage in the median of several runs.
  package var median: Duration?
  /// The client's outage in the worst run.
  package var worst: Duration?
  /// How long two hosts may answer in the worst run, the time of a partition excepted.
  package var twoHosts: Duration = .zero
  /// How many takeovers there may be in the worst run; nil for any number.
  package var takeovers: Int?
  /// How long the machine must have stood still at once to cost a master its address. No agent is excused for less.
  package var standstill: Duration = .milliseconds(50)
  /// Whether clients may be left waiting on dead connections.
  package var allowsHanging: Bool = false

  /// A median of fewer runs than this says little. Where there is a worst case, it alone counts then; else they may pass
  /// but not miss.
  static let runsForMedian = 5

  /// The outage with which a single run is compared.
  var outage: Duration? { worst ?? median }

  /// Judges the runs of a scenario.
  package func verdict(on runs: [Measurement]) -> Verdict {
    guard !runs.isEmpty else { return .notJudged(["it did not run"]) }
    var missed = runs.flatMap(\.problems) + runs.compactMap { hungConnections(in: $0) ?? needlessResets(in: $0) }
    var open: [String] = []

    func hold(_ what: String, _ outage: Reading, to allowed: Duration) {
      let figure = "\(what) \(outage.measured.readable(besides: allowed)), allowed \(allowed.readable)"
      switch outage.judgement(allowed: allowed) {
      case .passed: break
      case .missed where allowed == median && runs.count < Self.runsForMedian:
        open.append(figure + " in the median of \(Self.runsForMedian) runs; so far \(runs.count)")
      case .missed: missed.append(figure)
      case .noisy:
        open.append(figure + "; for \((outage.measured - outage.certain).readable) of it the machine was late itself")
      }
    }
    if let median, runs.count >= Self.runsForMedian || worst == nil {
      let middle = Reading(
        measured: runs.map(\.outage).median,
        certain: runs.map(\.certainOutage).median
      )
      hold("outage", middle, to: median)
    }
    if let worst {
      let longest = Reading(
        measured: runs.map(\.outage).max() ?? .zero,
        certain: runs.map(\.certainOutage).max() ?? .zero
      )
      hold("longest outage", longest, to: worst)
    }
    if let takeovers {
      for run in runs where run.changes > takeovers {
        let figure = "\(run.changes) changes of master, allowed \(takeovers)"
        if run.standstill < standstill {
          missed.append(figure)
        } else {
          open.append(figure + "; the machine stood still for \(run.standstill.readable)")
        }
      }
    }
    if let split = splitBrain(in: runs) { missed.append(split) }
    if !missed.isEmpty { return .missed(missed) }
    return open.isEmpty ? .pass : .notJudged(open)
  }

  func splitBrain(in runs: [Measurement]) -> String? {
    let together: Duration = runs.map(\.twoHostsInError).max() ?? .zero
    guard together > twoHosts else { return nil }
    return "two hosts answered for \(together.readable(besides: twoHosts)), allowed \(twoHosts.readable)"
  }

  func hungConnections(in run: Measurement) -> String? {
    let tally: ConnectionTally = run.connections
    return tally.hung > 0 && !allowsHanging ? "\(tally.hung) of \(tally.count) connections hung" : nil
  }

  func needlessResets(in run: Measurement) -> String? {
    let tally: ConnectionTally = run.connections
    guard takeovers == 0, run.changes == 0, !tally.resets.isEmpty else { return nil }
    return "\(tally.resets.count) of \(tally.count) connections were reset, though the address stayed"
  }

  /// The budget in a few words.
  package var summary: String {
    var parts: [String] = []
    let outages = [median, worst].compactMap { $0?.readable }
    if !outages.isEmpty { parts.append("≤ " + outages.joined(separator: " / ")) }
    if let takeovers { parts.append(takeovers == 0 ? "no takeover" : "≤ \(takeovers) takeovers") }
    return parts.joined(separator: ", ")
  }
}

package enum Verdict: Hashable, Sendable {
  /// Within its budget.
  case pass
  /// Over its budget, for these reasons.
  case missed([String])
  /// Nothing that could be held against the agent or for it, for these reasons.
  case notJudged([String])

  /// The word for it in a table.
  var word: String {
    switch self {
    case .pass: "pass"
    case .missed: "MISSED"
    case .notJudged: "not judged"
    }
  }

  /// Why it did not pass.
  package var reasons: [String] {
    switch self {
    case .pass: []
    case .missed(let reasons), .notJudged(let reasons): reasons
    }
  }
}

extension [Duration] {
  /// The median: the middle one in order, the mean of the two in the middle for an even number; zero of none.
  package var median: Duration {
    guard !isEmpty else { return .zero }
    let sorted = sorted()
    let middle = count / 2
    return count.isMultiple(of: 2) ? (sorted[middle - 1] + sorted[middle]) / 2 : sorted[middle]
  }
}
