// What belongs to a state and ends with it: nobody has to reset it by hand.

import Base

/// What belongs to a backup.
package struct Backup: Hashable, Codable, Sendable {
  /// Since when no live master has been seen; nil while there is one.
  package internal(set) var masterlessSince: Instant?
  /// The successor, where this node became a backup by handing the group over.
  let successor: String?
  /// Whether this node became a backup by giving way to another master.
  let hasYielded: Bool
  /// Since when so many voters have been heard that this node could be master; nil before anybody has looked.
  var electableSince: Instant?
  /// Until when others are waited for at most while there is no master. It is never brought forward: a shorter interval would
  /// end the waiting of two nodes at once.
  var patienceEnds: Instant?
  /// The better nodes that are waited for while there is no master.
  var contest = Contest()

  init(successor: String? = nil, hasYielded: Bool = false) {
    (self.successor, self.hasYielded) = (successor, hasYielded)
  }
}

/// What belongs to a master.
package struct Mastership: Hashable, Codable, Sendable {
  /// How far it is.
  package internal(set) var phase: Phase
  /// Since when this node has been master, or whoever handed the group to it without a gap.
  let since: Instant
  /// Since when the kernel's answer has been waited for; nil before anybody has looked.
  var waitsSince: Instant?
  /// Another node is master as well, or may have been: once none is, the addresses are announced anew.
  var hasRival = false
  /// The last run of the `master` hook; nil until the addresses have been here.
  var hookRun: MasterHookRun?
  /// What would forbid to hold the group, which stays here since no live node may hold it.
  package internal(set) var keptThough: Ineligibility?

  init(since: Instant, phase: Phase) { (self.since, self.phase) = (since, phase) }

  /// The phases of a master.
  package enum Phase: Hashable, Codable, Sendable {
    /// The kernel is adding the addresses.
    case acquiring(operation: UInt64)
    /// The addresses are here.
    case holding(Holding)
    /// The kernel is removing the addresses; after a failure it is asked again at this time.
    case releasing(operation: UInt64, next: AfterRelease, retryAt: Instant?)
  }

  /// What belongs to holding the addresses.
  package struct Holding: Hashable, Codable, Sendable {
    var announcements: Announcements
    var repairs = Repairs()
    /// Other hosts that have an address of the group, and when they last said so.
    var claims: [AddressClaim: Instant] = [:]
    /// With VRRP: whether an operator has asked to give the group up, and the hook that a planned release waits for.
    var isReleaseRequested: Bool = false
    var releaseHook: AwaitedHook?
  }

  /// Addresses that are missing while the group is held.
  struct Repairs: Hashable, Codable, Sendable {
    var missing: Set<VirtualAddress> = []
    /// The additions that are under way.
    var underWay: [UInt64: [VirtualAddress]] = [:]
    /// When they are tried again after a refusal, or in a fight.
    var retryAt: Instant?
    /// How often in a row the kernel has refused.
    private var refusals = 0
    /// The addresses that were put back, and how that went.
    private var fights: [VirtualAddress: Fight] = [:]

    /// Somebody removes an address as often as it is put back.
    private struct Fight: Hashable, Codable {
      var repairedAt: Instant
      /// How often in a row it was removed soon after it had been put back.
      var undone = 0
    }

    /// Takes note that the kernel has refused to put addresses back, while no other node could serve them.
    mutating func refuse(at now: Instant) {
      retryAt = now + CoolDown.shortest.doubled(refusals, atMost: CoolDown.first)
      refusals += 1
    }

    /// Takes note that addresses are back.
    mutating func succeed(_ addresses: [VirtualAddress]) {
      missing.subtract(addresses)
      refusals = 0
    }

    /// Takes note that an address is gone; how long to wait before it is put back. The first time that is done at once. Who
    /// then removes it again does that each time, and to be quicker than him would only keep both busy.
    mutating func pause(after loss: VirtualAddress, at now: Instant) -> Duration {
      guard let former = fights[loss], now - former.repairedAt < Self.peace else {
        fights[loss] = Fight(repairedAt: now)
        return .zero
      }
      let pause = Self.firstPause.doubled(former.undone, atMost: Self.longestPause)
      fights[loss] = Fight(repairedAt: now + pause, undone: former.undone + 1)
      return pause
    }

    private static let firstPause: Duration = .milliseconds(20)
    private static let longestPause: Duration = .seconds(2)
    /// How long an address must have stayed for its next loss to be the first one.
    private static let peace: Duration = .seconds(5)
  }

  /// What follows when the addresses are gone.
  package enum AfterRelease: Hashable, Codable, Sendable {
    case handOver(to: Int, cause: HandoverCause)
    case backup(Reason, hasYielded: Bool)
    case fault(Ineligibility)
  }
}

extension Group {
  /// Changes what belongs to a backup.
  mutating func updateBackup(_ change: (inout Backup) -> Void) {
    guard case .backup(var backup) = state else { return }
    change(&backup)
    state = .backup(backup)
  }

  /// Goes to another phase of being master.
  mutating func enter(_ phase: Mastership.Phase) {
    updateMastership { ($0.phase, $0.waitsSince) = (phase, nil) }
  }

  /// Changes what belongs to a master.
  mutating func updateMastership(_ change: (inout Mastership) -> Void) {
    guard case .master(var mastership) = state else { return }
    change(&mastership)
    state = .master(mastership)
  }

  /// Changes what belongs to holding the addresses.
  mutating func updateHolding(_ change: (inout Mastership.Holding) -> Void) {
    guard case .holding(var holding) = phase else { return }
    change(&holding)
    enter(.holding(holding))
  }
}
