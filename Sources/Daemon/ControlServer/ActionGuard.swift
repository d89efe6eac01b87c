// Decides on requests that bring the action token in place of root's credentials.

import ConfigFile
import Control
import Journal
import Synchronization
import System

/// Verifies the action token, and notes each use in the journal. Any thread may use it.
package final class ActionGuard: Sendable {
  private let token = Mutex<ActionToken?>(nil)
  private let note: @Sendable (ActionEvent) -> Void

  package init(note: @escaping @Sendable (ActionEvent) -> Void) { self.note = note }

  /// Whether the configuration in force enables actions.
  package var isEnabled: Bool { token.withLock { $0 != nil } }

  /// Takes the token of a configuration; nil turns actions off.
  package func configure(_ new: ActionToken?) { token.withLock { $0 = new } }

  /// Why a command may not be carried out with this token; nil when it may.
  package func refusal(of command: Command, token given: String, from peer: ControlPeer) -> Failure? {
    guard let expected: ActionToken = token.withLock({ $0 }) else { return .actionsAreOff }
    guard command.isAction else {
      return Failure(.notPermitted, "the action token is for `handover`, `maintenance` and `drain` only")
    }
    let isAdmitted: Bool = expected.matches(given)
    let program: String? = RunningProcess.with(id: peer.process)?.name
    note(ActionEvent(command, user: peer.user, program: program, isAdmitted: isAdmitted))
    guard !isAdmitted else { return nil }
    return Failure(.notPermitted, "the action token is wrong", hint: "use the one in this node's action-token-file")
  }
}
