// The keys that an older daemon refuses. `baton check` cannot tell: the package may be newer than the daemon.

import Base
import ConfigFile

/// Finds the keys of a file that are too new for a node.
enum NewKeys {
  /// Older keys are left to the host's own `baton check`.
  private static let earliest = Version(0, 3, 0)

  /// A sentence for each key of the file that a daemon does not know.
  static func refusals(of tree: ConfigurationTree, by daemon: DaemonState) -> [String] {
    let running: [Int] = daemon.version.split(separator: ".").compactMap { Int($0) }
    return KeyRelease.all.filter { (key: KeyRelease) -> Bool in
      let needed: [Int] = [Int(key.release.major), Int(key.release.minor), Int(key.release.patch)]
      return key.release >= earliest && running.lexicographicallyPrecedes(needed) && key.isUsed(in: tree)
    }.map { key in
      "batond \(printable(daemon.version)) is too old for `\(key.name)`; upgrade this host to \(key.release) first, or remove the key"
    }
  }

  /// Adds the cause if a host's `baton check` does not know a key that this release accepts.
  static func explaining(_ lines: [String]) -> [String] {
    guard lines.contains(where: { DiagnosticLine(decoding: $0).isAboutUnknownKey }) else { return lines }
    return lines + [
      "its Baton is too old for that key; upgrade this host to \(Version.current) first, or remove the key"
    ]
  }
}
