// What became of the connections that were open when something happened.

import Base

/// The fates of some TCP connections, as their clients saw them.
package struct ConnectionTally: Hashable, Sendable {
  /// How many lived on and got their answer.
  package var finished: Int = 0
  /// For each one that was reset, or closed by a dying server: how soon its client learnt of it.
  package var resets: [Duration] = []
  /// How many were dead while their clients still waited.
  package var hung: Int = 0

  /// How old a connection must be for Baton to promise its reset after a failure that the master cannot announce.
  package static let replicatedAge: Duration = .milliseconds(1_500)

  package var count: Int { finished + resets.count + hung }

  /// When the last client learnt of its reset; nil without one.
  package var slowestReset: Duration? { resets.max() }

  /// The resets in a few words.
  var resetSummary: String { "\(resets.count)" + (slowestReset.map { " within \($0.readable)" } ?? "") }

  /// The figures in a few words.
  package var summary: String { "\(finished) finished, \(hung) hung, reset \(resetSummary)" }
}
