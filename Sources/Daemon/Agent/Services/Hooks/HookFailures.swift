// A hook's failure is reported until that hook succeeds, or a reload changes its command.

import Heartbeats
import Settings

/// The hooks whose last run has failed. Pure.
struct HookFailures {
  /// The failed command of each hook, by group name.
  private var failed: [String: [Hook: HookCommand]] = [:]

  subscript(group: String) -> HookSet { HookSet((failed[group] ?? [:]).keys) }

  /// Records the result of a hook's run.
  ///
  /// - Returns: Whether the group's set of failed hooks has changed.
  mutating func note(_ hook: Hook, _ command: HookCommand, of group: String, succeeded: Bool) -> Bool {
    let former: HookSet = self[group]
    failed[group, default: [:]][hook] = succeeded ? nil : command
    if failed[group]?.isEmpty == true { failed[group] = nil }
    return self[group] != former
  }

  /// Forgets the failures of commands that are no longer configured.
  ///
  /// - Returns: The groups whose set of failed hooks has shrunk.
  mutating func keep(in groups: [GroupSettings]) -> [String] {
    let former: [String: [Hook: HookCommand]] = exchange(&failed, with: [:])
    for group in groups {
      guard let kept = former[group.name]?.filter({ group.hooks[$0.key] == $0.value }), !kept.isEmpty else { continue }
      failed[group.name] = kept
    }
    return former.keys.filter { failed[$0] != former[$0] }
  }
}
