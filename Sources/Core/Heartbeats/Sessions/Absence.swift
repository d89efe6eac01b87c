// A host that stands still or is cut off lets the probes of its service time out, its own and its peers'. Counted,
// those timeouts would make the host unhealthy just as it returns, and every hiccup a final failover.

import Base
import Health

/// A time in which a node did not run, or was not heard.
package struct Absence: Hashable, Codable, Sendable {
  package let length: Duration
  package let until: Instant

  package init(length: Duration, until: Instant) { (self.length, self.until) = (length, until) }

  /// Shorter ones are not remembered: they would displace one that matters.
  package static let shortest: Duration = .milliseconds(150)

  /// Whether the absence may be why a probe of the node's service has ended like this.
  package func explains(_ outcome: ProbeOutcome, of probe: ProbeSpecification, at now: Instant) -> Bool {
    switch outcome {
    // An attempt may wait on its standing connection, and then again on a fresh one.
    case .timeout, .unreachable: length * 2 >= probe.timeout && now - until <= probe.timeout * 2
    default: false
    }
  }
}
