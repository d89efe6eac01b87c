// Why a failing probe does not move the group, for the status.

import Base

/// The reason why a probe's latest failure does not count, or not yet.
package struct Excuse: Hashable, Codable, Sendable {
  package enum Cause: String, Hashable, Codable, Sendable, CaseIterable {
    /// The host stalled during the attempt. The next failure counts.
    case stall
    /// A hook may be restarting the service.
    case hook
    case debounce
    /// The service is full, and serves the clients that it has.
    case full
    /// The database has no connection left for the probe, and cannot have lost its role.
    case fullDatabase = "full-database"
    /// The probe cannot be run, so its verdict is out of date.
    case notRun = "not-run"
    /// The probe has failed, and master and successor repeat it before the group moves.
    case recheck
    /// The probe has failed, and the move waits because the failure follows the VIP.
    case followsVIP = "follows-vip"
    /// The probe has failed on all nodes together, so the other probes decide.
    case shared
    /// The host lacks disk space or its network, which bars it only while another node can serve.
    case lastResort = "last-resort"
  }

  package let cause: Cause
  /// When the excuse ends at the latest. Nil if it lasts for as long as each new result confirms its cause.
  package let until: Instant?

  package init(_ cause: Cause, until: Instant? = nil) {
    self.cause = cause
    self.until = until
  }
}

/// A probe that has failed on one master after another. Every node that has watched the moves knows of it.
package struct FailurePattern: Hashable, Sendable {
  package let probe: String
  /// How many masters in a row have failed it; at least 2.
  package let masters: Int
  /// When it is forgotten and failbacks resume. Nil while the probe fails on the master.
  package let clearsAt: Instant?
}
