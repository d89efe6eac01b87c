// The state of a group's VIPs on this host, whether or not it is master: which VIPs the host can serve, and what keeps
// it from adding them.

import Base
import Heartbeats
import Settings

struct AddressState: Hashable, Codable, Sendable {
  var availability = AddressAvailability()
  /// The backoff after the kernel refused to add the VIPs, or another host answered for them.
  var pause = CoolDown()
  /// The other host that answers for a VIP, while this node backs off because of it.
  private var foreignOwner: ForeignOwner?
  /// An address conflict that was seen while no node held the VIPs, and that prevents a takeover.
  private var earlyConflict: AddressConflict?
  /// The node that serves all of this group's VIPs under a group name that this node's configuration lacks.
  private(set) var holder: String?
  /// Whether a peer still serves some of the VIPs under a group name unknown to this node, and has to release them.
  private(set) var isContested: Bool = false
  /// The VIPs that a reload has taken out of the group, keyed by the number of the operation that removes them.
  var departing: [UInt64: [IPAddress]] = [:]
  /// The last master's VIPs that this backup's configuration lacks. The value is kept after that master falls silent.
  var missing: MissingAddresses?
  /// The host's latest `AddressProgress`.
  var removedSince: Instant?
  var isAnnouncing: Bool = false

  /// Records which node serves the addresses under another name.
  mutating func setRivals(holder: String?, isContested: Bool) -> RuleResult {
    defer { (self.holder, self.isContested) = (holder, isContested) }
    return (self.holder, self.isContested) == (holder, isContested) ? .settled : .changed
  }

  // MARK: Conflicts

  /// Records an address conflict that is seen while this host does not hold the VIPs.
  ///
  /// - Parameter prevents: Whether the conflict should prevent a takeover.
  mutating func note(_ conflict: AddressConflict, prevents: Bool) {
    foreignOwner?.noteAnswer()
    if prevents { earlyConflict = conflict }
  }

  /// Returns and clears the address conflict that prevents a takeover.
  @discardableResult
  mutating func takeEarlyConflict() -> AddressConflict? { earlyConflict.take() }

  /// Backs off from the group, because another host answers for one of its VIPs.
  mutating func yield(to conflict: AddressConflict, rule: ConflictRule, _ peers: PeerTable, _ context: Context) {
    foreignOwner = ForeignOwner(rule: rule, peers, context)
    pause.refuse(because: conflict.description, until: context.now + ForeignOwner.longestPause)
  }

  /// Clears the conflicts and missing VIPs that no longer matter in the state that the group enters.
  mutating func enter(_ state: GroupState) {
    if state == .fault || state == .master { earlyConflict = nil }
    if state == .initial { foreignOwner = nil }
    missing = nil
  }

  // MARK: Pauses

  /// Ends the backoff from the VIPs when its time is up, or when the conflicting host is gone.
  ///
  /// - Parameter isAlone: Whether no other host could hold the group.
  mutating func reviewPause(isAlone: Bool, _ settings: GroupSettings, _ peers: PeerTable, _ pass: inout Pass) {
    guard let refusal = pause.refusal else { return }
    if pass.wait(for: .addressPause, until: refusal.end(isAlone: isAlone)) == .pending,
      foreignOwner?.review(settings, peers, &pass) != .over
    {
      return
    }
    pause.end()
    foreignOwner = nil
  }

  /// Ends the backoff after the kernel refused the VIPs, since the cause may be gone. A backoff for a conflict stays.
  mutating func forgetKernelRefusal() { if foreignOwner == nil { pause.end() } }
}
