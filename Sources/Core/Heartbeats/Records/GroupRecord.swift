// What nodes report on groups: where each stands, what it could do, and how far a handover is.

import Base

/// What one node says about one group.
package struct GroupRecord: Hashable, Codable, Sendable {
  package var id: WireID
  package var state: GroupState
  /// The highest term that the sender knows; a master's own term.
  package var term: UInt64
  /// The configured priority, 1 to 254; 0 when the sender takes no part.
  package var priority: UInt8
  /// The priority after the weights of failing probes.
  package var effectivePriority: UInt8
  /// Whether the sender may hold the group.
  package var isEligible: Bool
  /// How many of the group's addresses the sender cannot serve; the most that it says is 65,535.
  package var lacking: UInt16 = 0
  /// How many of those only lack a BGP session.
  package var unrouted: UInt16 = 0
  /// Nil without `bgp`, with anycast, and from a release that does not compare sessions.
  package var bgpSessions: BGPSessionRecord?
  /// Whether the sender would be eligible if the operator handed it the group.
  package var awaitsOperator: Bool = false
  /// Whether the receiver, which is not master, was the last one. Only said to a node that needs the operator.
  package var namesLastMaster: Bool = false
  /// Nil in a group without `handover-only`, and from a release that follows only its own file.
  package var handoverOnly: HandoverOnlyRecord?
  /// Whether the sender claims the group: it is about to become master, once a program of its own has been asked
  /// whether it may, or the better nodes have answered that they let it.
  package var isClaiming: Bool
  /// Whether the receiver has been heard to claim the group, and not to claim it no longer.
  package var hearsClaim: Bool
  /// Whether the sender was master and has given way to another one.
  package var hasYielded: Bool
  /// Whether the sender is one of the group's voters and knows it.
  package var votes = false
  /// Whether the sender, as a voter, has promised the group to the receiver.
  package var grants = false
  /// Whether the sender hears a master other than the receiver, from which it may have the term.
  package var hearsMaster = false
  /// When the sender, or its predecessors by handover, became master, by the sender's clock. Sent only by a master that
  /// yields to a longer-serving one; nil once it has found that the receiver has not served longer.
  package var masterSince: Instant?
  /// When the program of `master` or `before-promote` last ended on the sender, by its clock. A master does not say so.
  package var hookEndedAt: Instant?
  /// The sender's drain. That of a master is only wanted, and comes with an offer.
  package var drain: DrainRecord?
  /// Whether the sender forwards to the receiver what belongs to none of its own connections.
  package var forwards: Bool = false
  /// Why the sender cannot forward to the receiver, whose offer it answers.
  package var forwardingFault: DrainCause?
  /// What the sender has just reset after a planned move.
  package var drainLoss: DrainLoss?
  /// The step of a handover that the sender is at.
  package var handover: HandoverPhase
  /// The addressee of that step; `.none` without a step, or for a withdrawn release.
  package var handoverPeer: WireID
  /// Why a handover was begun; meaningful with `handover`.
  package var cause: HandoverCause
  /// Four bits for each probe, in the order of the configuration: `ProbeVerdict`.
  package var verdicts: UInt64
  /// Which probes those are, `GroupSettings.probeList`; nil as long as sender and receiver have the same configuration.
  package var probeList: WireID?
  /// The hooks whose last run has failed on the sender.
  package var failedHooks = HookSet()
  /// Whether the sender is master, and the cloud is not known to point at it yet.
  package var awaitsCloud: Bool = false
  /// The kind of reason for the sender's state.
  package var reason: UInt8
  /// What the sender finds when it asks the receiver's service; nil where it does not ask, or has found nothing yet.
  package var findings: Findings?
  /// The group's addresses, and those of them that the sender's configuration has in another group; nothing as long as
  /// sender and receiver have the same configuration.
  package var addresses = AddressSpans()
  package var leaving = AddressSpans()
  /// Whether `addresses` are no VIPs but `GroupSettings.standIns`.
  package var hasStandIns: Bool = false
  /// A hash of the exact addresses, where there are too many spans for `addresses` to tell them.
  package var addressDigest: UInt64?
  /// Whether the sender does not preempt, because of a manual handover.
  package var holdsFailback: Bool = false
  /// Whether the sender runs the group with `mode: anycast`, and so is master beside others.
  package var isAnycast: Bool = false
  /// The old master, while the sender's takeover is provisional or bars that node's failback. Only a master says so.
  package var displaced: Displacement?
  /// Whether the sender may have lost the group in a hiccup, and keeps its sockets until the move is final.
  package var awaitsReturn: Bool = false
  /// The term in which the sender was master, if it asks to go first now that the group has none.
  package var resumes: UInt64?
  /// The term of the manual handover by which the sender is master.
  package var lastingSince: UInt64?
  /// Nil unless the receiver stands in for the sender, which has never lost its lease and stays master.
  package var servesOn: UnbrokenService?
  /// Whether the sender's gate is closed, so that it is master only until its kernel has removed the VIPs.
  package var isFenced: Bool = false
  /// The round in which the sender asks its backups to probe afresh, before a move for a probe. Only a master says so.
  package var recheck: UInt32?
  /// The receiver's round in which the sender's probes have passed.
  package var rechecked: UInt32?
  /// Whether a probe fails on the sender, and a hook's grace or `debounce` keeps that from counting.
  package var isRestarting: Bool = false
  /// Nil unless the sender is unhealthy, and would hold the group if all other nodes were too.
  package var keeping: KeepingRecord?
  /// For how many more seconds the sender's failback is damped.
  package var dampedSeconds: UInt16 = 0
  /// The sender's database, in a group that follows a primary. Nil from a release that does not compare promotions.
  package var role: RoleRecord?

  package init(
    id: WireID,
    state: GroupState,
    term: UInt64,
    priority: UInt8,
    effectivePriority: UInt8,
    isEligible: Bool,
    isClaiming: Bool = false,
    hearsClaim: Bool = false,
    hasYielded: Bool = false,
    masterSince: Instant? = nil,
    handover: HandoverPhase = .none,
    handoverPeer: WireID = .none,
    cause: HandoverCause = .operator,
    verdicts: UInt64 = 0,
    reason: UInt8 = 0,
    findings: Findings? = nil
  ) {
    self.id = id
    self.state = state
    self.term = term
    self.priority = priority
    self.effectivePriority = effectivePriority
    self.isEligible = isEligible
    self.isClaiming = isClaiming
    self.hearsClaim = hearsClaim
    self.hasYielded = hasYielded
    self.masterSince = masterSince
    self.handover = handover
    self.handoverPeer = handoverPeer
    self.cause = cause
    self.verdicts = verdicts
    self.reason = reason
    self.findings = findings
  }
}

/// Tells a provisional successor that the old master has never lost its lease, so the successor must yield.
package struct UnbrokenService: Hashable, Codable, Sendable {
  /// Whether the master is known to have received frames while it did not hear that node.
  package let hadTraffic: Bool

  package init(hadTraffic: Bool) { self.hadTraffic = hadTraffic }
}

/// The node from which a master has taken the group.
package struct Displacement: Hashable, Codable, Sendable {
  package let node: WireID
  /// Whether the node's agent has died too often for it to get the group back. Otherwise the takeover is provisional.
  package let isBarred: Bool

  package init(node: WireID, isBarred: Bool) { (self.node, self.isBarred) = (node, isBarred) }
}

/// What a node finds when it asks the service on another one.
package struct Findings: Hashable, Codable, Sendable {
  /// Four bits for each probe, like `GroupRecord.verdicts`; not 0.
  package let verdicts: UInt64
  /// Which probes these are: `GroupSettings.probeList` of the sender. A receiver with another list reads nothing from
  /// it.
  package let list: WireID

  /// Findings; nil when nothing was found.
  package init?(verdicts: UInt64, list: WireID) {
    guard verdicts != 0 else { return nil }
    self.verdicts = verdicts
    self.list = list
  }
}

/// The states that operators know.
package enum GroupState: UInt8, Hashable, Sendable, CaseIterable, CustomStringConvertible, Codable {
  /// Listening, before taking part.
  case initial = 0
  /// Ready to take over.
  case backup = 1
  /// Holding the addresses, or about to.
  case master = 2
  /// Own probes or links forbid to hold them.
  case fault = 3

  package var description: String {
    switch self {
    case .initial: "init"
    case .backup: "backup"
    case .master: "master"
    case .fault: "fault"
    }
  }
}

/// The steps of a handover, as one side tells them to the other.
package enum HandoverPhase: UInt8, Hashable, Sendable, CaseIterable, Codable {
  case none = 0
  /// Backup to master: I outrank you and ask for the group.
  case request = 1
  /// Anyone to the master: an operator wants the group to go to the named node.
  case demand = 2
  /// Master to successor: can you take it?
  case offer = 3
  /// Successor to master: yes.
  case ready = 4
  /// Successor to master: no.
  case refuse = 5
  /// Old master to successor: the addresses are gone from here, take them with this term.
  case release = 6
}

/// Why a planned move was begun.
package enum HandoverCause: UInt8, Hashable, Sendable, CaseIterable, CustomStringConvertible, Codable {
  case `operator` = 0
  case shutdown = 1
  case maintenance = 2
  case probe = 3
  case degraded = 4
  case preempted = 5
  case coverage = 6
  case unrouted = 7
  case hiccup = 8
  case superseded = 9

  /// Whether the group moves even to a node whose configuration lacks some of the VIPs.
  package var isForced: Bool { self == .shutdown || self == .probe || self == .degraded || self == .superseded }

  /// Whether the group may go to an unhealthy node for it.
  package var movesUnhealthyGroup: Bool { self == .shutdown || self == .hiccup }

  package var description: String {
    switch self {
    case .operator: "asked by the operator"
    case .shutdown: "the agent is shutting down"
    case .maintenance: "the node goes into maintenance"
    case .probe: "a probe is failing"
    case .degraded: "failing probes lowered the priority"
    case .preempted: "a higher-ranked node returned"
    case .coverage: "the master could not serve all addresses"
    case .unrouted: "the master lacked a BGP session"
    case .hiccup: "the old master is back from a hiccup"
    case .superseded: "the other database was promoted later"
    }
  }
}
