// A node that keeps losing a group serves badly, and each failback to it costs the clients two more moves. So it must
// stay healthy for longer each time before it asks for the group. Docs/Design/Election.md#damping

import Base

/// Counts how often this node has recently lost a group, in order to delay its failback.
struct FailbackDamping: Hashable, Codable, Sendable {
  var row = Damping()
  /// Whether this node has released the group for a fault, which counts as a loss only once another host has the group.
  var isOpen: Bool = false

  var isActive: Bool { row.losses > 1 }

  func time(at now: Instant) -> Duration { row.end.map { now < $0 } == true ? row.time : .zero }

  /// Records a change of the group's state. A manual handover from or to this node resets the count of losses.
  mutating func note(_ reason: Reason, wasMaster: Bool, isMaster: Bool, isFault: Bool) {
    if wasMaster || isMaster { isOpen = !isMaster && isFault }
    switch reason {
    case .handedOverBy(_, .operator, _), .handedOverTo(_, .operator, _), .givenUp(.operator): row = Damping()
    default: break
    }
  }
}
