// One group of virtual addresses on one node: who holds it, and what this node does about that.
//
// The machine works by facts: inputs only change facts (what peers say, probes, links, completions), and `evaluate`
// looks at all of them and draws the conclusions, again and again until none is left. So it does not matter in which
// order facts arrive, a timer that fires early or twice concludes nothing, and each rule stands in one place.
// Docs/Explanation/Election.md describes the rules.

import Base
import Health
import VRRP

/// The state machine of one group on one node.
package struct Group: Hashable, Codable, Sendable {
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

  /// The group's identity on the wire.
  package internal(set) var id: WireID
  /// What the configuration says.
  @Shared package internal(set) var settings: GroupSettings
  /// Where the group stands.
  package internal(set) var state: State
  /// Why, and since when.
  package internal(set) var reason: Reason = .started
  package internal(set) var since: Instant
  /// What VRRP says, where that elects the master.
  package internal(set) var router: VirtualRouter?
  /// Why this host cannot send or receive advertisements; nil when it can.
  var routerFault: String?
  /// The terms that are known.
  package internal(set) var terms: Terms
  /// What the other nodes have said, by their position in `Settings.nodes`.
  package internal(set) var peers: [PeerRecord]
  /// The handover that this node takes part in.
  package internal(set) var handover: Handover?
  /// The last handovers, as far as they still matter.
  var past = PastHandovers()
  /// An operator's request that has not been answered.
  var request: OperatorRequest?

  /// The probes' verdicts, and the identity of the list that they are about.
  package internal(set) var health: GroupHealth
  var probeList: WireID?
  /// Which of the addresses this host can serve.
  var coverage = Coverage()
  /// The node that answers for all of the addresses under a name that is unknown here; and whether one does for any of them
  /// that has to give way.
  var holder: String?
  var isContested = false
  /// Addresses that have left the group, while the kernel is removing them.
  var departing: [UInt64: [IPAddress]] = [:]
  /// The pause after the kernel refused the addresses.
  var addressPause = CoolDown()
  /// A host outside the cluster that has said that it has one of the addresses, while no node had them.
  var earlyClaim: AddressClaim?
  /// The host that the group is left to, while that is the cause of `addressPause`.
  var foreignOwner: ForeignOwner?
  /// What this node stands with in the election; nil while something forbids it to hold the group.
  var candidacy: Candidacy?
  /// The pings of the VIPs; nil while the master is heard.
  var ping: VIPPing?
  /// What a promotion waits for.
  var permits = Permits()
  /// Whether the others are asked to report on the group.
  var inquiry = Inquiry()
  /// The hooks that were notified and run.
  var hooks = HookLedger()
  /// Whether the voters know that they are asked.
  var electorate = Electorate.assumed
  /// Whom this node has promised the group to, as a voter.
  var vote: Vote?
  /// The vote of an arbiter outside of the cluster, while it is wanted.
  var arbiterVote: ArbiterVote?
  /// When it may move, while many others do.
  var slot: Instant?
  /// Who holds the group, as it was last noted. It decides nothing.
  var tenure = Tenure.unknown
  /// What `evaluate` waits for.
  package internal(set) var alarms = Alarms()
  private var operations: UInt64 = 0

  package init(settings: GroupSettings, nodes: Int, peers: [String], term: UInt64, at now: Instant) {
    id = WireID(name: settings.name)
    _settings = Shared(wrappedValue: settings)
    terms = Terms(kept: term)
    health = GroupHealth(settings.probes, rule: settings.rule, peers: peers)
    probeList = settings.asksPeers ? settings.probeList : nil
    self.peers = Array(repeating: PeerRecord(), count: nodes)
    router = settings.vrrp.map { VirtualRouter($0) }
    state = .initial(until: now, cleaning: 0)
    since = now
  }

  mutating func nextOperation() -> UInt64 {
    operations += 1
    return operations
  }

  // MARK: Questions

  /// Whether the operator moved the group away from here, so that this node does not take it back by preemption.
  package var isPreemptionHeld: Bool { past.isPreemptionHeld }

  /// The state as others see it.
  package var publicState: GroupState {
    switch state {
    case .initial: .initial
    case .backup: .backup
    case .master: .master
    case .fault: .fault
    }
  }

  /// What a master is at; nil for any other.
  package var phase: Mastership.Phase? {
    if case .master(let mastership) = state { mastership.phase } else { nil }
  }

  /// Whether addresses of an earlier incarnation may still be here.
  var isCleaning: Bool {
    if case .initial(_, .some) = state { true } else { false }
  }

  /// Whether this node answers for the addresses, or may.
  package var isMaster: Bool { publicState == .master }

  /// Whether the addresses are answered for here, or are about to be, so that they need a lease.
  package var needsLease: Bool {
    switch phase {
    case .acquiring, .holding, .releasing(_, next: .handOver, _): true
    case nil, .releasing: false
    }
  }

  /// Whether the kernel is adding the addresses.
  var isAcquiring: Bool {
    if case .acquiring = phase { true } else { false }
  }

  /// Whether the addresses are here.
  package var isHolding: Bool {
    if case .holding = phase { true } else { false }
  }

  /// Until when this node leaves the group alone, since its kernel or a hook refused it; nil when neither has.
  package var sparedUntil: Instant? { [addressPause, permits.pause].compactMap(\.refusal?.until).max() }

  /// What forbids this node to hold the group; nil when nothing does.
  package func ineligibility(_ context: Context) -> Ineligibility? {
    if context.isLeaving { return .leaving }
    if settings.priorities[context.here] == nil { return .notParticipating }
    if context.isCutOff, settings.priorities.count(where: { $0 != nil }) > 1 { return .ownAddressLost }
    if let shortage = shortage(context) { return shortage }
    if let routerFault { return .vrrpUnavailable(routerFault) }
    if let refusal = addressPause.refusal { return .addressFailure(refusal.cause) }
    if let fault = health.fault {
      return fault.outcome.map { .probeFailing(name: fault.name, outcome: $0) } ?? .probePending(name: fault.name)
    }
    if let holder { return .heldElsewhere(node: holder) }
    if !isMaster, let interface = fadingLink(context) { return .linkFading(interface: interface) }
    if context.isInMaintenance { return .maintenance }
    if context.isInSelfDoubt { return .selfDoubt }
    return permits.pause.refusal.map { .promotionRefused($0.cause) }
  }

  /// The rank of this node.
  package func ownRank(_ context: Context) -> Rank {
    Rank(
      lacking: coverage.gaps.count,
      priority: health.effectivePriority(base: settings.priorities[context.here] ?? 0),
      address: context.addresses[context.here]
    )
  }

  /// The rank of another node; nil when it is not alive, has said nothing, or may not hold the group.
  func eligibleRank(of node: Int, _ context: Context) -> Rank? {
    guard context.peers[node].isAlive, let record = peers[node].record, record.isEligible else { return nil }
    return Rank(record, address: context.addresses[node])
  }

  /// The live nodes that take part besides this one.
  func livePeers(_ context: Context) -> [Int] {
    peers.indices.filter { settings.priorities[$0] != nil && context.peers[$0].isAlive }
  }
}
