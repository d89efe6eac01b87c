// The configurations in which this host is a witness: one file, or all in a directory. A service manager may hand them over as
// credentials, so that a process without any rights can read what belongs to root (systemd.exec(5), LoadCredential=).

import Base
import Configuration
import Glibc
import System

/// The clusters that were read. A mistake in one cluster's file is no reason to leave the others without a vote.
struct ConfigurationSet: Sendable {
  var clusters: [LoadedConfiguration]
  /// What is wrong with files that are left out.
  var complaints: [Diagnostic] = []
}

/// Where a witness finds its clusters.
struct WitnessFiles {
  /// A file, or a directory of files that end in `.yaml`.
  let path: String

  /// Reads all of them, with their keys.
  ///
  /// - Throws: Every mistake in the files when none can be used, or that this host is a witness in none.
  func load(hostName: String) throws(ConfigurationErrors) -> ConfigurationSet {
    let entries: [String] = self.entries
    let names: [String] = entries.filter { $0.hasSuffix(".yaml") }
    let misnamed: [Diagnostic] = entries.compactMap(misnaming)
    guard !names.isEmpty else {
      guard misnamed.isEmpty else { throw ConfigurationErrors(misnamed) }
      let loaded = try LoadedConfiguration.load(path: path, hostName: hostName)
      guard loaded.isOfWitness else {
        throw refusal(
          "\(loaded.configuration.settings.node.name) has a `priority`, so it is no witness",
          "run `batond --config \(path)`, or remove the priority"
        )
      }
      return ConfigurationSet(clusters: [loaded])
    }
    var found = ConfigurationSet(clusters: [])
    for name in names {
      do throws(ConfigurationErrors) {
        let loaded = try LoadedConfiguration.load(path: "\(path)/\(name)", hostName: hostName) { key in
          credential(besides: name, for: key) ?? key
        }
        // A host may serve in one cluster, with a batond of its own, and vote in another.
        guard loaded.isOfWitness else { continue }
        let cluster = loaded.configuration.settings.cluster
        guard !found.clusters.contains(where: { $0.configuration.settings.cluster == cluster }) else {
          throw refusal(
            "another file here has a cluster \(cluster), too",
            "remove one, or rename it",
            in: "\(path)/\(name)"
          )
        }
        found.clusters.append(loaded)
      } catch {
        found.complaints += error.diagnostics
      }
    }
    guard !found.clusters.isEmpty else {
      if !found.complaints.isEmpty { throw ConfigurationErrors(found.complaints) }
      throw refusal("this host is a witness in none of the files here", "copy a cluster's configuration and key to it")
    }
    found.clusters[0].configuration.warnings += misnamed.map(\.asWarning)
    return found
  }

  /// Says that a file is not read although it seems meant to be. Notepad appends `.txt` and Explorer hides it.
  private func misnaming(_ name: String) -> Diagnostic? {
    guard !name.hasSuffix(".yaml"), [".yaml", ".yml", ".yaml.txt"].contains(where: { name.lowercased().hasSuffix($0) })
    else { return nil }
    return refusal("not read, because its name does not end in `.yaml`", "rename it", in: "\(path)/\(name)")
      .diagnostics.first
  }

  /// The paths of a directory's files, and of those in its own directories; none when the path is a file.
  private var entries: [String] {
    let entries = Directories.names(in: path)
    let inner = entries.flatMap { entry in Directories.names(in: "\(path)/\(entry)").map { "\(entry)/\($0)" } }
    return (entries + inner).sorted()
  }

  /// The credential that a key's path means. In their names, lines stand for the slashes of the directory that they were made from:
  /// `witness_web_baton.yaml` has its key in `witness_web_key`.
  private func credential(besides name: String, for key: String) -> String? {
    guard let own = key.split(separator: "/").last else { return nil }
    let lines = name.indices.filter { name[$0] == "_" }
    return lines.reversed().map { "\(path)/\(name[...$0])\(own)" }.first { access($0, R_OK) == 0 }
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
