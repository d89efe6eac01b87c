// Data that belongs to one state and ends with it, so it needs no reset.

import Base
import Heartbeats

package struct Backup: Hashable, Codable, Sendable {
  /// Since when no live master has been seen; nil while there is one.
  package internal(set) var masterlessSince: Instant?
  /// The successor, where this node became a backup by handing the group over.
  let successor: String?
  /// Whether this node became a backup by giving way to another master.
  let hasYielded: Bool
  /// Since when this node has heard enough voters to become master. Nil if it does not, or has not checked yet.
  var electableSince: Instant?
  /// The time at which a backup without a master stops waiting for other nodes. It never moves earlier, because a
  /// shorter heartbeat interval would then end the waits of two nodes at once.
  var timeoutEnds: Instant?
  /// The higher-ranked nodes that this backup waits for while there is no master.
  var contest = Contest()

  init(successor: String? = nil, hasYielded: Bool = false) {
    self.successor = successor
    self.hasYielded = hasYielded
  }

  /// Whether the timeout for other nodes to take over has expired, so that this backup no longer waits for them.
  func isOverdue(at now: Instant) -> Bool { timeoutEnds.map { $0 <= now } ?? false }
}

package struct Mastership: Hashable, Codable, Sendable {
  package internal(set) var phase: Phase
  /// When this node became master, or its predecessors did in an unbroken chain of handovers.
  let since: Instant
  /// Since when this master has waited for the kernel to add or remove the VIPs. Nil until the first check in this
  /// phase.
  var waitsSince: Instant?
  /// Whether another node is or may have been master too. If so, the VIPs are announced again once no rival is left.
  var hasRival = false
  /// When a rival master was actually heard, and the split brain was logged.
  var metRivalAt: Instant?
  /// Whether this node took over from a silent master, and has no sign yet that any host can reach it.
  var isUnwitnessed = false
  /// Whether the owner has taken its group again after a hiccup.
  var isResumed: Bool = false
  /// The last run of the `master` hook. Nil while its first run is still to come.
  var hookRun: MasterHookRun?
  /// The ineligibility despite which the group stays here, since no live node is eligible.
  package internal(set) var keptThough: Ineligibility?
  /// Whether that is more than a host's trouble, so that all nodes were heard to be unhealthy.
  var keepsUnhealthy: Bool = false

  init(since: Instant, phase: Phase) {
    self.since = since
    self.phase = phase
  }

  mutating func meetRival(at now: Instant) { (hasRival, metRivalAt) = (true, now) }

  package enum Phase: Hashable, Codable, Sendable {
    /// The kernel is adding the addresses.
    case acquiring(operation: UInt64)
    /// The VIPs are configured on this host.
    indirect case holding(Holding)
    /// The kernel is removing the VIPs. After a failure, the removal is retried at `retryAt`.
    case releasing(operation: UInt64, next: AfterRelease, retryAt: Instant?)
  }

  package struct Holding: Hashable, Codable, Sendable {
    var announcements: Announcements
    /// Counts the rounds of announcements, and wraps around.
    var rounds: UInt8 = 0
    var reminders = Reminders()
    var repairs = Repairs()
    var conflicts = ConflictLog()
    /// Whether the operator has asked this VRRP master to give up the group.
    var isReleaseRequested = false
    var releaseHook: AwaitedHook?
  }

  package enum AfterRelease: Hashable, Codable, Sendable {
    case handOver(to: Int, cause: HandoverCause)
    case backup(Reason, hasYielded: Bool)
    case fault(Ineligibility)
  }
}

extension Group {
  /// The group's state on this node, with the data that belongs to each state.
  package indirect enum State: Hashable, Codable, Sendable {
    /// The node listens for peers until `until`, and until the operation `cleaning` has removed leftover VIPs.
    case initial(until: Instant, cleaning: UInt64?)
    /// Ready to take over.
    case backup(Backup)
    /// The node holds the VIPs, or is adding or removing them.
    case master(Mastership)
    /// A fault makes the node ineligible to hold the VIPs.
    case fault(Ineligibility)
  }
}

extension Group.State {
  var backup: Backup? { if case .backup(let backup) = self { backup } else { nil } }
  var mastership: Mastership? { if case .master(let mastership) = self { mastership } else { nil } }
  var holding: Mastership.Holding? { if case .holding(let holding)? = mastership?.phase { holding } else { nil } }

  mutating func updateBackup(_ change: (inout Backup) -> Void) {
    guard case .backup(var backup) = self else { return }
    change(&backup)
    self = .backup(backup)
  }

  mutating func updateMastership(_ change: (inout Mastership) -> Void) {
    guard case .master(var mastership) = self else { return }
    change(&mastership)
    self = .master(mastership)
  }

  mutating func updateHolding(_ change: (inout Mastership.Holding) -> Void) {
    guard var holding else { return }
    change(&holding)
    enter(.holding(holding))
  }

  /// Switches a master to another phase, and restarts the timeout for the kernel's answer.
  mutating func enter(_ phase: Mastership.Phase) {
    updateMastership {
      $0.phase = phase
      $0.waitsSince = nil
    }
  }

  /// Cancels the planned release of a VRRP or anycast group.
  mutating func forgetPlannedRelease() {
    updateHolding {
      $0.isReleaseRequested = false
      $0.releaseHook = nil
    }
  }
}
