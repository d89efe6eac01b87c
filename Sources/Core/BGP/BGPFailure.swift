// Why a session ended or did not come about, in words that say what to look at.

import Base

/// The last error of a session.
package struct BGPFailure: Error, Hashable, Codable, Sendable, CustomStringConvertible {
  /// The cause, for programs.
  package enum Kind: String, Hashable, Codable, CaseIterable, Sendable {
    /// Nothing listens on the router's port, or the router does not want this neighbor.
    case refused
    case unreachable
    /// Silence, and no password is set.
    case noAnswer
    /// Silence while a password is set, which is all that a wrong one causes.
    case password
    case wrongAS
    /// The OPENs disagree about something else than the AS.
    case incompatible
    case holdTimerExpired
    /// The router ended the session, with a Cease or without a word.
    case closed
    /// One side did not understand the other.
    case protocolError
    /// This host ended the session, or its socket failed.
    case local
  }

  package let kind: Kind
  /// One printable line.
  package let description: String

  package init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }
}

/// How a TCP connection ended, or why there is none.
package enum BGPDisconnection: Hashable, Sendable {
  /// ECONNREFUSED.
  case refused
  /// EHOSTUNREACH or ENETUNREACH.
  case unreachable
  /// ETIMEDOUT.
  case timedOut
  /// The end of the stream, ECONNRESET or EPIPE.
  case closed
  /// Anything else, with operation, object and cause: `bind 192.0.2.5: EADDRNOTAVAIL`.
  case failed(String)
}
