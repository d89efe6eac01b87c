/// The start or the outcome of a provisional takeover (ride-through), as the journal records it.
package enum RideThroughStep: Hashable, Sendable {
  /// The takeover is provisional for this long.
  case began(Duration)
  /// The old master has the group back. `after` is how long the successor served, and is nil on other nodes.
  case returned(after: Duration?)
  /// This node was the one that was cut off: it held the VIPs for the given time where no client could reach it, while
  /// the old master kept serving.
  case cutOff(for: Duration)
  /// The takeover has become final, and the old master's clients are told to reconnect.
  case final(Cause)

  /// Why a move is final.
  package enum Cause: String, Hashable, Sendable, CaseIterable {
    /// The old master was not back and eligible in time.
    case timeout
    /// The old master is alive but does not ask for the group back: it has rebooted, is unhealthy, is stopping or is in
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
