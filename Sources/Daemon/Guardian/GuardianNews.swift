// What the agent reports of its guardian.

import Base
import Glibc
import Supervision

package enum GuardianNews: Sendable, CustomStringConvertible {
  /// It died, and another one took its place.
  case replaced(old: pid_t, end: End, new: pid_t, took: Duration)
  /// It died, and no other could be started; that is tried again.
  case missing(old: pid_t, end: End, cause: String)

  package var description: String {
    switch self {
    case .replaced(let old, let end, let new, let took):
      "the guardian (pid \(old)) \(end); replaced by pid \(new) in \(took.readable)"
    case .missing(let old, let end, let cause): "the guardian (pid \(old)) \(end), and was not replaced: \(cause)"
    }
  }
}
