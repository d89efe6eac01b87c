// Combines the probes of one group into this node's eligibility and effective priority.
//
// A probe that is failing or has no verdict yet makes the node ineligible, lowers its priority or has no effect, as
// configured. Alternatively a rule over several probes decides (ProbeRule). A reload must not move VIPs by itself, so
// verdicts survive it, and a probe that is added to a healthy group counts as passing until it fails.

/// A probe that is not passing, with the reason.
package struct ProbeFault: Hashable, Codable, Sendable {
  package let name: String
  /// The probe's latest failure, or nil while it has no result yet.
  package let outcome: ProbeOutcome?

  package init(name: String, outcome: ProbeOutcome?) {
    self.name = name
    self.outcome = outcome
  }
}

extension ProbeFault: CustomStringConvertible {
  /// For example `web: connection refused`.
  package var description: String { "\(name): \(outcome.map(String.init(describing:)) ?? "no result yet")" }
}

/// The probes' results at one moment, from which a hook can work out a priority of its own.
package struct ProbeSummary: Hashable, Sendable {
  /// The names of the failing probes, whatever their consequence.
  package let failing: [String]
  /// The points that passing probes add to the priority.
  package let gain: Int
}

extension ProbeResult {
  /// Whether `when-full: keep` keeps this attempt from counting.
  package func isExcusedAsFull(by probe: ProbeSpecification) -> Bool { isFull && probe.whenFull == .keep }
}

/// The probes of one group on this host.
package struct GroupHealth: Hashable, Codable, Sendable {
  package struct Probe: Hashable, Codable, Sendable {
    package fileprivate(set) var specification: ProbeSpecification
    package fileprivate(set) var judgement: RiseFall
    /// The priority points from the latest successful attempt, added while the probe passes; see `ProbeResult.weight`.
    package fileprivate(set) var weight = 0
    /// The results exchanged with each peer, in configuration order. Empty unless the nodes probe each other's service.
    package fileprivate(set) var peers: [PeerFindings] = []

    fileprivate init(_ specification: ProbeSpecification, presumed: RiseFall.State = .unknown) {
      self.specification = specification
      judgement = RiseFall(specification, presumed: presumed)
    }

    /// The verdict on the local service: this node's own, combined with the peers' where configured.
    package var state: RiseFall.State {
      specification.peers?.judge(own: judgement.state, reports: peers.lazy.map(\.word)) ?? judgement.state
    }

    /// The points that this probe currently adds to the node's priority.
    package var gain: Int { state == .passing ? weight : 0 }

    fileprivate var fault: ProbeFault? {
      switch state {
      case .passing: nil
      case .unknown: ProbeFault(name: specification.name, outcome: nil)
      case .failing where judgement.state == .failing:
        ProbeFault(name: specification.name, outcome: judgement.lastFailure)
      case .failing: ProbeFault(name: specification.name, outcome: reported)
      }
    }

    /// The first failure that a peer reports for the local service.
    private var reported: ProbeOutcome? {
      peers.first { $0.word != .unknown }.map { .reported(by: $0.node, $0.word) }
    }

    /// Sets the list of peers, if the nodes probe each other's service. Peers that remain keep their results.
    fileprivate mutating func meet(_ nodes: [String]) {
      let known = peers
      guard specification.peers != nil else { return peers = [] }
      peers = nodes.map { node in
        guard var peer = known.first(where: { $0.node == node }) else {
          return PeerFindings(node: node, judgement: RiseFall(specification, isPatient: true))
        }
        peer.judgement.reconfigure(specification)
        return peer
      }
    }
  }

  /// The probes in the order of the configuration.
  package private(set) var probes: [Probe]
  /// The all/any/at-least rule over the group's probes, or nil if each probe counts on its own.
  package private(set) var rule: ProbeRule?

  /// Creates the state at startup, in which no probe has a verdict.
  ///
  /// - Parameter peers: The names of the other nodes that take part.
  package init(_ specifications: [ProbeSpecification], rule: ProbeRule? = nil, peers: [String] = []) {
    probes = specifications.map { specification in
      var probe = Probe(specification)
      probe.meet(peers)
      return probe
    }
    self.rule = rule
  }

  /// Returns the index of the named probe, or nil if there is no such probe.
  package func index(of name: String) -> Int? {
    probes.firstIndex { $0.specification.name == name }
  }

  /// Returns whether a result changes nothing: it is a success of a probe that already passes, with the same weight.
  package func isConfirmed(by result: ProbeResult, at index: Int, of node: String? = nil) -> Bool {
    guard result.outcome.isSuccess, probes.indices.contains(index) else { return false }
    guard let node else { return probes[index].judgement.state == .passing && probes[index].weight == result.weight }
    return probes[index].peers.first { $0.node == node }?.judgement.state == .passing
  }

  /// Records one result of the probe at `index`, and returns the change of its verdict, if any. An unknown index or
  /// node is ignored, because a result may arrive after its probe was removed.
  ///
  /// - Parameters:
  ///   - node: The peer whose service was probed, or nil for the local service.
  ///   - now: A monotonic time with any origin.
  package mutating func record(
    _ result: ProbeResult,
    at index: Int,
    of node: String? = nil,
    now: Duration,
    isExcused: Bool = false
  ) -> RiseFall.Change? {
    guard probes.indices.contains(index) else { return nil }
    if let node {
      guard let peer = probes[index].peers.firstIndex(where: { $0.node == node }) else { return nil }
      // A verdict that this node cannot renew must not overrule the peer's own for ever.
      let isOutdated: Bool = probes[index].peers[peer].judgement.passedAt.map { now - $0 >= .seconds(60) } ?? true
      if !result.outcome.isEvidence, isOutdated {
        probes[index].peers[peer].judgement = RiseFall(probes[index].specification, isPatient: true)
      }
      return probes[index].peers[peer].judgement.record(result, at: now)
    }
    if result.isExcusedAsFull(by: probes[index].specification) {
      return probes[index].judgement.excuseFull(result, at: now)
    }
    if result.outcome.isSuccess { probes[index].weight = result.weight }
    return probes[index].judgement.record(result, at: now, isExcused: isExcused)
  }

  /// Discards a failure that a stall overlapped, if `RiseFall.excuseStall` allows that, and returns whether it did.
  package mutating func excuseStall(_ outcome: ProbeOutcome, at index: Int, of node: String?, now: Duration) -> Bool {
    guard let node else { return probes[index].judgement.excuseStall(outcome, at: now) }
    guard let peer = probes[index].peers.firstIndex(where: { $0.node == node }) else { return false }
    return probes[index].peers[peer].judgement.excuseStall(outcome, at: now)
  }

  /// Returns the health as it would be if the named probes passed.
  package func leavingOut(_ names: some Collection<String>) -> GroupHealth {
    var rest: GroupHealth = self
    for index in names.compactMap(index(of:)) {
      rest.probes[index] = Probe(probes[index].specification, presumed: .passing)
    }
    return rest
  }

  /// Applies a reloaded list of probes. A probe with the same name keeps its verdict, whatever else changed. A new
  /// probe is presumed passing if the node is eligible, so that adding it does not move VIPs before its first result.
  ///
  /// - Parameter peers: The names of the other nodes that take part.
  package mutating func reconfigure(
    _ specifications: [ProbeSpecification],
    rule: ProbeRule? = nil,
    peers: [String] = []
  ) {
    let presumed: RiseFall.State = isEligible ? .passing : .unknown
    let known = Dictionary(probes.map { ($0.specification.name, $0) }, uniquingKeysWith: { first, _ in first })
    probes = specifications.map { specification in
      var probe = known[specification.name] ?? Probe(specification, presumed: presumed)
      probe.judgement.reconfigure(specification)
      // A weight from a different check does not carry over.
      if probe.specification.kind != specification.kind { probe.weight = 0 }
      probe.specification = specification
      probe.meet(peers)
      return probe
    }
    self.rule = rule
  }

  /// Whether the probes allow this node to hold the group's VIPs. Always true for a group without probes.
  package var isEligible: Bool { fault == nil }

  /// The probe that makes this node ineligible, or nil: the first required probe that is not passing, or else one that
  /// breaks the rule. If pending verdicts could still satisfy the rule, a probe without a verdict is named.
  package var fault: ProbeFault? {
    // Iterating by index avoids copying each probe, which would cost more than the check.
    for index in probes.indices where probes[index].specification.consequence == .ineligible {
      if let fault = probes[index].fault { return fault }
    }
    guard let rule else { return nil }
    let states = Dictionary(probes.map { ($0.specification.name, $0) }, uniquingKeysWith: { first, _ in first })
    guard !rule.holds({ states[$0]?.state == .passing }) else { return nil }
    let faults = rule.names.compactMap { states[$0]?.fault }
    let isOpen = rule.holds { name in states[name].map { $0.fault?.isPending ?? true } ?? false }
    return faults.first { $0.isPending == isOpen } ?? faults.first
  }

  /// Returns `base` plus the points of passing probes, minus the weights of the other probes, clamped to 1 to 254.
  package func effectivePriority(base: Int) -> Int {
    var gained = 0
    for index in probes.indices {
      if probes[index].state == .passing {
        gained += probes[index].gain
      } else if case .weight(let weight) = probes[index].specification.consequence {
        gained -= weight
      }
    }
    return min(max(base + gained, 1), 254)
  }

  package var summary: ProbeSummary {
    ProbeSummary(
      failing: probes.filter { $0.state == .failing }.map(\.specification.name),
      gain: probes.reduce(0) { $0 + $1.gain }
    )
  }

  /// Returns the effective priority without the deductions for probes that are not passing.
  package func priorityIfPassing(base: Int) -> Int { min(max(probes.reduce(base) { $0 + $1.gain }, 1), 254) }

  /// Whether a stall has delayed the verdict of a probe that has not passed since.
  package var excusesStall: Bool {
    probes.indices.contains {
      probes[$0].judgement.hasExcusedStall && probes[$0].state == .passing
        && probes[$0].specification.consequence != .ignore
    }
  }

  /// Whether a probe would notice that a hook has stopped the service, or has not started it yet.
  package var testsService: Bool {
    probes.contains { $0.specification.kind.testsService || $0.specification.kind.asksRole }
  }

  /// The probes that are not passing, in the order of the configuration.
  package var faults: [ProbeFault] { probes.compactMap(\.fault) }

  /// Every probe's verdict in four bits, the first probe in the lowest ones: the report that a heartbeat carries. Only
  /// the first 16 probes fit; the configuration allows no more.
  package var packedVerdicts: UInt64 { Self.pack(probes.lazy.map(\.judgement.verdict)) }

  /// Returns this node's verdicts on a peer's service, four bits for each probe, or 0 if there are none.
  package func packedFindings(of node: String) -> UInt64 {
    Self.pack(probes.lazy.map { $0.peers.first { $0.node == node }?.judgement.verdict ?? .unknown })
  }

  /// Discards this node's verdicts on a dead peer's service, which may be in any state when the peer returns.
  package mutating func forgetFindings(of node: String) {
    for index in probes.indices {
      guard let peer = probes[index].peers.firstIndex(where: { $0.node == node }) else { continue }
      probes[index].peers[peer].judgement = RiseFall(probes[index].specification, isPatient: true)
    }
  }

  /// Stores a peer's verdicts on the local service (four bits for each probe, 0 for none), replacing its last report.
  /// Returns the verdicts that changed, and whether the combined state of any probe changed.
  ///
  /// - Parameter isExcused: Returns true to postpone a reported failure of a probe that is passing.
  package mutating func hear(
    _ word: UInt64,
    from node: String,
    isExcused: (ProbeSpecification) -> Bool = { _ in false }
  ) -> (news: [News], changesBelief: Bool) {
    var (news, changesBelief) = ([News](), false)
    for (index, verdict) in Self.unpackVerdicts(word, count: probes.count).enumerated() {
      guard let peer = probes[index].peers.firstIndex(where: { $0.node == node }),
        probes[index].peers[peer].word != verdict
      else { continue }
      let former = probes[index].state
      if former == .passing, verdict != .passed, verdict != .unknown, isExcused(probes[index].specification) {
        continue
      }
      probes[index].peers[peer].word = verdict
      if probes[index].state != former { changesBelief = true }
      if verdict != .unknown { news.append(News(probe: probes[index].specification.name, verdict: verdict)) }
    }
    return (news, changesBelief)
  }

  /// A peer's changed verdict on the local service, for one probe.
  package struct News: Hashable, Sendable {
    package let probe: String
    package let verdict: ProbeVerdict
  }

  private static func pack(_ verdicts: some Sequence<ProbeVerdict>) -> UInt64 {
    verdicts.prefix(16).enumerated().reduce(0) { word, verdict in
      word | UInt64(verdict.element.rawValue) << (4 * verdict.offset)
    }
  }

  /// Unpacks the verdicts of the first `count` probes (0 to 16) of a heartbeat's report; a value that this version
  /// does not know reads as unknown.
  package static func unpackVerdicts(_ word: UInt64, count: Int) -> [ProbeVerdict] {
    (0..<min(max(count, 0), 16)).map { ProbeVerdict(rawValue: UInt8(word >> (4 * $0) & 0xf)) ?? .unknown }
  }
}
