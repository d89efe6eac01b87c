// Probes that run outside their schedule, because a decision needs results that are newer than some moment.

import Base
import Health

/// The probes that were run out of schedule and whose results this node still waits for.
struct FreshResults: Hashable, Codable, Sendable {
  private var missing: Set<String>
  /// A probe attempt that began before this time is too old to count.
  private let since: Instant

  /// Asks for the probes to be run immediately, and begins to wait for their results.
  init(of probes: [GroupHealth.Probe], in group: WireID, since: Instant, _ pass: inout Pass) {
    let names: [String] = probes.map(\.specification.name)
    (missing, self.since) = (Set(names), since)
    if !names.isEmpty { pass.emit(.probeAfresh(group: group, names)) }
  }

  var isComplete: Bool { missing.isEmpty }

  mutating func note(_ outcome: ProbeOutcome, of probe: ProbeSpecification, at now: Instant) {
    if outcome.isEvidence, now - since >= Self.duration(of: outcome, probe) { missing.remove(probe.name) }
  }

  /// Returns how long the attempt took. An error counts as zero, since it shows the service's state when it arrives.
  private static func duration(of outcome: ProbeOutcome, _ probe: ProbeSpecification) -> Duration {
    switch (outcome, probe.kind) {
    case (.passed(let span), _): span
    case (.timeout, _), (.unmet, .watch(.gateway)): probe.timeout
    default: .zero
    }
  }
}
