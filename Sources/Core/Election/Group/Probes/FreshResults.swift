// Probes that run outside their schedule, because a decision needs results that are newer than some moment.

import Base
import Health

/// The results that a node waits for.
struct FreshResults: Hashable, Codable, Sendable {
  private var missing: Set<String>
  /// An attempt that began before this does not count.
  private let since: Instant

  /// Has the probes run now.
  init(of probes: [GroupHealth.Probe], in group: WireID, since: Instant, _ pass: inout Pass) {
    let names: [String] = probes.map(\.specification.name)
    (missing, self.since) = (Set(names), since)
    if !names.isEmpty { pass.emit(.probeAfresh(group: group, names)) }
  }

  var isComplete: Bool { missing.isEmpty }

  mutating func note(_ outcome: ProbeOutcome, of probe: ProbeSpecification, at now: Instant) {
    if outcome.isEvidence, now - since >= Self.duration(of: outcome, probe) { missing.remove(probe.name) }
  }

  /// How long ago the attempt began. An error is news of the moment at which it arrives.
  private static func duration(of outcome: ProbeOutcome, _ probe: ProbeSpecification) -> Duration {
    switch (outcome, probe.kind) {
    case (.passed(let span), _): span
    case (.timeout, _), (.unmet, .watch(.gateway)): probe.timeout
    default: .zero
    }
  }
}
