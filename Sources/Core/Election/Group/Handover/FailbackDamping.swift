// A node that keeps losing a group serves badly, and each failback to it costs the clients two more moves. So it must be
// well for longer each time before it asks for the group. Docs/Design/Election.md#damping

import Base

/// The recent losses of one group on this node.
struct FailbackDamping: Hashable, Codable, Sendable {
  var row = Damping()
  /// Whether this node has let go for a fault, and it is still open whether the group moves.
  var isOpen: Bool = false

  var isActive: Bool { row.losses > 1 }

  func time(at now: Instant) -> Duration { row.end.map { now < $0 } == true ? row.time : .zero }

  /// Takes a change of state.
  mutating func note(_ reason: Reason, wasMaster: Bool, isMaster: Bool, isFault: Bool) {
    if wasMaster || isMaster { isOpen = !isMaster && isFault }
    switch reason {
    case .handedOverBy(_, .operator, _), .handedOverTo(_, .operator, _), .givenUp(.operator): row = Damping()
    default: break
    }
  }
}
