// Nodes probe at different moments, so a failure that they all share shows on one before the other, and so does its end.
// A move for that would reset connections and gain nothing. Before a move for a probe, the successor therefore probes
// afresh, and so does the master. Docs/Design/Election.md#moves-for-a-probe

import Base
import Health
import Heartbeats

/// Both sides of the check before a move for a probe.
struct Recheck: Hashable, Codable, Sendable {
  enum Occasion {
    /// Failing probes have lowered the master's priority.
    case weight
    /// A probe has made the master ineligible.
    case failure
  }

  /// The master's side.
  private struct Inquiry: Hashable, Codable, Sendable {
    let since: Instant
    /// When the group moves whatever the results are.
    let deadline: Instant
    /// The successors whose success precedes `results`.
    var confirmed: Set<WireID> = []
    var results: FreshResults?
    /// Whether a failing probe has succeeded in this round.
    var hasSucceeded = false
    /// Whether the evaluation under way has found a reason to move.
    var isWanted = true
  }

  /// A backup's side.
  private struct Reply: Hashable, Codable, Sendable {
    let master: WireID
    let round: UInt32
    var results: FreshResults
    /// The probes that passed here when the master asked. With `peers: both`, one may fail and leave this node eligible.
    let passed: Set<String>
    var isConfirmed = false
  }

  private var inquiry: Inquiry?
  private var reply: Reply?
  private var round: UInt32 = 0
  /// When a weighted probe last failed on decisive evidence.
  private var crashedAt: Instant?
  /// Whether this node has been an unhealthy master without a healthy successor, since its probes last passed.
  var hasWaited: Bool = false

  /// How long the master of a crashed service waits for the results, beside two round trips.
  private static let afterCrash: Duration = .milliseconds(20)
  /// A service that hangs is asked again just before the master learns of its timeout. That attempt counts.
  private static let headStart: Duration = .milliseconds(10)

  /// The round in which this node asks its backups to probe.
  var question: UInt32? { inquiry == nil ? nil : round }

  /// The round of a master in which this node's probes have passed.
  func answer(to master: WireID) -> UInt32? {
    reply.flatMap { $0.master == master && $0.isConfirmed ? $0.round : nil }
  }

  /// Whether even a result that changes no verdict matters.
  var isUnderWay: Bool { inquiry != nil || reply != nil }

  /// Takes a result of this node's own service.
  mutating func note(_ result: ProbeResult, of probe: ProbeSpecification, changesVerdict: Bool, at now: Instant) {
    if case .weight = probe.consequence, changesVerdict, result.isDecisive, !result.outcome.isSuccess {
      crashedAt = now
    }
    inquiry?.results?.note(result.outcome, of: probe, at: now)
    reply?.results.note(result.outcome, of: probe, at: now)
  }

  // MARK: The master

  /// Begins or continues the check. The wait is over once the group may go to the successor.
  mutating func prepareMove(
    of group: WireID,
    for occasion: Occasion,
    to successor: Int,
    _ health: GroupHealth,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) -> Wait {
    let failing: [GroupHealth.Probe] = health.probes(for: occasion).filter { $0.state != .passing }
    guard !failing.isEmpty else { return .over }
    var current: Inquiry = inquiry ?? beginRound(until: deadline(for: failing, pass.context), &pass)
    current.isWanted = true
    defer { inquiry = current }
    guard pass.wait(for: .recheck, until: current.deadline) == .pending else { return .over }
    if failing.contains(where: { $0.judgement.isRising }) {
      current.hasSucceeded = true
      return .pending
    }
    // A relapse may be shared, too.
    if current.hasSucceeded { current = beginRound(until: current.deadline, &pass) }
    // A new failure must not wait for a second timeout of the master, which therefore probes beside its successor.
    let isUrgent: Bool = occasion == .failure && !hasWaited
    if isUrgent, current.results == nil {
      current.results = FreshResults(of: failing, in: group, since: pass.now, &pass)
    }
    let id: WireID = pass.context.ids[successor]
    // A successor whose probe is not being run would never answer, and clients would wait for the deadline.
    let canAnswer: Bool =
      pass.context.peers[successor].knowsRechecks && peers[successor].record?.failedHooks.hasStaleProbe != true
    guard peers[successor].record?.rechecked == round || !canAnswer else {
      current.confirmed.remove(id)
      return .pending
    }
    if isUrgent { return .over }
    // A success between two failures of the master shows that the failure is the master's alone.
    if current.confirmed.insert(id).inserted {
      current.results = FreshResults(of: failing, in: group, since: current.since - Self.headStart, &pass)
    }
    return current.results?.isComplete == true ? .over : .pending
  }

  /// Ends an evaluation, and with it a check that no move needs any more.
  mutating func review(_ health: GroupHealth, _ pass: inout Pass) {
    if hasWaited, health.isEligible { hasWaited = false }
    guard let isWanted = inquiry?.isWanted else { return }
    inquiry?.isWanted = false
    guard !isWanted else { return }
    inquiry = nil
    pass.tellPeers()
  }

  private mutating func beginRound(until deadline: Instant, _ pass: inout Pass) -> Inquiry {
    round &+= 1
    pass.tellPeers()
    return Inquiry(since: pass.now, deadline: deadline)
  }

  /// Leaves time for the successor's `fall`, and then for the master's `rise`.
  private func deadline(for failing: [GroupHealth.Probe], _ context: Context) -> Instant {
    let start: Instant = context.now + context.roundTrip * 2
    if crashedAt == context.now { return start + Self.afterCrash }
    let spans: [Duration] = failing.map(\.specification).map { probe in
      let pace: Duration = probe.fastInterval ?? probe.interval.scaled(by: 1 + ProbeSchedule.jitter)
      return max(pace, probe.timeout) * (probe.rise + probe.fall - 1) + probe.timeout
    }
    return start + (spans.max() ?? .zero)
  }

  // MARK: A backup

  /// Probes when a master asks, and confirms for as long as no probe that passes is on its way to failing.
  mutating func answerMaster(
    of group: WireID,
    isBackup: Bool,
    _ health: GroupHealth,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    guard isBackup, let node = peers.indices.first(where: { peers[$0].record?.recheck != nil }),
      let master = peers.report(of: node, pass.context), let asked = master.recheck
    else { return reply = nil }
    let passing: [GroupHealth.Probe] = health.probes(askedBy: master).filter { $0.state == .passing }
    if reply?.master != pass.context.ids[node] || reply?.round != asked {
      let results = FreshResults(of: passing, in: group, since: pass.now, &pass)
      let passed: [String] = passing.filter { $0.judgement.state == .passing }.map(\.specification.name)
      reply = Reply(master: pass.context.ids[node], round: asked, results: results, passed: Set(passed))
    }
    let isFailing: Bool = passing.contains { probe in
      probe.judgement.isFalling
        || probe.judgement.state == .failing && reply?.passed.contains(probe.specification.name) == true
    }
    let isConfirmed: Bool = reply?.results.isComplete == true && !isFailing
    if reply?.isConfirmed != isConfirmed { pass.tellPeers() }
    reply?.isConfirmed = isConfirmed
  }
}

extension GroupHealth {
  /// The probes that can give such an occasion.
  fileprivate func probes(for occasion: Recheck.Occasion) -> [Probe] {
    probes.filter { probe in
      switch (probe.specification.consequence, occasion) {
      case (.weight, .weight), (.ineligible, .failure): true
      case (_, .failure): rule?.names.contains(probe.specification.name) ?? false
      case (_, .weight): false
      }
    }
  }

  /// An ineligible master's clients wait, so only the probes that fail there are run.
  fileprivate func probes(askedBy master: GroupRecord) -> [Probe] {
    guard master.reason == Reason.ineligible(.probeFailing(name: "", outcome: .refused)).code else {
      return probes(for: .weight)
    }
    let verdicts: [ProbeVerdict] = Self.unpackVerdicts(master.verdicts, count: probes.count)
    return probes(for: .failure).filter { probe in
      // With another configuration, the verdicts may belong to other probes.
      master.probeList != nil || index(of: probe.specification.name).map { verdicts[$0] != .passed } == true
    }
  }
}

extension RiseFall {
  fileprivate var isRising: Bool { state == .failing && streak > 0 }
  fileprivate var isFalling: Bool { state == .passing && streak > 0 }
}
