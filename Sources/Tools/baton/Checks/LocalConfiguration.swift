// Which file is this host's configuration: a witness has it in another place than a node that serves.

import ConfigFile
import Control
import Glibc
import System

/// Finds the file that commands default to.
enum LocalConfiguration {
  /// That of a serving node, or else the first one of a witness.
  static var usualPath: String {
    guard access(UsualPaths.configuration, F_OK) != 0 else { return UsualPaths.configuration }
    return WitnessDirectory().configurations.first ?? UsualPaths.configuration
  }

  /// The file of a running daemon; the usual one if none runs.
  static func path(of status: StatusReport?) -> String {
    guard let status else { return usualPath }
    // A relative path begins in the daemon's working directory.
    if let path = status.configurationFile, path.hasPrefix("/") { return path }
    return (status.isOfWitness ? WitnessDirectory().configuration(of: status.cluster) : nil) ?? usualPath
  }
}
