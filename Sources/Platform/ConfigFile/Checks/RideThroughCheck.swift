// `ride-through` and `run-hooks: when-final`: the groups that cannot have them.

import Base
import Settings

/// Refuses `ride-through` and `run-hooks: when-final` where they cannot be honoured.
struct RideThroughCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  private static let removal = "remove it; with `heartbeat.timeout`, a shorter hiccup moves nothing"

  func check(_ settings: (DraftGroup) -> GroupSettings) {
    for group in draft.groups {
      let name = quoted(group.name.value)
      if let written = group.rideThrough, written.value > .zero,
        let cause = settings(group).obstacleToRideThrough(isGated: draft.gate)
      {
        diagnostics.error(at: written.position, "`ride-through` in group \(name): \(cause)", Self.removal)
      }
      if let written = group.runHooks, written.value == .whenFinal,
        let refusal = refusalOfWaitingHooks(in: settings(group))
      {
        let message = "`run-hooks: when-final` in group \(name) \(refusal.cause)"
        diagnostics.error(at: written.position, message, refusal.remedy)
      }
    }
  }

  private func refusalOfWaitingHooks(in group: GroupSettings) -> (cause: String, remedy: String)? {
    if let cause = group.obstacleToRideThrough(isGated: draft.gate) {
      return ("needs ride-through: \(cause)", Self.removal)
    }
    if let hook = Hook.allCases.first(where: { $0.isAwaited && group.hooks[$0] != nil }) {
      return (
        "cannot delay `\(hook.rawValue)`, which must run before the VIPs move", "remove `run-hooks`, or that hook"
      )
    }
    guard group.rideThrough == .zero else { return nil }
    let setting = "set `ride-through: \(DurationText.format(GroupSettings.defaultRideThrough))`"
    guard group.isRideThroughDefault else {
      return ("needs ride-through, which `ride-through: 0s` turns off", "\(setting), or remove `run-hooks`")
    }
    return (
      "needs ride-through, which is off by default with `provider`",
      "\(setting) if the provider may move the address twice for a hiccup, or remove `run-hooks`"
    )
  }
}
