// Nodes probe at different moments, so a failure that they all share shows on one before the other, and so does its end.
// A move for that would reset connections and gain nothing. Before a move for a probe, the successor therefore probes
// afresh, and so does the master. Docs/Design/Election.md, "Moves for a probe".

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

  /// Whether the group may go to a successor now. Begins or continues the check if not.
  mutating func permitsMove(
    of group: WireID,
    for occasion: Occasion,
    to successor: Int,
    _ health: GroupHealth,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) -> Bool {
    let failing: [GroupHealth.Probe] = health.probes(for: occasion).filter { $0.state != .passing }
    guard !failing.isEmpty else { return true }
    var current: Inquiry = inquiry ?? beginRound(until: deadline(for: failing, context), context, &outbox)
    current.isWanted = true
    defer { inquiry = current }
    guard alarms.wait(for: .recheck, until: current.deadline, context) else { return true }
    if failing.contains(where: { $0.judgement.isRising }) {
      current.hasSucceeded = true
      return false
    }
    // A relapse may be shared, too.
    if current.hasSucceeded { current = beginRound(until: current.deadline, context, &outbox) }
    // A new failure must not wait for a second timeout of the master, which therefore probes beside its successor.
    let isUrgent: Bool = occasion == .failure && !hasWaited
    if isUrgent, current.results == nil {
      current.results = FreshResults(of: failing, in: group, since: context.now, &outbox)
    }
    let id: WireID = context.ids[successor]
    // A successor whose probe is not being run would never answer, and clients would wait for the deadline.
    let canAnswer: Bool =
      context.peers[successor].knowsRechecks && peers[successor].record?.failedHooks.hasStaleProbe != true
    guard peers[successor].record?.rechecked == round || !canAnswer else {
      current.confirmed.remove(id)
      return false
    }
    if isUrgent { return true }
    // A success between two failures of the master shows that the failure is the master's alone.
    if current.confirmed.insert(id).inserted {
      current.results = FreshResults(of: failing, in: group, since: current.since - Self.headStart, &outbox)
    }
    return current.results?.isComplete == true
  }

  /// Ends an evaluation, and with it a check that no move needs any more.
  mutating func settle(_ health: GroupHealth, _ outbox: inout Outbox) {
    if hasWaited, health.isEligible { hasWaited = false }
    guard let isWanted = inquiry?.isWanted else { return }
    inquiry?.isWanted = false
    if !isWanted { (inquiry, outbox.isDirty) = (nil, true) }
  }

  private mutating func beginRound(until deadline: Instant, _ context: Context, _ outbox: inout Outbox) -> Inquiry {
    round &+= 1
    outbox.isDirty = true
    return Inquiry(since: context.now, deadline: deadline)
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
    _ context: Context,
    _ outbox: inout Outbox
  ) {
    guard isBackup, let node = peers.indices.first(where: { peers[$0].record?.recheck != nil }),
      let master = peers.report(of: node, context), let asked = master.recheck
    else { return reply = nil }
    let passing: [GroupHealth.Probe] = health.probes(askedBy: master).filter { $0.state == .passing }
    if reply?.master != context.ids[node] || reply?.round != asked {
      let results = FreshResults(of: passing, in: group, since: context.now, &outbox)
      let passed: [String] = passing.filter { $0.judgement.state == .passing }.map(\.specification.name)
      reply = Reply(master: context.ids[node], round: asked, results: results, passed: Set(passed))
    }
    let isFailing: Bool = passing.contains { probe in
      probe.judgement.isFalling
        || probe.judgement.state == .failing && reply?.passed.contains(probe.specification.name) == true
    }
    let isConfirmed: Bool = reply?.results.isComplete == true && !isFailing
    if reply?.isConfirmed != isConfirmed { outbox.isDirty = true }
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
