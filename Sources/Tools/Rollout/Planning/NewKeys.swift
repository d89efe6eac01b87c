// The keys that an older daemon refuses. `baton check` cannot tell: the package may be newer than the daemon.

import Base
import ConfigFile

/// Finds the keys of a file that are too new for a node.
enum NewKeys {
  private struct Key: Sendable {
    let name: String
    let since: Version
    let isUsed: @Sendable (ConfigurationTree) -> Bool
  }

  private static let all: [Key] = [
    Key(name: "heartbeat.timeout", since: Version(0, 3, 0)) { $0["heartbeat"]?["timeout"] != nil },
    Key(name: "ride-through", since: Version(0, 3, 0)) { tree in
      tree["groups"]?.entries.contains { $0.value["ride-through"] != nil } ?? false
    },
    Key(name: "tls (of a redis probe)", since: Version(0, 3, 0)) { tree in
      probes(of: tree).contains { $0["redis"] != nil && $0["tls"] != nil }
    },
    Key(name: "debounce (of this kind of probe)", since: Version(0, 4, 0)) { tree in
      probes(of: tree).contains { $0["debounce"] != nil && $0["process"] == nil && $0["interface"] == nil }
    },
    Key(name: "when-full", since: Version(0, 5, 0)) { tree in probes(of: tree).contains { $0["when-full"] != nil } },
    Key(name: "run-hooks", since: Version(0, 5, 0)) { tree in
      tree["groups"]?.entries.contains { $0.value["run-hooks"] != nil } ?? false
    },
    Key(name: "label", since: Version(0, 5, 0)) { tree in vips(of: tree).contains { $0["label"] != nil } },
    Key(name: "preferred", since: Version(0, 5, 0)) { tree in vips(of: tree).contains { $0["preferred"] != nil } },
  ]

  private static func vips(of tree: ConfigurationTree) -> [ConfigurationTree] {
    (tree["groups"]?.entries ?? []).flatMap { (group: ConfigurationTree.Entry) -> [ConfigurationTree] in
      if case .list(let items)? = group.value["virtual-addresses"] { items } else { [] }
    }
  }

  private static func probes(of tree: ConfigurationTree) -> [ConfigurationTree] {
    (tree["groups"]?.entries ?? []).flatMap { $0.value["probes"]?.entries ?? [] }.map(\.value)
  }

  /// A sentence for each key of the file that a daemon does not know.
  static func refusals(of tree: ConfigurationTree, by daemon: DaemonState) -> [String] {
    let running: [Int] = daemon.version.split(separator: ".").compactMap { Int($0) }
    return all.filter { key in
      key.isUsed(tree)
        && running.lexicographicallyPrecedes([key.since.major, key.since.minor, key.since.patch].map(Int.init))
    }.map { key in
      "batond \(printable(daemon.version)) is too old for `\(key.name)`; upgrade this host to \(key.since) first, or remove the key"
    }
  }

  /// What it means that a host's `baton check` does not know a key which this release has accepted.
  static func explaining(_ lines: [String]) -> [String] {
    guard lines.contains(where: { $0.contains("unknown key") }) else { return lines }
    return lines + [
      "its Baton is too old for that key; upgrade this host to \(Version.current) first, or remove the key"
    ]
  }
}
