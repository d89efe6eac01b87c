// The daemon's options and startup errors.

import ConfigFile

/// The daemon's command-line options.
package struct AgentOptions: Sendable {
  /// The path of the configuration file.
  package var configuration: String
  /// The directory of the control socket.
  package var runtimeDirectory: String
  /// The directory of the state file.
  package var stateDirectory: String
  /// Whether the daemon only votes. A witness's `configuration` may be a directory of files.
  package var isWitness = false
  /// Whether agent and guardian end together, for a supervisor that watches the process that it has started.
  package var isSupervised = false
  /// The user that agent and guardian switch to when started as root.
  package var user: String?
  /// The path of the root helper's socket.
  package var helper: String?

  package init(configuration: String, runtimeDirectory: String, stateDirectory: String) {
    self.configuration = configuration
    self.runtimeDirectory = runtimeDirectory
    self.stateDirectory = stateDirectory
  }
}

/// Why the daemon could not start.
package enum AgentError: Error, CustomStringConvertible {
  /// The configuration or its key file is invalid.
  case configuration(ConfigurationErrors)
  /// A system operation failed. The string is the complete error message.
  case system(String)

  package var description: String {
    switch self {
    case .configuration(let errors): errors.withoutValues.description
    case .system(let what): what
    }
  }
}
