// Where ride-through cannot work, and where it is off unless the file asks for it.

import Health

extension GroupSettings {
  package static let defaultRideThrough: Duration = .seconds(3)

  /// Whether moving twice is harmless: no hook or provider acts on a move, and the file does not ask for few of them.
  package var mayMoveTwice: Bool { hooks.isEmpty && provider == nil && preempt }

  /// Why the group cannot ride through a hiccup; nil if it can.
  package func obstacleToRideThrough(isGated: Bool) -> String? {
    if vrrp != nil { return "VRRP has no handover that could return the group" }
    if isAnycast { return "an anycast group has no master to return to" }
    if probes.contains(where: \.kind.asksRole) { return "the database's role decides where the group belongs" }
    if !services.isEmpty || isDirectReturn {
      return "balanced connections end on the real servers, where Baton cannot hold them"
    }
    return isGated ? nil : "holding connections needs nf_tables, and the gate is off"
  }
}
