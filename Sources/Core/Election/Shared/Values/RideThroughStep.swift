// What the journal is told of a provisional takeover.

/// How a ride-through begins and ends.
package enum RideThroughStep: Hashable, Sendable {
  /// The takeover is provisional for this long.
  case began(Duration)
  /// The old master has the group back. Only the successor knows how long it stood in.
  case returned(after: Duration?)
  /// The old master has served all along, and this node has stood in for so long where no client could reach it.
  case cutOff(for: Duration)
  /// The move is final, and the old master's clients are told.
  case final(Cause)

  /// Why a move is final.
  package enum Cause: String, Hashable, Sendable, CaseIterable {
    /// The old master was not back and eligible in time.
    case timeout
    /// The old master is heard and does not ask for the group: it has rebooted, is unhealthy, stops or is in
    /// maintenance.
    case declined
    /// The successor has let go of the group, or is about to.
    case moved
    /// A reload has changed the group.
    case reloaded
    /// The old master's agent has died too often.
    case barred
  }
}
