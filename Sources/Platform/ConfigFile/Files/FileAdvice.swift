// Advice about owners and modes. Operators paste it into a root shell, so it changes only what is Baton's own. A home
// directory, /tmp or a team's folder stays as it is, and the file moves instead.

import Base
import Glibc
import System

/// Says how to make a file safe without taking anything from other users and programs.
package enum FileAdvice {
  /// The purpose of a path, which decides where the advice moves it.
  package enum Use: Sendable {
    /// A configuration or a secret.
    case file
    case program
    /// The runtime or state directory.
    case directory

    /// The usual place for it.
    fileprivate var home: String {
      switch self {
      case .file: "/etc/baton"
      case .program: "/usr/local/sbin"
      case .directory: "/var/lib/baton"
      }
    }
  }

  /// The directories of the package, also with a suffix such as `-witness`.
  private static let ownDirectories: [String] = [
    "/etc/baton", "/run/baton", "/var/lib/baton", "/var/lib/private/baton",
  ]

  /// The way out of a weakness.
  ///
  /// - Parameters:
  ///   - others: The weaknesses that were found with it. A change beneath a foreign directory would mend nothing.
  ///   - owner: The user who should own Baton's files.
  package static func remedy(
    for weakness: PathWalk.Weakness,
    among others: [PathWalk.Weakness],
    of use: Use,
    owner: uid_t = 0
  ) -> String {
    let path: String = weakness.place.path
    let above: [PathWalk.Weakness] = others.filter { contains($0.place.path, path) } + [weakness]
    guard let foreign: PathWalk.Weakness = above.first(where: { !mayChange($0, of: use) }) else {
      // Without -h, chown would change the target of a symlink.
      let command: String = if case .owner = weakness.cause { "chown -h \(owner)" } else { "chmod go-w" }
      return "run `\(command) \(shellWord(path: path))`"
    }
    // The usual place is no way out if it lies beneath the weak directory.
    if contains(foreign.place.path, use.home) {
      return "restore the owner and mode that \(foreign.place.path) had when the system was installed, or use a path "
        + "that only root can modify"
    }
    return switch use {
    case .file: "copy the file to \(use.home) as root, and use the copy"
    case .program: "check that nobody has changed the script, copy it to \(use.home) as root, and use the copy"
    case .directory: "name a directory of Baton's own, on a path that only root can modify"
    }
  }

  /// The way out for a secret that other users can read. Its service may need that access, and a mistyped path may
  /// name a file of the system.
  ///
  /// - Parameter commands: The commands that protect it, without the path.
  package static func protecting(_ path: String, by commands: [String] = ["chmod 600"]) -> String {
    let line: String = commands.map { "\($0) \(shellWord(path: path))" }.joined(separator: " && ")
    let target: String = (try? PathWalk(to: path))?.places.last?.path ?? path
    return isOwn(target)
      ? "run `\(line)`" : "if only Baton uses this file, run `\(line)`; otherwise give Baton a private copy"
  }

  private static func mayChange(_ weakness: PathWalk.Weakness, of use: Use) -> Bool {
    if isOwn(weakness.place.path) { return true }
    guard !weakness.place.isDirectory else { return false }
    // A file keeps its owner and its readers when others lose write access.
    guard case .owner = weakness.cause else { return true }
    return contains(use.home, weakness.place.path)
  }

  private static func isOwn(_ path: String) -> Bool {
    ownDirectories.contains { contains($0, path) || path.hasPrefix($0 + "-") }
  }

  /// Whether a path is this directory or lies beneath it.
  private static func contains(_ directory: String, _ path: String) -> Bool {
    directory == "/" || (path + "/").hasPrefix(directory + "/")
  }
}
