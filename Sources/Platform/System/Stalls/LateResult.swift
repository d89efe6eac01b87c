// Passes a result from a thread that may hang to one that must be able to give up on it.

import Glibc
import Synchronization

/// A value that another thread provides. It needs no descriptor, so it works across a `FileTable`.
package final class LateResult<Value: Sendable>: Sendable {
  private let result = Mutex<Value?>(nil)

  package init() {}

  package func provide(_ value: Value) { result.withLock { $0 = value } }

  /// Polls for the value, and returns nil once `isPatient` is false.
  package func wait(while isPatient: () throws -> Bool) rethrows -> Value? {
    while true {
      if let value: Value = result.withLock({ $0 }) { return value }
      guard try isPatient() else { return nil }
      usleep(500)
    }
  }
}
