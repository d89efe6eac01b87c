// What an upgrade showed, one way at a time: for people a row of a table, and a reason for each row that did not pass.

import Base
import Settings

/// A cluster's way from one release to another.
package struct UpgradeResult: Sendable {
  /// The way.
  package let manner: Upgrade.Manner
  /// How many hosts there were.
  package let size: Int
  /// The version before.
  package let from: String
  /// The version after.
  package let to: String
  /// What clients noticed of each step.
  package let steps: [Measurement]
  /// The versions that the hosts knew of on the way.
  package let versions: Set<String>
  /// The outage when the older release was restarted into itself just before; nil where a process is killed.
  let baseline: Duration?

  /// How much longer than the baseline an outage may be. The client asks once a millisecond, and either figure can be off by that.
  private static let tolerance = Duration.milliseconds(2)
  /// An outage that is longer was no handover's, however slow the baseline is.
  private static let longestHandover: Duration = ClusterSettings.defaultInterval / 2

  package var verdict: Verdict { budget.verdict(on: steps) }

  var outage: Duration { steps.map(\.outage).max() ?? .zero }

  /// What clients may notice.
  private var budget: Budget {
    guard let baseline else { return Scenario.killAgent.budget(interval: ClusterSettings.defaultInterval) }
    return Budget(worst: min(baseline + Self.tolerance, Self.longestHandover))
  }

  private var excess: Duration { outage - (baseline ?? .zero) }

  /// Whether no other run can make up for it: two hosts answered, a step failed, or the outage was no handover's.
  var hasFailed: Bool {
    if case .missed = Budget(worst: Self.longestHandover).verdict(on: steps) { true } else { false }
  }

  /// Whether it missed its budget by some milliseconds of outage alone.
  var isOnlySlow: Bool {
    if case .missed = verdict { !hasFailed } else { false }
  }

  /// The run that decides the verdict: a failed run, or else the median by what the outage adds to its baseline.
  static func deciding(among runs: [UpgradeResult]) -> UpgradeResult? {
    runs.first(where: \.hasFailed) ?? runs.sorted { $0.excess < $1.excess }.dropFirst(runs.count / 2).first
  }

  /// What passages amount to together, as an exit status: 0 when all passed, 1 when one missed, else 2.
  package static func status(of passages: [UpgradeResult], failures: Int) -> Int32 {
    let verdicts = passages.map(\.verdict)
    if verdicts.contains(where: { if case .missed = $0 { true } else { false } }) { return 1 }
    return failures == 0 && verdicts.allSatisfy { $0 == .pass } ? 0 : 2
  }

  /// Passages as a table, and what is to be said about them.
  package static func text(_ passages: [UpgradeResult]) -> String {
    var table = TextTable(
      header: [
        "upgrade", "hosts", "manner", "client outage", "baseline", "budget", "two hosts", "status names", "verdict",
      ],
      rightAligned: [1, 3, 4, 6]
    )
    var remarks: [String] = []
    for passage in passages {
      let name = "\(passage.from) → \(passage.to)"
      let verdict = passage.verdict
      table.add([
        name, "\(passage.size)", passage.manner.rawValue, passage.outage.readable, passage.baseline?.readable ?? "",
        passage.budget.summary, (passage.steps.map(\.twoHosts).max() ?? .zero).readable,
        passage.versions.sorted().joined(separator: ", "), verdict.word,
      ])
      remarks += verdict.reasons.map {
        "\(verdict.word) \(name), \(passage.size) hosts, \(passage.manner.rawValue): \($0)"
      }
    }
    return (table.lines + (remarks.isEmpty ? [] : [""] + remarks)).joined(separator: "\n")
  }
}
