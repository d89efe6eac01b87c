// Waits that fail a test at the caller's line, for any kind of cluster.

import Drill
import Testbed
import Testing

extension Cluster {
  /// The ends of all logs, for the message of a failed test.
  var report: String { logTails(lines: 30).joined(separator: "\n") }

  /// Waits for a state, and fails the test if it is not reached.
  func wait(
    for what: String,
    atMost timeout: Duration = Plan.polling.timeout,
    sourceLocation: SourceLocation = #_sourceLocation,
    until condition: () -> Bool
  ) throws {
    let isReached: Bool = MonotonicClock.wait(atMost: timeout, every: Plan.polling.pause, until: condition)
    try #require(isReached, "waited in vain for \(what)\n\(report)", sourceLocation: sourceLocation)
  }

  /// Checks repeatedly that a state lasts. This shows that something does not happen.
  func expectToLast(
    _ what: String,
    for span: Duration = .milliseconds(1500),
    sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () -> Bool
  ) throws {
    let hasEnded: Bool = MonotonicClock.wait(atMost: span, every: Plan.polling.pause) { !condition() }
    try #require(!hasEnded, "\(what), but not for long\n\(report)", sourceLocation: sourceLocation)
  }
}
