// A probe that passes may still warn, as of a certificate. It does so with every result, and the log needs it once.

import Health
import Probes
import Synchronization

/// Remembers what each probe has warned of. Any thread may use it.
package final class ProbeWarnings: Sendable {
  private let logged = Mutex<[ProbeKey: String]>([:])

  package init() {}

  /// The log lines for the warnings that are new or have changed.
  package func news(in results: [ProbeRunner.Finished]) -> [String] {
    logged.withLock { logged in
      var lines: [String] = []
      // A failed attempt has seen no certificate, so it ends no warning.
      for (key, result) in results where result.outcome.isSuccess {
        if result.warning == nil, logged.isEmpty { continue }
        if let warning: String = result.warning, warning != logged[key] { lines.append("probe \(key): \(warning)") }
        logged[key] = result.warning
      }
      return lines
    }
  }
}
