// The configurations in which this host is a witness: one file, or all in a directory.

import Base
import ConfigFile

/// The clusters that were read. A mistake in one cluster's file is no reason to leave the others without a vote.
struct ConfigurationSet: Sendable {
  /// What the files hold for a cluster that is running.
  enum Successor {
    case loaded(LoadedConfiguration)
    case invalid([Diagnostic])
    case missing
  }

  var clusters: [LoadedConfiguration]
  /// What is wrong with the files that are left out, by their paths.
  var mistakes: [String: [Diagnostic]] = [:]

  var complaints: [Diagnostic] { mistakes.sorted { $0.key < $1.key }.flatMap(\.value) }

  /// A cluster's file may have moved, and a file's cluster may have another name. The latter is no new cluster.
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
  /// See `LoadedConfiguration.load`.
  var isLenient: Bool = false

  /// Reads all of them, with their keys.
  ///
  /// - Throws: Every mistake in the files when none can be used, or that this host is a witness in none.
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

  /// Says that a file is not read although it seems meant to be. Notepad appends `.txt` and Explorer hides it.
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
