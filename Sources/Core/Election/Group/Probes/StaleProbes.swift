// An `exec` probe whose program is not run keeps its last verdict, so that a `chmod` on all hosts leaves the master
// serving. But nobody watches the service then, so the group goes to a node whose probe runs, if there is one.

import Base
import Health
import Heartbeats
import Settings

/// The `exec` probes of a group whose verdict on this node is out of date.
struct StaleProbes: Hashable, Codable, Sendable {
  /// The first and the latest attempt that was not made, by the name of the probe.
  private var gaps: [String: ClosedRange<Instant>] = [:]
  /// Since when a master has had a node to hand over to.
  private var successorSince: Instant?

  /// How long a master serves on an old verdict. That outlasts a package upgrade.
  private static let patience: Duration = .seconds(60)
  /// A repair of all hosts may reach the successor first, and is no reason to move.
  private static let repairTime: Duration = .seconds(5)

  var isEmpty: Bool { gaps.isEmpty }
  var names: [String] { gaps.keys.sorted() }

  /// Takes a result of this node's own service, after the probe has counted it.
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

  private static func counts(_ probe: ProbeSpecification) -> Bool {
    if case .exec = probe.kind { probe.consequence != .ignore } else { false }
  }

  /// Whether these probes run and pass on another node. Releases before 0.4.0 run every program.
  func pass(in record: GroupRecord, _ settings: GroupSettings) -> Bool {
    guard !record.failedHooks.hasStaleProbe, record.probeList ?? settings.probeList == settings.probeList else {
      return false
    }
    let verdicts: [ProbeVerdict] = GroupHealth.unpackVerdicts(record.verdicts, count: settings.probes.count)
    return zip(settings.probes, verdicts).allSatisfy { gaps[$0.name] == nil || $1 == .passed }
  }

  /// Notes whether a master has a successor. The wait is over when it is time to hand over. Only an attempt can end it,
  /// so no timer is needed, and the move rests on a fresh refusal.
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
