// The ways in which Baton can be worse than keepalived.

import Base

/// One respect in which Baton was worse in a row.
struct Miss: Sendable {
  /// What clients suffered.
  enum Harm: Hashable, Sendable {
    case twoMasters
    case lockedOut(RunOutcome.Client.Kind)
    case brokenConnection(RunOutcome.Client.Kind)
    case wait(RunOutcome.Client.Kind)
    case slowReconnect
  }

  let harm: Harm
  /// What a ceiling limits: how long two masters answered, the client waited, or the reconnect took. It is Baton's own
  /// figure, because keepalived's varies by a second with the phase of its timers.
  let extent: Reading
  let text: String
  /// How the drill's machine may have caused it; nil if it cannot have.
  var doubt: String?
}
