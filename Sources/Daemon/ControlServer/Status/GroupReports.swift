// The groups, who holds them, and their probes, as reports show them.

import Base
import ConfigFile
import Control
import Election
import Health
import Heartbeats
import Journal
import Settings

extension Snapshot {
  /// - Parameter accounts: One for each node.
  func report(group: GroupStatus, _ accounts: [HostAccount], _ probeChanges: [ProbeName: Timestamp]) -> GroupReport {
    let name = group.settings.name
    let ofRouters: [String] = routerWarnings[WireID(name: name)] ?? []
    let suspects: [String] = group.unheardMasters.map { settings.nodes[$0].name }
    let unheard: String? = suspects.isEmpty ? nil : suspects.joined(separator: " or ")
    let master: String? = group.master.map { settings.nodes[$0].name } ?? group.router.map { "\($0)" }
    let blocked: [String] = unheard.map { [GroupReport.blockedHeartbeats(of: $0)] } ?? []
    let ofHost: [String] = missingVotes(in: group) + hindrances(of: group) + gaps(of: group) + missingRouting(of: group)
    let ofHooks: [String] = accounts.flatMap { $0.hookWarnings(in: group) + $0.programWarnings(in: group) }
    let ranking: [Int] = group.ranking(of: settings.nodes)
    var report = GroupReport(
      name: name,
      state: isWitness(in: group) ? .witness : GroupReport.State(group.state),
      master: master ?? unheard,
      term: group.term,
      priority: group.settings.priorities[settings.here] ?? 0,
      effectivePriority: group.effectivePriority,
      virtualAddresses: addresses(of: group),
      reason: group.reason.marking(missing: missingInterfaces).inRetrospect,
      since: wallClock(group.since),
      preempt: group.settings.preempt,
      safety: group.settings.vrrp == nil ? GroupReport.Safety(rawValue: group.settings.safety.rawValue) : .vrrp,
      votes: group.votes.map { self.report(votes: $0, accounts) },
      nodes: accounts.indices.compactMap { index in
        self.report(node: index, in: group).map { accounts[index].completing($0, in: group, ranking: ranking) }
      },
      warnings: blocked + ofHost + ofHooks
        + group.claims.map { "address conflict: \($0)" }
        + RealServerCheck.problems(of: group.settings, in: settings, quiet: quietAddresses)
        .map { "\($0): \(RealServerCheck.suggestion)" } + ofRouters,
      probes: group.health.probes.map { probe in
        self.report(probe, since: probeChanges[ProbeName(group: name, probe: probe.specification.name)])
      },
      hooks: hooks[name],
      availabilityTarget: group.settings.availabilityTarget,
      heartbeatsBlocked: unheard != nil,
      connections: settings.node.isWitness ? nil : connections.report(on: group.settings)
    )
    report.warnings += distantVoters(of: group)
    report.bindProblem = bindProblem(of: group)
    report.links = links(of: group)
    report.unknownHolder = group.unknownHolder?.description
    report.obstacles = obstacles(of: group)
    report.warnings += report.links.filter { $0.state == .silent }.map { $0.silence(on: settings.node.name) }
    report.unansweredVIP = unansweredVIPs[WireID(name: name)]
    if let finding = report.unreachableVIP { report.warnings.append(finding.text) }
    report.warnings += report.nodes.compactMap(\.forwardingProblem)
    report.healthPort = healthPorts[WireID(name: name)]
    if let problem: String = report.healthPort?.problem { report.warnings.append(problem) }
    report.mode = group.settings.delivery.isAnycast ? .anycast : .failover
    if report.isAnycast { report.master = group.state == .master ? settings.node.name : report.servers.first }
    report.provider = ProviderReport(of: group.settings, in: self)
    report.pendingMove = group.pendingMove.map { PendingMoveReport(node: $0.node, cause: .init($0.cause)) }
    report.handoverOnly = group.handoverOnly.map {
      HandoverOnlyReport(nodes: $0.nodes, differing: $0.differing)
    }
    report.drainMilliseconds = (group.settings.delivery.drainOrOverlap ?? .zero).nanoseconds / 1_000_000
    report.manualHandover = group.handoverEndsAt.map { GroupReport.ManualHandover(failbackTo: settings.nodes[$0].name) }
    report.rideThrough = rideThrough(of: group)
    report.primaries = group.primaries?.primaries.map { settings.nodes[$0].name }
    report.primaryConflict = group.primaries?.isCritical
    report.warnings += accounts.compactMap { $0.promotionWarning(in: group) }
    return ExcuseAccount(group: group, snapshot: self).completing(report)
  }

  private func links(of group: GroupStatus) -> [LinkReport] {
    guard !node.links.isEmpty else { return [] }
    let interfaces: [String] = group.settings.checkedAddresses.map(\.interface).uniqued()
    return node.links.filter { interfaces.contains($0.interface) }.map { (link: LinkStatus) -> LinkReport in
      let state = LinkReport.State(rawValue: link.state.rawValue) ?? .other
      var report = LinkReport(interface: link.interface, state: state, silentPeers: link.silentPeers)
      report.uncheckedPeers = link.uncheckedPeers
      return report
    }
  }

  private func rideThrough(of group: GroupStatus) -> RideThroughReport? {
    guard group.settings.rideThrough > .zero, settings.isGated else { return nil }
    let displaced: Displacement? = group.master.flatMap { group.records[$0]?.displaced }
    let name: String? = settings.nodes.first { WireID(name: $0.name) == displaced?.node }?.name
    return RideThroughReport(
      limit: group.settings.rideThrough,
      provisionalFor: displaced?.isBarred == false ? name : nil,
      barred: displaced?.isBarred == true ? name : nil,
      hooksWait: displaced?.isBarred == false && group.settings.runHooks == .whenFinal
    )
  }

  private func addresses(of group: GroupStatus) -> [VirtualAddressReport] {
    let announced: Set<VirtualAddress>? =
      group.settings.delivery.bgp == nil ? nil : BGPAccount(self).announced(in: group)
    return group.settings.virtualAddresses.map { address in
      var report = VirtualAddressReport(
        address: "\(address.address)",
        prefixLength: address.prefixLength,
        interface: address.interface,
        present: present.contains(address),
        virtualMAC: group.settings.virtualInterface(of: address).map { "\($0.hardwareAddress)" },
        unserved: group.unserved.contains(address.address)
      )
      report.announced = announced?.contains(address)
      return report
    }
  }

  /// The election and the wire call it `fault` when a node has no priority.
  private func isWitness(in group: GroupStatus) -> Bool {
    group.state == .fault && group.settings.priorities[settings.here] == nil
      && (settings.node.isWitness || group.votes != nil)
  }

  private func report(votes: VoteStatus, _ accounts: [HostAccount]) -> VoteReport {
    VoteReport(
      majority: votes.majority,
      inForce: votes.isInForce,
      promisedTo: votes.promisedTo.map { settings.nodes[$0].name },
      others: votes.others.map { accounts[$0.node].completing(report(voter: $0)) },
      arbiter: votes.arbiter.map(report(arbiter:))
    )
  }

  private func report(voter: VoteStatus.Voter) -> VoteReport.Voter {
    let name: String = settings.nodes[voter.node].name
    return switch voter.answer {
    case .silent: .init(node: name, answer: .silent)
    case .unaware: .init(node: name, answer: .unaware)
    case .withheld: .init(node: name, answer: .withheld)
    case .granted(let until): .init(node: name, answer: .granted, remainingMilliseconds: until.map(milliseconds))
    }
  }

  private func report(arbiter answer: VoteStatus.ArbiterAnswer) -> VoteReport.Arbiter {
    var report = VoteReport.Arbiter(
      answer: .notAsked,
      endpoint: arbiter?.endpoint,
      latencyMicroseconds: arbiter?.latency.map { $0.nanoseconds / 1000 },
      problem: arbiter?.fault ?? node.arbiterDispute?.description
    )
    switch answer {
    case .notAsked: break
    case .awaited: report.answer = .awaited
    case .withheld(let holder):
      report.answer = .withheld
      report.holder = holder
    case .granted(let until):
      report.answer = .granted
      report.remainingMilliseconds = milliseconds(until: until)
    }
    return report
  }

  /// Describes the missing votes and their consequence in a cluster with an arbiter, which may itself be silent.
  private func missingVotes(_ missing: [String], with loss: ArbiterLoss, isServed: Bool) -> [String] {
    let risk: String = isServed ? "a node failure now would take the VIPs down: " : ""
    let words = missing.isEmpty ? nil : abstention(of: missing)
    guard let fault = arbiter?.fault else {
      if let dispute = node.arbiterDispute {
        return [
          words.map { "no majority: \($0), and \(dispute)" }
            ?? "\(risk)\(dispute)"
        ]
      }
      let forecast: String = isServed ? "; if that fails as well, the VIPs go down" : ""
      return words.map { ["\($0), and the arbiter decides\(forecast)"] } ?? arbiterWarning
    }
    let span = arbiter?.failsSince.map { node.time - $0 } ?? .zero
    let problem = "the arbiter has not answered for \(span.readable): \(fault)"
    if let words { return ["no majority: \(words), and \(problem)"] }
    return [loss == .drop ? "no majority: \(problem)" : risk + problem]
  }

  private var strayEndpoints: [String] { arbiter?.strayEndpoints.map { [$0] } ?? [] }

  /// A warning if the arbiter is about to fail.
  private var arbiterWarning: [String] { arbiter?.warning.map { ["the arbiter's \($0)"] } ?? [] }

  private func abstention(of nodes: [String]) -> String { sentence(nodes, "does not vote", "do not vote") }

  /// Joins the nodes' names with the singular or the plural of a verb phrase.
  private func sentence(_ nodes: [String], _ one: String, _ several: String) -> String {
    "\(nodes.joined(separator: " and ")) \(nodes.count == 1 ? one : several)"
  }

  /// Describes the missing votes and their consequence; empty if none is missing.
  private func missingVotes(in group: GroupStatus) -> [String] {
    guard let votes = group.votes else { return group.missingQuorum(in: settings) }
    let names = { (answer: VoteStatus.Answer) in
      votes.others.filter { $0.answer == answer }.map { self.settings.nodes[$0.node].name }
    }
    if votes.isSuspended {
      return [
        "this host does not vote: it was started with a different node list than the cluster had, "
          + "and waits until all listed nodes run the same configuration"
      ]
    }
    let unaware = names(.unaware)
    let silent = names(.silent)
    if !votes.isInForce {
      let causes =
        (unaware.isEmpty ? [] : [sentence(unaware, "runs", "run") + " a configuration without quorum"])
        + (silent.isEmpty ? [] : [sentence(silent, "has not been seen", "have not been seen")])
      guard !causes.isEmpty else { return [] }
      return ["no quorum yet: \(causes.joined(separator: ", ")), so a network partition can still cause split brain"]
    }
    let count = settings.nodes.count
    let missing = silent + unaware
    // VIPs that are down already get no forecast.
    let isServed: Bool = group.master != nil
    if let loss = settings.arbiter?.onLoss {
      return missingVotes(missing, with: loss, isServed: isServed) + strayEndpoints
    }
    guard !missing.isEmpty else { return [] }
    let words = abstention(of: missing)
    let rest = count - missing.count
    let spare = count - missing.count - settings.majority
    if spare < 0 { return ["no majority: \(words); \(rest) of \(count) do"] }
    guard isServed else { return [words] }
    return ["\(words); " + (spare == 0 ? "if one more fails, the VIPs go down" : "\(spare) more may fail")]
  }

  /// The obstacles to a backup's takeover that the status shows nowhere else.
  private func hindrances(of group: GroupStatus) -> [String] {
    switch group.hindrance {
    case .promotionRefused?, .linkFading?: ["this host would not take over: \(group.hindrance.map { "\($0)" } ?? "")"]
    default: []
    }
  }

  /// Why some of the addresses cannot be served here. A thousand of them may have the same trouble.
  private func gaps(of group: GroupStatus) -> [String] {
    // A silent link has one warning for all of its VIPs.
    let causes: [Ineligibility] = group.gaps.filter {
      if case .addressFault(_, .silentLink) = $0 { false } else { true }
    }
    let shown = causes.prefix(4).map {
      "not all addresses can be served here: \($0.marking(missing: missingInterfaces))"
    }
    let more = causes.count - shown.count
    return more > 0 ? shown + ["\(more) more addresses cannot be served here"] : shown
  }

  /// The routes and rules that are missing while the addresses are served.
  private func missingRouting(of group: GroupStatus) -> [String] {
    guard !missingRouting.isEmpty else { return [] }
    return group.settings.routing.compactMap { entry in
      missingRouting[entry].map { "\(entry) is missing: \($0)" }
    }
  }

  private func report(node index: Int, in group: GroupStatus) -> GroupNodeReport? {
    guard let priority = group.settings.priorities[index] else { return nil }
    let record = group.records[index]
    let verdicts = GroupHealth.unpackVerdicts(record?.verdicts ?? 0, count: group.settings.probes.count)
    var report = GroupNodeReport(
      node: settings.nodes[index].name,
      state: record.map { GroupReport.State($0.state) },
      priority: priority,
      effectivePriority: record.map { Int($0.effectivePriority) },
      eligible: record?.isEligible,
      lacking: record.map { max(Int($0.lacking) - Int($0.unrouted), 0) },
      term: record?.term,
      probes: zip(group.settings.probes, verdicts).map { PeerProbeReport(name: $0.name, outcome: $1.inReport) },
      found: found(of: settings.nodes[index].name, in: group),
      elsewhere: node.disagreements.first { $0.node == index && $0.group == group.settings.name }?.addresses,
      missingAddresses: group.missing[index]?.description,
      failbackHeld: record.map { _ in group.heldFailbacks.contains(index) },
      draining: drain(of: index, in: group)
    )
    if let missing: AddressSpans = group.missing[index]?.named, !missing.isEmpty {
      report.missingRanges = missing.spans.map { .init(first: "\($0.lowerBound)", last: "\($0.upperBound)") }
    }
    report.standsByUnhealthy = record.map { $0.state == .fault && $0.keeping?.isEntitled == true }
    report.full = record.map { $0.isFull && $0.state == .master }
    report.excusesFailure = record.map { $0.isRestarting || $0.excusesStall }
    report.awaitsHook = record?.awaitsHook
    report.failbackDampedSeconds = record.flatMap { $0.dampedSeconds > 0 ? Int($0.dampedSeconds) : nil }
    return report
  }

  private func drain(of index: Int, in group: GroupStatus) -> DrainingReport? {
    if index == settings.here {
      return group.drain.map {
        DrainingReport(connections: $0.connections, remainingMilliseconds: max(-milliseconds(since: $0.deadline), 0))
      }
    }
    // A master's drain has been requested, but has not begun.
    guard let record = group.records[index], record.state != .master, let drain = record.drain else { return nil }
    return DrainingReport(
      connections: drain.connections.map { Int($0) },
      remainingMilliseconds: Int64(drain.secondsLeft) * 1000
    )
  }

  /// The result of probing a group's service on another node; nil if this node does not probe it.
  private func found(of node: String, in group: GroupStatus) -> [PeerProbeReport]? {
    let found = group.health.probes.compactMap { probe in
      probe.peers.first { $0.node == node }.map { peer in
        PeerProbeReport(name: probe.specification.name, outcome: peer.judgement.verdict.inReport)
      }
    }
    return found.isEmpty ? nil : found
  }

  private func report(_ probe: GroupHealth.Probe, since: Timestamp?) -> ProbeReport {
    let specification = probe.specification
    let judgement = probe.judgement
    var latency: Int64?
    if case .passed(let span)? = judgement.lastOutcome { latency = span.nanoseconds / 1000 }
    return ProbeReport(
      name: specification.name,
      kind: ProbeReport.Kind(rawValue: specification.kind.word),
      target: specification.kind.target,
      verdict: ProbeReport.Verdict(judgement.state),
      lastOutcome: judgement.lastOutcome?.inReport,
      latencyMicroseconds: latency,
      consequence: specification.consequence.inReport,
      since: judgement.state == .unknown ? nil : since,
      heldDownUntil: judgement.heldDown(at: .nanoseconds(node.time.nanoseconds)).map { time + $0 },
      warning: judgement.warning,
      peers: specification.peers.map { rule in
        ProbePeersReport(
          rule: ProbePeersReport.Rule(rawValue: rule.rawValue),
          verdict: ProbeReport.Verdict(probe.state),
          found: probe.peers.map { ProbePeersReport.Finding(node: $0.node, outcome: $0.word.inReport) }
        )
      }
    )
  }
}

extension GroupReport.State {
  init(_ state: GroupState) {
    switch state {
    case .initial: self = .initial
    case .backup: self = .backup
    case .master: self = .master
    case .fault: self = .fault
    }
  }
}

extension PendingMoveReport.Cause {
  fileprivate init(_ cause: PendingMove.Cause) {
    switch cause {
    case .noMaster: self = .noMaster
    case .masterUnfit: self = .masterUnfit
    case .failback: self = .failback
    }
  }
}

extension ProbeReport.Verdict {
  package init(_ state: RiseFall.State) {
    switch state {
    case .unknown: self = .unknown
    case .passing: self = .passing
    case .failing: self = .failing
    }
  }
}

extension ProbeSpecification.Consequence {
  fileprivate var inReport: ProbeReport.Consequence {
    switch self {
    case .ineligible: .ineligible
    case .weight(let points): .weight(points)
    case .judged: .judge
    case .ignore: .ignore
    }
  }
}
