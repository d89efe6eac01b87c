// Why a failing probe does not move its group.

/// The reason why a probe's latest failure does not count, or not yet.
package struct ExcuseReport: Codable, Hashable, Sendable {
  /// The election's `Excuse.Cause`.
  package enum Cause: String, LenientWord {
    case stall, hook, debounce, full, recheck, shared
    case fullDatabase = "full-database"
    case notRun = "not-run"
    case followsVIP = "follows-vip"
    case lastResort = "last-resort"
    /// A cause that only a later release knows.
    case other

    package static var standIn: Cause { .other }
  }

  package var cause: Cause
  /// When it ends at the latest; nil if it lasts as long as its cause.
  @Nullable package var until: Timestamp?

  package init(_ cause: Cause, until: Timestamp? = nil) {
    self.cause = cause
    self.until = until
  }
}

/// A probe that has failed on one master after another.
package struct FailurePatternReport: Codable, Hashable, Sendable {
  package var probe: String
  /// How many masters in a row have failed it.
  package var masters: Int
  /// When it is forgotten and failbacks resume; nil while the probe fails on the master.
  @Nullable package var clearsAt: Timestamp?

  package init(probe: String, masters: Int, clearsAt: Timestamp?) {
    self.probe = probe
    self.masters = masters
    self.clearsAt = clearsAt
  }
}
