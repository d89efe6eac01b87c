// The configurations in which this host is a witness: one file, or all in a directory.

import Base
import ConfigFile

/// The clusters that were read. A mistake in one cluster's file is no reason to leave the others without a vote.
struct ConfigurationSet: Sendable {
  /// The result of rereading a running cluster's configuration.
  enum Successor {
    case loaded(LoadedConfiguration)
    case invalid([Diagnostic])
    case missing
  }

  var clusters: [LoadedConfiguration]
  /// The errors of the files that could not be loaded, by path.
  var mistakes: [String: [Diagnostic]] = [:]

  var complaints: [Diagnostic] { mistakes.sorted { $0.key < $1.key }.flatMap(\.value) }

  /// Finds a running cluster's new configuration, by cluster name or else by path. A file may have moved, and a cluster
  /// that was renamed in its file is not a new cluster.
  ///
  /// - Parameter running: The names of all running clusters.
  func successor(of cluster: String, at path: String, running: Set<String>) -> Successor {
    let found: LoadedConfiguration? =
      clusters.first { $0.cluster == cluster } ?? clusters.first { $0.path == path && !running.contains($0.cluster) }
    return found.map(Successor.loaded) ?? mistakes[path].map(Successor.invalid) ?? .missing
  }
}

/// Where a witness finds its clusters.
struct WitnessFiles {
  /// A file, or a directory of files that end in `.yaml`.
  let path: String
  /// Whether wrong file owners and modes are only warnings. See `LoadedConfiguration.load`.
  var isLenient: Bool = false

  /// Reads all configurations in which this host is a witness, with their keys.
  ///
  /// - Throws: All errors in the files if none is usable, or an error if this host is a witness in none.
  func load(hostName: String) throws(ConfigurationErrors) -> ConfigurationSet {
    let directory = WitnessDirectory(path: path)
    let misnamed: [Diagnostic] = directory.entries.compactMap(misnaming)
    guard !directory.configurations.isEmpty else {
      guard misnamed.isEmpty else { throw ConfigurationErrors(misnamed) }
      let loaded = try LoadedConfiguration.load(path: path, hostName: hostName, isLenient: isLenient)
      guard loaded.isOfWitness else {
        throw refusal(
          "\(loaded.configuration.settings.node.name) has a `priority`, so it is no witness",
          "run `batond --config \(shellWord(path: path))`, or remove the priority"
        )
      }
      return ConfigurationSet(clusters: [loaded])
    }
    var found = ConfigurationSet(clusters: [])
    for file in directory.configurations {
      do throws(ConfigurationErrors) {
        let loaded = try LoadedConfiguration.load(path: file, hostName: hostName, isLenient: isLenient) {
          directory.keyFile($0, of: file)
        }
        // A host may serve in one cluster, with a batond of its own, and vote in another.
        guard loaded.isOfWitness else { continue }
        guard !found.clusters.contains(where: { $0.cluster == loaded.cluster }) else {
          throw refusal("another file here has a cluster \(loaded.cluster), too", "remove one, or rename it", in: file)
        }
        found.clusters.append(loaded)
      } catch {
        found.mistakes[file] = error.diagnostics
      }
    }
    guard !found.clusters.isEmpty else {
      if !found.mistakes.isEmpty { throw ConfigurationErrors(found.complaints) }
      throw refusal("this host is a witness in none of the files here", "copy a cluster's configuration and key to it")
    }
    found.clusters[0].configuration.warnings += misnamed.map(\.asWarning)
    return found
  }

  /// Returns a diagnostic for a file skipped for a near miss of `.yaml`. Notepad appends `.txt` and Explorer hides it.
  private func misnaming(_ file: String) -> Diagnostic? {
    guard !file.hasSuffix(".yaml"), [".yaml", ".yml", ".yaml.txt"].contains(where: { file.lowercased().hasSuffix($0) })
    else { return nil }
    return refusal("not read, because its name does not end in `.yaml`", "rename it", in: file).diagnostics.first
  }

  private func refusal(_ message: String, _ suggestion: String, in file: String? = nil) -> ConfigurationErrors {
    ConfigurationErrors([
      Diagnostic(file: file ?? path, position: .wholeFile, severity: .error, message: message, suggestion: suggestion)
    ])
  }
}

extension LoadedConfiguration {
  /// Whether this host takes part in no group, and votes.
  var isOfWitness: Bool {
    configuration.settings.ownGroups.isEmpty
  }
}
