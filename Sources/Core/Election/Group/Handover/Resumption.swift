import Base

/// Records how this node's last mastership ended, which decides whether it may resume.
struct Resumption: Hashable, Codable, Sendable {
  /// Whether this node's mastership ended, since the last boot, through an expired lease, a lost link or the agent's
  /// death.
  var isInterrupted: Bool = false
  /// Whether this node was keeping the group although it was unhealthy, as `when-all-fail: keep` allows.
  var wasKeeping: Bool = false
  /// Whether the state file had a manual handover to this node at startup, and the node has not been master since.
  var isChosen: Bool = false
  /// When this node last resumed as master. `isRelapse` is true if it was interrupted again right afterwards.
  var resumedAt: Instant?
  var isRelapse: Bool = false
  /// Whether the peers were last told that this node wants to resume as master ahead of higher-ranked nodes.
  var isTold: Bool = false
  /// Whether the previous agent was killed, and no master has since reported a provisional takeover from this node.
  var isUninvited: Bool = false
  /// The value in the state file. After a kill, the next agent reads it to learn whether this node was master.
  var stored: Incumbency?

  /// How long a resumed master must keep its lease in order to go first again. Without this limit, a host that keeps
  /// losing its lease would keep the others waiting for ever.
  static let probation: Duration = .seconds(2)

  /// Records that the previous agent was killed, and that the host has not rebooted since.
  mutating func noteKill(ofLastMaster wasLast: Bool) {
    (isInterrupted, wasKeeping, isUninvited) = (wasLast && stored != nil, wasLast && stored == .keeping, true)
  }
}
