// The daemon's options and startup errors.

import ConfigFile

/// Where the daemon finds and keeps things.
package struct AgentOptions: Sendable {
  /// The path of the configuration file.
  package var configuration: String
  /// Where the control socket is made.
  package var runtimeDirectory: String
  /// Where the state file is kept.
  package var stateDirectory: String
  /// Whether it only votes. Then `configuration` may be a directory of files.
  package var isWitness = false
  /// Whether agent and guardian end together, for a supervisor that watches the process that it has started.
  package var isSupervised = false
  /// The user that agent and guardian switch to when started as root.
  package var user: String?
  /// The socket of the helper that has root's rights.
  package var helper: String?

  package init(configuration: String, runtimeDirectory: String, stateDirectory: String) {
    self.configuration = configuration
    self.runtimeDirectory = runtimeDirectory
    self.stateDirectory = stateDirectory
  }
}

/// Why the daemon could not begin.
package enum AgentError: Error, CustomStringConvertible {
  /// The configuration or its key file is not in order.
  case configuration(ConfigurationErrors)
  /// Something that the host refused, told whole.
  case system(String)

  package var description: String {
    switch self {
    case .configuration(let errors): errors.withoutValues.description
    case .system(let what): what
    }
  }
}
