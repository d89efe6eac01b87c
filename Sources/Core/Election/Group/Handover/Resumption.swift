import Base

/// Records how this node's last mastership ended, which decides whether it may resume.
struct Resumption: Hashable, Codable, Sendable {
  /// Whether a lapse, a lost link or the death of the agent has ended it, in this boot.
  var isInterrupted: Bool = false
  /// Whether it was keeping the group although it was unhealthy.
  var wasKeeping: Bool = false
  /// Whether this agent has started with a manual handover, and has not been master since.
  var isChosen: Bool = false
  /// When it last resumed, and whether it was interrupted again right away.
  var resumedAt: Instant?
  var isRelapse: Bool = false
  /// Whether the peers were last told that this node goes first.
  var isTold: Bool = false
  /// Whether this agent follows a killed one, and no master has stood in for it since.
  var isUninvited: Bool = false
  /// The value in the state file. After a kill, the next agent reads it to learn whether this node was master.
  var stored: Incumbency?

  /// A host that cannot keep its lease for so long would keep the others waiting for ever.
  static let probation: Duration = .seconds(2)

  /// The last agent was killed, so the host has not rebooted since.
  mutating func noteKill(ofLastMaster wasLast: Bool) {
    (isInterrupted, wasKeeping, isUninvited) = (wasLast && stored != nil, wasLast && stored == .keeping, true)
  }
}
