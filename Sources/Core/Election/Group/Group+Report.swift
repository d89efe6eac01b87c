// A group's reports for the peers, the status and the node's counters.

import Base
import Heartbeats

extension Group {
  /// Builds the group's record for a heartbeat to `node`. With a nil `node`, the fields for a specific peer are left
  /// out.
  package func record(_ context: Context, to node: Int? = nil) -> GroupRecord {
    let base = settings.priorities[context.here] ?? 0
    let ineligibility = ineligibility(context)
    var record = GroupRecord(
      id: id,
      state: publicState,
      term: terms.current,
      priority: UInt8(base),
      effectivePriority: UInt8(base == 0 ? 0 : effectivePriority(context)),
      isEligible: ineligibility == nil,
      isClaiming: isClaiming,
      hasYielded: state.backup?.hasYielded ?? false,
      masterSince: serviceBegan(towards: node, context),
      handover: handover?.phase ?? .none,
      handoverPeer: handover.map { $0.isWithdrawn ? .none : context.ids[$0.peer] } ?? .none,
      cause: handover?.cause ?? .operator,
      verdicts: probes.health.packedVerdicts,
      reason: (ineligibility.map { Reason.ineligible($0) } ?? reason).code
    )
    if demandsReturn { (record.handover, record.handoverPeer) = (.demand, context.ids[context.here]) }
    let routed: Reachability = reachability(context)
    record.lacking = UInt16(clamping: addresses.availability.lacking + routed.unrouted)
    record.unrouted = UInt16(clamping: routed.unrouted)
    if election.hasOneMaster { record.bgpSessions = routed.bgpSessions }
    record.awaitsOperator = ineligibility == .awaitsOperator
    record.handoverOnly = handovers.policy.record(settings)
    record.isAnycast = !election.hasOneMaster
    if record.isAnycast, !context.isInMaintenance, case .keptThough = reason { record.reason = reason.code }
    record.votes = settings.safety == .quorum
    if !isMaster { record.hookEndedAt = hooks.endedAt }
    let offer: DrainRules? = handover?.phase == .offer && isHolding ? drainRules(after: record.cause, context) : nil
    let receiver: String? = node.map { context.names[$0] }
    delivery.report(in: &record, to: receiver, offer: offer, at: context.now)
    if isMaster { record.recheck = probes.recheck.question }
    if isMaster, let stage = context.host.providerStages[id] { record.awaitsCloud = stage != .placed }
    record.role = primary.record(to: receiver)
    if let request = handovers.request, request.isForced { record.role?.forces = context.ids[request.target] }
    record.holdsFailback = settings.preempt && isFailbackHeld(context)
    record.resumes = precedence(context)
    record.awaitsReturn = ownership.awaitsReturn
    if isMaster {
      record.displaced = ownership.displaced
      record.lastingSince = ownership.record.handover?.term
    }
    if hooks.hasChangedNothing(mayBeCutOff: state.mastership?.isUnwitnessed == true, settings, context) {
      record.hooklessTerm = ownership.record.masterTerm
    }
    record.isFenced = isMaster && !needsLease && context.isGated
    record.failedHooks = HookSet().with(staleProbe: !probes.stale.isEmpty)
    record.isFull = !probes.full.isEmpty || !primary.fullProbes.isEmpty
    record.lacksEvidence = settings.comparesVerdicts && probes.lacksEvidence
    record.isRestarting = probes.reprieves.isActive
    record.excusesStall = probes.health.excusesStall
    record.awaitsHook = isMaster && context.hooks.isRunning && !settings.hooks.isEmpty && !probes.health.testsService
    if ineligibility?.isOfProbe == true, mayKeep(context) {
      record.keeping = KeepingRecord(lastTerm: ownership.record.masterTerm, isEntitled: isEntitled(context))
      record.keeping?.isLastResort = isLastResort(context)
    }
    if damping.isActive, let end = dampedFailback(context) {
      record.dampedSeconds = UInt16(clamping: (end - context.now + .milliseconds(999)).components.seconds)
    }
    reportProgress(in: &record)
    if let node { address(&record, to: node, context) }
    return record
  }

  /// Adds the fields that differ from one receiver to another.
  private func address(_ record: inout GroupRecord, to node: Int, _ context: Context) {
    record.hearsClaim = peers[node].record?.isClaiming ?? false
    if isStandIn(node, context) {
      record.servesOn = UnbrokenService(hadTraffic: context.peers[node].hadTraffic == true)
    }
    record.reception = reception(towards: node, context)
    record.grants = voting.grants(to: node)
    record.hearsMaster = peers.indices.contains { $0 != node && peers.isServing($0, context) }
    record.findings = probes.findings(of: node, context)
    record.rechecked = probes.recheck.answer(to: context.ids[node])
    if isHandoverOnly(node, context), peers[node].record?.state != .master {
      record.namesLastMaster = handovers.moves.wasLastMaster(node, terms, context)
    }
  }

  /// Returns each node's report by node index, including this node's own. The entry of a silent node is nil.
  func records(_ context: Context) -> [GroupRecord?] {
    peers.indices.map { $0 == context.here ? record(context) : peers.report(of: $0, context) }
  }

  /// Returns the final record of a group that was removed from the configuration, which says that this node takes no
  /// part.
  consuming func lastRecord(_ context: Context) -> GroupRecord {
    settings.priorities[context.here] = nil
    (state, handovers.current, promotion.permits) = (.fault(.notParticipating), nil, Permits())
    return record(context)
  }

  // MARK: Status

  func status(_ context: Context) -> GroupStatus {
    let base = settings.priorities[context.here] ?? 0
    let router: IPAddress? = isMaster ? nil : election.router(at: context.now)
    let master: Int? =
      switch election {
      case _ where isMaster: context.here
      case .native, .anycast: peers.newest(of: peers.masters(context))
      case .vrrp: router.flatMap(context.addresses.firstIndex)
      }
    var unheard: [Int] = []
    if case .native(let native) = election { unheard = native.unheardMasters(settings, peers, context) }
    let isVacant: Bool = master == nil && router == nil && unheard.isEmpty && election.unknownHolder == nil
    return GroupStatus(
      settings: settings,
      state: publicState,
      isHolding: isHolding,
      isMoving: isMoving,
      master: master,
      router: master == nil ? router : nil,
      term: terms.current,
      effectivePriority: base == 0 ? 0 : effectivePriority(context),
      reason: reason,
      since: since,
      gaps: addresses.availability.shortage(settings, context) == nil ? addresses.availability.reasons(settings) : [],
      hindrance: publicState == .backup ? ineligibility(context) : nil,
      obstacles: isVacant ? obstacles(context) : [],
      claims: state.holding?.conflicts.list(settings.delivery.announcement, at: context.now) ?? [],
      unheardMasters: unheard,
      unknownHolder: election.unknownHolder,
      missing: master.map { missingAddresses(of: $0, context) } ?? [:],
      unserved: master.flatMap { missingAddresses(on: $0, context) }?.named ?? AddressSpans(),
      heldFailbacks: master == nil && router == nil ? [] : heldFailbacks(from: master, context),
      handoverEndsAt: master.flatMap { endOfLasting(on: $0, context) },
      drain: election.anycast?.overlap(settings) ?? delivery.drainStatus,
      forwardsTo: delivery.forwardsTo,
      announced: delivery.announced,
      awaitsPrepending: delivery.awaitsPrepending,
      pendingMove: handovers.moves.pending,
      handoverOnly: handovers.policy.status(settings, peers, context),
      primaries: primary.isActive ? primary.conflict : nil,
      health: health,
      excuses: probes.excuses(isMaster: isMaster, isLastResort: isLastResort(context), context).merging(
        primary.fullProbes.map { ($0, Excuse(.fullDatabase)) }
      ) { $1 },
      fullProbes: primary.fullProbes.union(settings.probes.map(\.name).filter(probes.full.contains)),
      patterns: probes.following.patterns,
      votes: quorum(context).map { VoteStatus(voting, peers, $0, context) },
      records: records(context)
    )
  }

  /// Returns the master's VIPs that each other member's configuration lacks, by node index.
  private func missingAddresses(of master: Int, _ context: Context) -> [Int: MissingAddresses] {
    var missing: [Int: MissingAddresses] = [:]
    for node in peers.indices where node != master && settings.priorities[node] != nil {
      guard node == context.here || context.peers[node].isAlive && peers[node].record?.priority ?? 0 > 0 else {
        continue
      }
      missing[node] = peers.missingAddresses(on: node, of: master, settings)
    }
    return missing
  }

  /// Returns the nodes that would preempt if a manual handover had not suspended failback.
  ///
  /// - Parameter master: Nil if the master is a VRRP router outside the cluster.
  private func heldFailbacks(from master: Int?, _ context: Context) -> [Int] {
    let rank = { (node: Int) -> Rank? in
      node == context.here ? ownRank(context) : peers[node].record.map { Rank($0, address: context.addresses[node]) }
    }
    return peers.indices.filter { node in
      let isHeld: Bool =
        node == context.here
        ? settings.preempt && isFailbackHeld(context)
        : peers.report(of: node, context).map { $0.holdsFailback || isMaster && isChosen } == true
      guard isHeld, let own = rank(node) else { return false }
      return master.flatMap(rank).map { $0 < own } ?? true
    }
  }

  /// Whether the group is being moved to or from this node.
  var isMoving: Bool {
    switch phase {
    case .acquiring, .releasing: true
    case .holding(let holding):
      handover != nil || promotion.isPaced || holding.releaseHook != nil || election.anycast?.isLeaving == true
    case nil: handover?.phase == .release
    }
  }

  // MARK: Votes

  /// The next step in enabling the quorum, by whether all peers report that they vote. Nil if nothing changes.
  var nextActivation: QuorumActivation? { voting.nextActivation(peers, isDefault: settings.isSafetyDefault) }

  /// Returns the voters that vote for this node in this group. `here` is this node's index.
  func support(of here: Int) -> Support { voting.support(of: here, peers) }

}
