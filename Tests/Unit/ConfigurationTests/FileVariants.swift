// Valid files that have every key between them, and the means to change one value at a time.

import Testing

@testable import ConfigFile

/// One value of a valid file.
struct ValuePlace {
  let file: ConfigurationTree
  /// Keys, and positions in lists.
  let path: [String]

  static func all() throws -> [ValuePlace] {
    let tests = #filePath.split(separator: "/").dropLast(2).joined(separator: "/")
    return try ["every-key", "bgp", "cloud", "vrrp"].flatMap { name -> [ValuePlace] in
      let bytes = try ConfigurationText.load(path: "/\(tests)/CompatibilityTests/Inputs/\(name).yaml")
      let file = try #require(ConfigurationTree(bytes: bytes))
      return paths(in: file).map { ValuePlace(file: reduced(file, to: $0), path: $0) }
    }
  }

  private static func paths(in tree: ConfigurationTree) -> [[String]] {
    if case .list(let items) = tree {
      return items.indices.flatMap { index in ([[]] + paths(in: items[index])).map { ["\(index)"] + $0 } }
    }
    return tree.entries.flatMap { entry in ([[]] + paths(in: entry.value)).map { [entry.key] + $0 } }
  }

  /// Leaves out the long sections that a value does not depend on, since thousands of variants are read.
  private static func reduced(_ file: ConfigurationTree, to path: [String]) -> ConfigurationTree {
    var file = file
    let name = path[0] == "groups" && path.count > 1 ? path[1] : file["groups"]?.entries.first?.key ?? ""
    var group = file["groups"]?[name] ?? .empty
    let section = path[0] == "groups" && path.count > 2 ? path[2] : ""
    for key in ["probes", "require", "services", "hooks", "routes", "rules"]
    where key != section && section != "require" {
      group[key] = nil
    }
    if section == "probes", path.count > 3 {
      let kept = group["probes"]?.entries.filter { $0.key == path[3] } ?? []
      group["probes"] = .mapping(kept)
    }
    file["groups"] = .mapping([.init(key: name, value: group)])
    return file
  }

  /// The file with some YAML in this place.
  func text(with yaml: String) -> String {
    func marked(_ tree: ConfigurationTree, _ path: ArraySlice<String>) -> ConfigurationTree {
      guard let key = path.first else { return .scalar("PLACE") }
      if case .list(var items) = tree, let index = Int(key) {
        items[index] = marked(items[index], path.dropFirst())
        return .list(items)
      }
      var copy = tree
      copy[key] = marked(tree[key] ?? .empty, path.dropFirst())
      return copy
    }
    return marked(file, path[...]).text.replacing("PLACE", with: yaml)
  }
}

/// The errors of a file, or the warnings of a valid one.
func findings(in text: String) -> [Diagnostic] {
  do throws(ConfigurationErrors) { return try parse(text).warnings } catch { return error.diagnostics }
}

/// A pair with one group, which has some more keys.
func pairFile(with keys: String) -> String {
  """
  cluster: shop
  key-file: /etc/baton/key
  nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
  groups:
    web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 }, \(keys) }
  """
}
