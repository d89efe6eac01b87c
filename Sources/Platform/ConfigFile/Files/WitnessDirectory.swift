// Where a witness has its clusters: configurations and keys in one directory, or in a subdirectory for each cluster.

import Glibc
import System

/// The names in a witness's directory, at one moment.
package struct WitnessDirectory: Sendable {
  package let path: String
  /// The paths of what is in it and in its subdirectories, sorted; none if it is a file.
  package let entries: [String]

  package init(path: String = UsualPaths.witness) {
    let list: (String) -> [String] = { parent in Directories.namesThroughHelper(in: parent).map { "\(parent)/\($0)" } }
    let upper: [String] = list(path)
    self.path = path
    entries = (upper + upper.flatMap(list)).sorted()
  }

  package var configurations: [String] { entries.filter { $0.hasSuffix(".yaml") } }

  /// The configuration of a cluster; nil if none that is valid has this name.
  package func configuration(of cluster: String) -> String? {
    configurations.first { (file: String) in
      (try? NodeConfiguration.load(path: file, hostName: HostName.current))?.settings.cluster == cluster
    }
  }

  /// Where the key of one of the configurations is. That file is the same on all nodes, so its `key-file` may name the place on
  /// a serving node, and a file of the same name beside the configuration stands for it.
  package func keyFile(_ named: String, of configuration: String) -> String {
    guard configuration.hasPrefix(path + "/"), !entries.contains(named), let name = named.split(separator: "/").last
    else { return named }
    let own: Substring = configuration.dropFirst(path.count + 1)
    let neighbours: (Character) -> [String] = { separator in
      own.indices.filter { own[$0] == separator }.reversed().map { "\(path)/\(own[...$0])\(name)" }
    }
    // In the names of systemd's credentials, `_` stands for `/`: `witness_web_baton.yaml` has its key in `witness_web_key`.
    if let credential = neighbours("_").first(where: entries.contains) { return credential }
    // Any other directory may hold the key of another daemon.
    guard path == UsualPaths.witness || access(named, F_OK) != 0 && errno == ENOENT else { return named }
    return (neighbours("/") + ["\(path)/\(name)"]).first(where: entries.contains) ?? named
  }
}
