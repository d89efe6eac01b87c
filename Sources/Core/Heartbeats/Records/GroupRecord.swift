// A node's report on a group in a heartbeat: its state, its eligibility, and the progress of a handover.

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
  /// The number of the group's VIPs that the sender cannot serve, capped at 65,535.
  package var lacking: UInt16 = 0
  /// The number of VIPs in `lacking` that only lack a BGP session.
  package var unrouted: UInt16 = 0
  /// The sender's BGP sessions. Nil without `bgp`, and with anycast.
  package var bgpSessions: BGPSessionRecord?
  /// Whether the sender would be eligible if the operator handed it the group.
  package var awaitsOperator: Bool = false
  /// Whether the receiver was the last master and no longer is. Only sent to a `handover-only` node.
  package var namesLastMaster: Bool = false
  /// The sender's `handover-only` lists. Nil in a group without any.
  package var handoverOnly: HandoverOnlyRecord?
  /// Whether the sender claims the group: it is about to become master, and waits only for its `before-promote` hook or
  /// for the peers' votes.
  package var isClaiming: Bool
  /// Whether the receiver's last report that the sender has heard claims the group. This acknowledges the claim.
  package var hearsClaim: Bool
  /// Whether the sender was master and has given way to another one.
  package var hasYielded: Bool
  /// Whether the sender knows that the group uses a quorum, and acts as a voter.
  package var votes = false
  /// Whether the sender, as a voter, has promised the group to the receiver.
  package var grants = false
  /// Whether the sender hears a serving master other than the receiver, from which its `term` may come.
  package var hearsMaster = false
  /// When the sender, or its predecessors by handover, became master, by the sender's clock. Sent only by a master that
  /// yields to a longer-serving one; nil once it has found that the receiver has not served longer.
  package var masterSince: Instant?
  /// When the sender's `master` or `before-promote` hook last ended, by the sender's clock. A master does not send
  /// this.
  package var hookEndedAt: Instant?
  /// The sender's running drain. From a master, it is the drain that is planned, and comes with a handover offer.
  package var drain: DrainRecord?
  /// Whether the sender forwards to the draining receiver the packets that belong to none of its own connections.
  package var forwards: Bool = false
  /// Why the sender cannot forward to the receiver, whose offer it answers.
  package var forwardingFault: DrainCause?
  /// The connections that the sender has just reset after a handover.
  package var drainLoss: DrainLoss?
  /// The step of a handover that the sender is at.
  package var handover: HandoverPhase
  /// The node to which the handover phase is addressed; `.none` without a handover, or for a withdrawn release.
  package var handoverPeer: WireID
  /// Why a handover was begun; meaningful with `handover`.
  package var cause: HandoverCause
  /// The sender's probe verdicts, as a four-bit `ProbeVerdict` for each probe in the order of the configuration.
  package var verdicts: UInt64
  /// Identifies the probes in `verdicts` (`GroupSettings.probeList`); nil while sender and receiver have the same
  /// configuration.
  package var probeList: WireID?
  /// The hooks whose last run has failed on the sender.
  package var failedHooks = HookSet()
  /// Whether the sender is master, and its provider has not yet confirmed that the cloud routes the VIPs to it.
  package var awaitsCloud: Bool = false
  /// The numeric code of the `Reason` for the sender's state.
  package var reason: UInt8
  /// The sender's verdicts from probing the receiver's service; nil if it does not probe it, or has no verdict yet.
  package var findings: Findings?
  /// The group's VIPs. `leaving` lists those that the sender's configuration has in another group. Both are empty while
  /// sender and receiver have the same configuration.
  package var addresses = AddressSpans()
  package var leaving = AddressSpans()
  /// Whether `addresses` holds placeholders that identify a group without VIPs (`GroupSettings.standIns`).
  package var hasStandIns: Bool = false
  /// A hash of the exact VIPs, sent when they form too many ranges for `addresses` to list them exactly.
  package var addressDigest: UInt64?
  /// Whether the sender does not preempt, because of a manual handover.
  package var holdsFailback: Bool = false
  /// Whether the sender runs the group with `mode: anycast`, and so is master beside others.
  package var isAnycast: Bool = false
  /// The old master, while the sender's takeover is provisional or that node is barred. Only a master sends this.
  package var displaced: Displacement?
  /// Whether the sender may have lost the group in a hiccup, and keeps its sockets until the move is final.
  package var awaitsReturn: Bool = false
  /// The term in which the sender was master, if it asks to resume ahead of higher-ranked nodes while there is no
  /// master.
  package var resumes: UInt64?
  /// The term of the manual handover by which the sender is master.
  package var lastingSince: UInt64?
  /// Set if the receiver has taken over provisionally, although the sender never lost its lease and stays master.
  package var servesOn: UnbrokenService?
  /// Sent by a master to a node that it does not hear, or that is master too.
  package var reception: Reception?
  /// The sender's last term as master, if its hooks changed nothing on other hosts then.
  package var hooklessTerm: UInt64?
  /// Whether the sender's gate is closed, so that it is master only until its kernel has removed the VIPs.
  package var isFenced: Bool = false
  /// Whether this master has yet to add or announce its VIPs. Only the measurement of outages uses it.
  package var isArriving: Bool = false
  /// With a release, how long the sender took from the removal of its first VIP. Only a metric uses it.
  package var removalMicroseconds: UInt32 = 0
  /// The number of the round in which a master asks its backups to rerun their probes, before a probe moves the group.
  package var recheck: UInt32?
  /// The number of the receiver's `recheck` round in which the sender has rerun its probes and they have passed.
  package var rechecked: UInt32?
  /// Whether a probe fails on the sender, and a hook's grace or `debounce` keeps that from counting.
  package var isRestarting: Bool = false
  /// Whether the sender's service is full. Only the status uses it.
  package var isFull: Bool = false
  /// Whether a probe fails on the sender, which knows of no clients or hook that would make the failure follow the VIP.
  package var lacksEvidence: Bool = false
  /// Whether a stall has delayed the verdict of a probe that has not passed since. Only the status uses it.
  package var excusesStall: Bool = false
  /// Whether a hook runs on this master of a group in which no probe tests the service. Only the status uses it.
  package var awaitsHook: Bool = false
  /// Nil unless the sender is unhealthy, and would hold the group if all other nodes were too.
  package var keeping: KeepingRecord?
  /// For how many more seconds the sender's failback is damped.
  package var dampedSeconds: UInt16 = 0
  /// The sender's database, in a group that follows a primary.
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
  /// Whether the old master is known to have received frames while it did not hear the successor. This counts only
  /// where the old master sends no `Reception`, as when its file gives the successor no priority.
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

/// One node's verdicts from probing the service on another node.
package struct Findings: Hashable, Codable, Sendable {
  /// Four bits for each probe, like `GroupRecord.verdicts`; not 0.
  package let verdicts: UInt64
  /// Identifies the probes: the sender's `GroupSettings.probeList`. A receiver with another list ignores the verdicts.
  package let list: WireID

  /// Returns nil if no probe has a verdict yet.
  package init?(verdicts: UInt64, list: WireID) {
    guard verdicts != 0 else { return nil }
    self.verdicts = verdicts
    self.list = list
  }
}

/// The state of a group on one node, as operators see it.
package enum GroupState: UInt8, Hashable, Sendable, CaseIterable, CustomStringConvertible, Codable {
  /// The node listens for a master before it takes part in the election.
  case initial = 0
  /// Ready to take over.
  case backup = 1
  /// The node holds the VIPs, or is adding or removing them.
  case master = 2
  /// The node may not hold the VIPs, for example because of a failing probe or link.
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

  /// Whether the sender is giving the group to the named node.
  package var isOfferOrRelease: Bool { self == .offer || self == .release }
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
  case returned = 10

  /// Whether a command of the operator has moved the group on purpose.
  package var isOperatorsChoice: Bool { self == .operator || self == .maintenance }

  /// Whether the group moves even to a node whose configuration lacks some of the VIPs.
  package var isForced: Bool { self == .shutdown || self == .probe || self == .degraded || self == .superseded }

  /// Whether a handover with this cause may go to an unhealthy node, when all nodes are unhealthy.
  package var movesUnhealthyGroup: Bool {
    [.shutdown, .hiccup, .probe, .degraded, .maintenance, .operator].contains(self)
  }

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
    case .returned: "the node that the operator chose is back from a restart"
    }
  }
}
