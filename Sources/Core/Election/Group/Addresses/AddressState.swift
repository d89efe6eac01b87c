// What a group knows of its VIPs on this host, in whatever state it is: which of them the host can serve, and why it
// leaves them alone.

import Base
import Heartbeats
import Settings

struct AddressState: Hashable, Codable, Sendable {
  var availability = AddressAvailability()
  /// The pause after the kernel refused the addresses, or another host answered for them.
  var pause = CoolDown()
  /// That host, while it is the cause of the pause.
  private var foreignOwner: ForeignOwner?
  /// A conflict that was seen while no node had the addresses.
  private var earlyConflict: AddressConflict?
  /// The node that serves all of the addresses in a group whose name is unknown here.
  private(set) var holder: String?
  /// Whether a node that has to give way serves any of them in such a group.
  private(set) var isContested: Bool = false
  /// Addresses that have left the group, by the operations that remove them.
  var departing: [UInt64: [IPAddress]] = [:]
  /// What a backup's configuration lacks of the last master's VIPs. It outlasts that master's reports.
  var missing: MissingAddresses?

  /// Records which node serves the addresses under another name.
  mutating func setRivals(holder: String?, isContested: Bool) -> RuleResult {
    defer { (self.holder, self.isContested) = (holder, isContested) }
    return (self.holder, self.isContested) == (holder, isContested) ? .settled : .changed
  }

  // MARK: Conflicts

  /// Notes a conflict while the addresses are not here.
  ///
  /// - Parameter prevents: Whether it is to prevent a takeover.
  mutating func note(_ conflict: AddressConflict, prevents: Bool) {
    foreignOwner?.noteAnswer()
    if prevents { earlyConflict = conflict }
  }

  /// The conflict that prevents a takeover, which is forgotten with that.
  @discardableResult
  mutating func takeEarlyConflict() -> AddressConflict? { earlyConflict.take() }

  /// Leaves the group to a host that has one of its addresses.
  mutating func yield(to conflict: AddressConflict, rule: ConflictRule, _ peers: PeerTable, _ context: Context) {
    foreignOwner = ForeignOwner(rule: rule, peers, context)
    pause.refuse(because: conflict.description, until: context.now + ForeignOwner.longestPause)
  }

  /// Drops what a state has no use for.
  mutating func enter(_ state: GroupState) {
    if state == .fault || state == .master { earlyConflict = nil }
    if state == .initial { foreignOwner = nil }
    missing = nil
  }

  // MARK: Pauses

  /// Ends the pause when its time is up or its cause is gone.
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

  /// Has the kernel asked again without waiting, since the cause of its refusal may be gone.
  mutating func forgetKernelRefusal() { if foreignOwner == nil { pause.end() } }
}
