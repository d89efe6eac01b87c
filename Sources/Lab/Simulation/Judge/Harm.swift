// Several faults at once get few promises: Docs/Design/Election.md, "Several faults at once". Whatever else the judge
// finds in such a history is a lesser harm, which is counted and needs no exception.

import Base
import Settings

/// Several faults may do these harms without breaking a promise. The raw value is the row in the manual's table.
package enum Harm: String, Hashable, Sendable, CaseIterable {
  case extraMove = "An extra move"
  case resetConnection = "A reset connection"
  case hungConnection = "A hung connection"
  case lateTakeover = "A late takeover"
  case lateFailback = "A late failback"
  case wrongReport = "A wrong report"

  /// Nil if the symptom breaks a promise.
  init?(_ symptom: Finding.Symptom) {
    switch symptom {
    case .needlessMove, .placeLost, .handoverUndone, .extraMoves: self = .extraMove
    case .needlessReset, .connectionLost, .drainLost: self = .resetConnection
    case .hungClient: self = .hungConnection
    case .unserved, .deadService: self = .lateTakeover
    case .notBest, .lateFailback: self = .lateFailback
    case .wrongCause, .falseOutage, .falseSplitBrain: self = .wrongReport
    case .restless, .notOne, .twoDespiteQuorum, .twoWithoutPartition: return nil
    }
  }
}

extension Plan {
  /// The time after the last fault within which one host serves, and moves and hooks rest.
  var recoveryTime: Duration { .seconds(60) + interval * 20 }
}
