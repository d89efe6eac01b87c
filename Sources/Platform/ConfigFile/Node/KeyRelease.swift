// Collects the releases of keys from the key tables and the probe kinds.

import Base
import Health

/// A key, and the first release that accepts it.
package struct KeyRelease {
  /// As in the manual: `groups.NAME.drain`.
  let path: String
  /// The key's name in messages.
  package let name: String
  package let release: Version
  /// Restricts the entry to some of the mappings that have the key.
  var condition: ((ConfigurationTree) -> Bool)?

  /// Ordered by release.
  package static var all: [KeyRelease] {
    let probe = "groups.NAME.probes.NAME"
    var keys: [KeyRelease] = ClusterKeys.table.rows.map {
      KeyRelease(path: $0.name, name: $0.name, release: $0.release)
    }
    for row in NodeKeys.table.rows { keys.append(key(row.name, in: "nodes.NAME", row.release)) }
    for kind in ProbeTraits.all { keys.append(key(kind.name, in: probe, kind.release)) }
    keys.append(key(WhenFullKey.name, in: probe, WhenFullKey.release))
    for row in GroupKeys.table.rows.sorted(by: { $0.name < $1.name }) {
      keys.append(key(row.name, in: "groups.NAME", row.release))
    }
    // Later releases accept these two keys in more kinds of probe.
    var tls = KeyRelease(path: "\(probe).tls", name: "tls (of a redis probe)", release: Version(0, 3, 0))
    tls.condition = { $0["redis"] != nil }
    var debounce = KeyRelease(
      path: "\(probe).debounce",
      name: "debounce (of this kind of probe)",
      release: Version(0, 4, 0)
    )
    debounce.condition = { $0["process"] == nil && $0["interface"] == nil }
    keys += [tls, debounce]
    return keys.sorted { $0.release < $1.release }
  }

  private static func key(_ name: String, in section: String, _ release: Version) -> KeyRelease {
    let innermost: Substring = name.split(separator: ".").last ?? ""
    return KeyRelease(path: "\(section).\(name)", name: String(innermost), release: release)
  }

  package func isUsed(in tree: ConfigurationTree) -> Bool {
    let steps: [String] = path.split(separator: ".").map { String($0) }
    return occurs(at: steps[...], in: tree)
  }

  private func occurs(at steps: ArraySlice<String>, in tree: ConfigurationTree) -> Bool {
    if case .list(let items) = tree { return items.contains { occurs(at: steps, in: $0) } }
    guard let step = steps.first else { return true }
    if steps.count == 1 { return tree[step] != nil && (condition?(tree) ?? true) }
    for entry in tree.entries where step == "NAME" || step == entry.key {
      if occurs(at: steps.dropFirst(), in: entry.value) { return true }
    }
    return false
  }
}
