// "Too many connections" states no role. While no other server can be the primary, that answer counts as a pass if it
// comes from the process that last passed. Docs/Design/Primaries.md#a-full-database

import Health

/// Decides how the answers of a full database to one `role: primary` probe count, until it really passes again.
struct FullDatabase: Hashable, Codable, Sendable {
  /// The server's last "too many connections".
  private var answer: ProbeResult?
  /// Whether `answer` is the probe's latest result, and came from the process that last passed.
  private var isExcusable = false
  /// Whether the latest result has counted as a pass.
  private(set) var isExcused = false
  /// The failures since the last real pass that the verdict does not reflect, up to `fall`.
  private var hidden = 0

  /// Records a failure, and returns the one that counts in its place.
  ///
  /// - Parameters:
  ///   - listener: The process that last passed the probe.
  ///   - isUndisputed: Whether this node is the last master, and all others report a replica.
  mutating func note(_ result: ProbeResult, listener: UInt64?, isUndisputed: Bool, _ verdict: RiseFall) -> ProbeResult {
    guard result.outcome.isEvidence else { return result }
    if result.outcome.isTooManyConnections { answer = result }
    isExcusable = result.outcome.isTooManyConnections && listener != nil && result.listener == listener
    isExcused = false
    guard isExcusable, isUndisputed else { return result }
    hidden += 1
    return excuse(verdict)
  }

  /// Returns the results that bring the verdict up to date without waiting for the next attempt: a pass when the excuse
  /// begins, and the failures that it has hidden when it ends.
  mutating func review(listener: UInt64?, isUndisputed: Bool, _ verdict: RiseFall) -> [ProbeResult] {
    guard let answer else { return [] }
    if isUndisputed, answer.listener == listener { return isExcusable && !isExcused ? [excuse(verdict)] : [] }
    isExcused = false
    let failures: Int = exchange(&hidden, with: 0)
    return verdict.state == .passing || verdict.streak > 0 ? Array(repeating: answer, count: failures) : []
  }

  private mutating func excuse(_ verdict: RiseFall) -> ProbeResult {
    isExcused = true
    hidden = verdict.state == .passing ? min(hidden + verdict.streak, verdict.fall) : verdict.fall
    return ProbeResult(outcome: .passed(.zero), warning: verdict.warning)
  }
}
