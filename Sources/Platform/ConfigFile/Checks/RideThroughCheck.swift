// `ride-through`: the groups that cannot have it.

import Base
import Settings

/// Refuses `ride-through` where it cannot be honoured.
struct RideThroughCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check(_ settings: (DraftGroup) -> GroupSettings) {
    for group in draft.groups {
      guard let written = group.rideThrough, written.value > .zero,
        let cause = settings(group).obstacleToRideThrough(isGated: draft.gate)
      else { continue }
      diagnostics.error(
        at: written.position,
        "`ride-through` in group \(quoted(group.name.value)): \(cause)",
        "remove it; with `heartbeat.timeout`, a shorter hiccup moves nothing"
      )
    }
  }
}
