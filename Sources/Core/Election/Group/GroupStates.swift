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
  /// Since when so many voters have been heard that this node could be master; nil before anybody has looked.
  var electableSince: Instant?
  /// Until when others are waited for at most while there is no master. It is never brought forward: a shorter interval
  /// would end the waiting of two nodes at once.
  var timeoutEnds: Instant?
  /// The better nodes that are waited for while there is no master.
  var contest = Contest()

  init(successor: String? = nil, hasYielded: Bool = false) {
    (self.successor, self.hasYielded) = (successor, hasYielded)
  }

  /// Whether the other nodes have had their time, and are no longer waited for.
  func isOverdue(at now: Instant) -> Bool { timeoutEnds.map { $0 <= now } ?? false }
}

package struct Mastership: Hashable, Codable, Sendable {
  package internal(set) var phase: Phase
  /// When this node became master, or its predecessors did in an unbroken chain of handovers.
  let since: Instant
  /// Since when the kernel's answer has been waited for; nil before anybody has looked.
  var waitsSince: Instant?
  /// Another node is master as well, or may have been: once none is, the addresses are announced anew.
  var hasRival = false
  /// Whether that node has been heard as master, and the journal knows.
  var hasMetRival = false
  /// The last run of the `master` hook; nil until the addresses have been here.
  var hookRun: MasterHookRun?
  /// The ineligibility despite which the group stays here, since no live node is eligible.
  package internal(set) var keptThough: Ineligibility?

  init(since: Instant, phase: Phase) { (self.since, self.phase) = (since, phase) }

  package enum Phase: Hashable, Codable, Sendable {
    /// The kernel is adding the addresses.
    case acquiring(operation: UInt64)
    /// The addresses are here.
    case holding(Holding)
    /// The kernel is removing the addresses; after a failure it is asked again at this time.
    case releasing(operation: UInt64, next: AfterRelease, retryAt: Instant?)
  }

  package struct Holding: Hashable, Codable, Sendable {
    var announcements: Announcements
    var reminders = Reminders()
    var repairs = Repairs()
    var conflicts = ConflictLog()
    /// With VRRP: whether an operator has asked to give the group up, and the hook that a planned release waits for.
    var isReleaseRequested: Bool = false
    var releaseHook: AwaitedHook?
  }

  package enum AfterRelease: Hashable, Codable, Sendable {
    case handOver(to: Int, cause: HandoverCause)
    case backup(Reason, hasYielded: Bool)
    case fault(Ineligibility)
  }
}

extension Group {
  /// Where the group stands on this node, with what belongs to being there.
  package enum State: Hashable, Codable, Sendable {
    /// Listening until this time, and until the operation that removes addresses of an earlier incarnation is done.
    case initial(until: Instant, cleaning: UInt64?)
    /// Ready to take over.
    case backup(Backup)
    /// Holding the addresses, or on the way to or from that.
    case master(Mastership)
    /// Something forbids to hold them.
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

  /// Goes to another phase of being master.
  mutating func enter(_ phase: Mastership.Phase) { updateMastership { ($0.phase, $0.waitsSince) = (phase, nil) } }

  /// Goes on holding a group under VRRP.
  mutating func forgetPlannedRelease() { updateHolding { ($0.isReleaseRequested, $0.releaseHook) = (false, nil) } }
}
