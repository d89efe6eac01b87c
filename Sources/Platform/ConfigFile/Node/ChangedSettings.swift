// Names the settings that differ between two configurations. It quotes no values: they may be secret, and more users
// may read the journal than the file.

import Base
import Settings

extension NodeConfiguration {
  /// Phrases such as `changed priority, probes of group web`.
  package func changes(from old: NodeConfiguration) -> [String] {
    let nodes: [String] = differences("node", old.settings.nodes, settings.nodes, name: \.name) { former, node in
      SettingKey.ofNode.summary(from: former, to: node)
    }
    let positions: [Int?] = settings.nodes.map { node in old.settings.nodes.firstIndex { $0.name == node.name } }
    let groupKeys: [SettingKey<GroupSettings>] = SettingKey.ofGroup
    let groups: [String] = differences("group", old.settings.groups, settings.groups, name: \.name) { former, group in
      var aligned: GroupSettings = former
      aligned.priorities = positions.map { position in position.flatMap { former.priorities[$0] } }
      return groupKeys.summary(from: aligned, to: group)
    }
    let cluster: [String] = SettingKey.ofCluster.changed(from: old, to: self).map { "changed \($0)" }
    return cluster + nodes + groups
  }
}

extension Array {
  fileprivate func changed<Whole>(from old: Whole, to new: Whole) -> [String] where Element == SettingKey<Whole> {
    filter { $0.differs(old, new) }.map { $0.name }.uniqued()
  }

  /// The keys that changed. It is never empty if the two differ, even in a setting without a key.
  fileprivate func summary<Whole: Equatable>(from old: Whole, to new: Whole) -> [String]
  where Element == SettingKey<Whole> {
    guard old != new else { return [] }
    let names: [String] = changed(from: old, to: new)
    return names.isEmpty ? ["settings"] : names
  }
}

private func differences<Item>(
  _ kind: String,
  _ old: [Item],
  _ new: [Item],
  name: (Item) -> String,
  keys: (Item, Item) -> [String]
) -> [String] {
  var former: [String: Item] = Dictionary(old.map { (name($0), $0) }) { first, _ in first }
  let present: [String] = new.compactMap { item in
    guard let before = former.removeValue(forKey: name(item)) else { return "added \(kind) \(name(item))" }
    let changed: [String] = keys(before, item)
    return changed.isEmpty ? nil : "changed \(changed.joined(separator: ", ")) of \(kind) \(name(item))"
  }
  return present + former.keys.sorted().map { "removed \(kind) \($0)" }
}
