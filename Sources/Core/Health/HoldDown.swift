// Flap damping for probes (RFC 2439). Moving VIPs affects every client, so a service that failed twice in a short time
// must stay healthy for longer before its probe passes again.
//
// The first failure after a stable period has no penalty. Each further failure doubles the time for which attempts must
// succeed without a break. The penalty is reset once the probe has passed for the maximum hold-down time.

import Base

/// The flap damping state of one probe. Times are monotonic, with any origin.
package struct HoldDown: Hashable, Codable, Sendable {
  package struct Limits: Hashable, Codable, Sendable {
    /// How long a service must stay healthy after its second failure before the probe passes again.
    package var first: Duration
    /// The maximum hold-down time. A probe that passes for this long also has its failure count reset.
    package var longest: Duration

    package init(first: Duration, longest: Duration) {
      self.first = first
      self.longest = max(first, longest)
    }
  }

  /// How many times the verdict has changed to failing without a stable period in between.
  package private(set) var failures = 0
  private var passingSince: Duration?
  /// When the current run of successful attempts began.
  private var succeedingSince: Duration?

  /// Returns how long attempts must succeed without a break before the probe may pass again.
  package func span(_ limits: Limits?) -> Duration {
    guard let limits, failures > 1 else { return .zero }
    return limits.first.doubled(failures - 2, atMost: limits.longest)
  }

  /// Returns how much longer attempts must keep succeeding, or zero if no hold-down applies.
  package func remaining(_ limits: Limits?, at now: Duration) -> Duration {
    max(span(limits) - (succeedingSince.map { now - $0 } ?? .zero), .zero)
  }

  /// Updates the current run of successes. Called for each result before the verdict is decided.
  mutating func note(isSuccess: Bool, at now: Duration) {
    succeedingSince = isSuccess ? succeedingSince ?? now : nil
  }

  /// Records a change of the verdict, and counts a change to failing as a flap.
  mutating func changed(to isPassing: Bool, _ limits: Limits?, at now: Duration) {
    if isPassing {
      passingSince = now
    } else {
      let hasRecovered = passingSince.map { now - $0 >= limits?.longest ?? .zero } ?? true
      failures = hasRecovered ? 1 : failures + 1
      passingSince = nil
    }
  }
}
