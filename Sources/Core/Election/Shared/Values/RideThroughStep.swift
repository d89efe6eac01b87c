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
  package enum Cause: Hashable, Sendable {
    /// The old master was not back and eligible in time.
    case timeout
    /// The old master is alive but does not ask for the group back.
    case declined(Refusal)
    /// The successor has let go of the group, or is about to.
    case moved
    /// A reload has changed the group.
    case reloaded
    /// The old master's agent has died too often.
    case barred

    /// The `cause` field of the event.
    package var word: String {
      switch self {
      case .timeout: "timeout"
      case .declined: "declined"
      case .moved: "moved"
      case .reloaded: "reloaded"
      case .barred: "barred"
      }
    }
  }

  /// Why the old master does not ask for the group back.
  package enum Refusal: Hashable, Sendable {
    case stopping, restarted
    /// Carries the code of the `Reason` in its heartbeat.
    case ineligible(UInt8)
    case gaveUp
  }
}
