// Why a CLI got no answer that it can use. Each case sends the operator somewhere else, so each is told apart and says
// what to do next.

import Glibc
import System

/// A request that was not answered, or was refused.
package enum ControlError: Error, Hashable, Sendable {
  /// No process listens on the socket at this path.
  case notRunning(path: String)
  /// The socket may not be opened by this user; carries the group that may, where that can be told.
  case permissionDenied(path: String, group: String?)
  /// The path is too long for a Unix socket.
  case pathTooLong(path: String)
  /// A system call failed in an unforeseen way.
  case system(SystemError)
  /// The daemon did not answer within this time.
  case timeout(path: String, after: Duration)
  /// The daemon closed the connection before the response was complete.
  case truncated(path: String)
  /// The daemon's answer cannot be read.
  case unreadable(ProtocolError)
  /// The daemon's release is too old for this program.
  case tooOld(UnsupportedRelease)
  /// The daemon answered something else than was asked; carries what.
  case unexpected(String)
  /// The daemon refused, or failed.
  case refused(Failure)
}

extension ControlError {
  /// Whether the daemon is unresponsive, which is itself a result for a status query.
  package var isSilence: Bool {
    switch self {
    case .notRunning, .timeout, .truncated: true
    case .refused(let failure): failure.code == .busy
    case .permissionDenied, .pathTooLong, .system, .unreadable, .tooOld, .unexpected: false
    }
  }
}

extension ControlError: CustomStringConvertible {
  /// What is wrong: one line.
  package var description: String {
    switch self {
    case .notRunning(let path) where path.hasPrefix(ControlSocket.witnessDirectory):
      "the witness is not running: nothing is listening on \(path)"
    case .notRunning(let path): "batond is not running: nothing is listening on \(path)"
    case .permissionDenied(let path, _): "permission denied on \(path)"
    case .pathTooLong(let path):
      "the socket path \(path) is longer than the \(ControlSocket.maximumPathLength) bytes that Linux allows"
    case .system(let error): error.description
    case .timeout(let path, let span): "batond did not answer within \(span.components.seconds) s on \(path)"
    case .truncated(let path): "batond closed the connection on \(path) before the response was complete"
    case .unreadable(.unsupportedVersion(let version)):
      "batond speaks protocol version \(version), this CLI speaks version \(ControlProtocol.version)"
    case .unreadable(let error): "cannot parse batond's response: \(error)"
    case .tooOld(let release): release.problem
    case .unexpected(let what): "unexpected response from batond: \(what)"
    case .refused(let failure): failure.message
    }
  }

  /// What to do about it; nil where there is nothing to say.
  package var hint: String? {
    switch self {
    case .notRunning(let path) where path.hasPrefix(ControlSocket.witnessDirectory):
      "check `systemctl status baton-witness`, or start it with `systemctl start baton-witness`"
    case .notRunning:
      """
      check `systemctl status batond`, or start it with `systemctl start batond`; \
      if it uses another directory, pass --runtime-directory
      """
    case .permissionDenied(_, let group?): "become root; to only read, membership of the group \"\(group)\" is enough"
    case .permissionDenied(_, nil): "become root"
    case .pathTooLong: "choose a shorter --runtime-directory"
    case .timeout: "it may be stopped or overloaded: check `systemctl status batond`"
    case .truncated: "it may have been stopped or restarted: try again"
    case .unreadable(.unsupportedVersion): "use the CLI of the same release as the daemon"
    case .tooOld(let release): release.remedy
    case .refused(let failure): failure.hint
    case .system, .unreadable, .unexpected: nil
    }
  }
}
