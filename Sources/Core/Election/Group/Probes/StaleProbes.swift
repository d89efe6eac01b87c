// A probe that cannot be run keeps its last verdict, so that a `chmod` or a shortage on all hosts leaves the master
// serving. But nobody watches the service then, so the group goes to a node whose probe runs, if there is one.

import Base
import Health
import Heartbeats
import Settings

/// The probes of a group whose verdict on this node is out of date.
struct StaleProbes: Hashable, Codable, Sendable {
  /// The times of the first and the latest skipped attempt, by the name of the probe.
  private var gaps: [String: ClosedRange<Instant>] = [:]
  /// Since when this master has had a successor on which the stale probes run and pass.
  private var successorSince: Instant?

  /// How long a master keeps serving on an outdated verdict. This is longer than a package upgrade takes.
  private static let patience: Duration = .seconds(60)
  /// How long the successor's probes must have passed before the group moves. An operator who repairs all hosts may
  /// reach the successor first, which is no reason to move.
  private static let repairTime: Duration = .seconds(5)

  var isEmpty: Bool { gaps.isEmpty }
  var names: [String] { gaps.keys.sorted() }

  /// Records whether a probe of this node's service was run or skipped. Call it after the verdict has been updated.
  mutating func note(_ outcome: ProbeOutcome, of probe: GroupHealth.Probe, at now: Instant) {
    let name: String = probe.specification.name
    if outcome.isEvidence {
      // After a failure that has not reached `fall`, the verdict is still the old one.
      if !isEmpty, outcome.isSuccess || probe.judgement.state == .failing { gaps[name] = nil }
    } else if Self.counts(probe.specification) {
      gaps[name] = min(gaps[name]?.lowerBound ?? now, now)...now
    }
    if isEmpty { successorSince = nil }
  }

  mutating func reconfigure(_ settings: GroupSettings) {
    gaps = gaps.filter { name, _ in settings.probes.contains { $0.name == name && Self.counts($0) } }
  }

  private static func counts(_ probe: ProbeSpecification) -> Bool { probe.consequence != .ignore }

  /// After `patience`, the excuse has no deadline: it lasts until there is a better node.
  func excuse(of name: String, at now: Instant) -> Excuse? {
    gaps[name].map { Excuse(.notRun, until: now < $0.lowerBound + Self.patience ? $0.lowerBound + Self.patience : nil) }
  }

  /// Whether the probes that are stale on this node run and pass on the node that sent `record`.
  func pass(in record: GroupRecord, _ settings: GroupSettings) -> Bool {
    guard !record.failedHooks.hasStaleProbe, record.probeList ?? settings.probeList == settings.probeList else {
      return false
    }
    let verdicts: [ProbeVerdict] = GroupHealth.unpackVerdicts(record.verdicts, count: settings.probes.count)
    return zip(settings.probes, verdicts).allSatisfy { gaps[$0.name] == nil || $1 == .passed }
  }

  /// Returns `.over` when a master with a stale probe should hand over. Only a skipped attempt can end the wait, so no
  /// timer is needed, and the group moves only if the program has just been refused again.
  mutating func review(hasSuccessor: Bool, masterSince: Instant, at now: Instant) -> Wait {
    guard !isEmpty else { return .pending }
    successorSince = hasSuccessor ? max(successorSince ?? now, masterSince) : nil
    guard let successorSince else { return .pending }
    let isDue: Bool = gaps.values.contains { gap in
      gap.upperBound >= max(max(gap.lowerBound, masterSince) + Self.patience, successorSince + Self.repairTime)
    }
    return isDue ? .over : .pending
  }
}
