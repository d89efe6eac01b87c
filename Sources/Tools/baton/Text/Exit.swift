import ArgumentParser
import Control

/// The exit statuses of `baton`.
enum Exit {
  /// The request was refused or failed.
  static let failed = ExitCode(1)
  static let notRunning = ExitCode(3)
  /// The user may not do this.
  static let notPermitted = ExitCode(4)
  static let invalidConfiguration = ExitCode(5)
  /// The daemon's answer was late, cut short or not understood.
  static let noAnswer = ExitCode(6)

  /// The list in `--help`; a usage error's status is the argument parser's (sysexits(3): EX_USAGE).
  static let explanation = """
      0  success
      1  refused or failed
      3  the daemon is not running
      4  permission denied
      5  the configuration is invalid
      6  the daemon's response timed out, or was truncated or invalid
     64  usage error
    """

  /// The status that tells a script what went wrong.
  static func code(for error: ControlError) -> ExitCode {
    switch error {
    case .notRunning: notRunning
    case .permissionDenied: notPermitted
    case .refused(let failure): failure.code == .notPermitted ? notPermitted : failed
    case .timeout, .truncated, .unreadable, .tooOld, .unexpected: noAnswer
    case .pathTooLong, .system: failed
    }
  }
}
