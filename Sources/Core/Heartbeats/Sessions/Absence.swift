// While a host is stalled or cut off, probes of its service time out, both its own and its peers'. If those timeouts
// counted, the host would be unhealthy just as it returns, and every hiccup would become a final failover.

import Base
import Health

/// A period in which a node did not run, or was not heard.
package struct Absence: Hashable, Codable, Sendable {
  package let length: Duration
  package let until: Instant

  package init(length: Duration, until: Instant) { (self.length, self.until) = (length, until) }

  /// Absences shorter than this are not recorded, because they would displace a longer one that matters.
  package static let shortest: Duration = .milliseconds(150)

  /// Whether this absence of a node overlapped an attempt to probe its service, and may have made it fail.
  package func explains(_ result: ProbeResult, of probe: ProbeSpecification, at now: Instant) -> Bool {
    // A decisive attempt has taken two timeouts: one on its persistent connection, and another on a new connection.
    let attempt: Duration = probe.timeout * (result.isDecisive ? 2 : 1)
    return switch result.outcome {
    case .timeout, .unreachable: length * 2 >= probe.timeout && now - until <= attempt
    default: false
    }
  }
}
