// Nodes probe at different moments, so a failure that they all share lowers one priority before the other, and its end
// raises one first. A move for that would reset connections and gain nothing. Before a move for a weight, the successor
// therefore probes afresh, and then the master. A success between two failures of the master shows that the failure is
// the master's alone.

import Base
import Health

/// Both sides of the check before a move for a weight.
struct Recheck: Hashable, Codable, Sendable {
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
    var isConfirmed = false
  }

  private var inquiry: Inquiry?
  private var reply: Reply?
  private var round: UInt32 = 0
  /// When a weighted probe last failed on decisive evidence.
  private var crashedAt: Instant?

  /// How long the master of a crashed service waits for the results, beside two round trips.
  private static let afterCrash: Duration = .milliseconds(20)
  /// A service that hangs is asked again just before the master learns of its timeout. That attempt counts.
  private static let headStart: Duration = .milliseconds(10)

  /// The round in which this node asks its backups to probe.
  var question: UInt32? { inquiry == nil ? nil : round }

  /// The round of a master in which this node's weighted probes have passed.
  func answer(to master: WireID) -> UInt32? {
    reply.flatMap { $0.master == master && $0.isConfirmed ? $0.round : nil }
  }

  /// Whether even a result that changes no verdict matters.
  var isUnderWay: Bool { inquiry != nil || reply != nil }

  /// Takes a result of this node's own service.
  mutating func note(_ result: ProbeResult, of probe: ProbeSpecification, changesVerdict: Bool, at now: Instant) {
    guard case .weight = probe.consequence else { return }
    if changesVerdict, result.isDecisive, !result.outcome.isSuccess { crashedAt = now }
    inquiry?.results?.note(result.outcome, of: probe, at: now)
    reply?.results.note(result.outcome, of: probe, at: now)
  }

  // MARK: The master

  /// Whether the group may go to a successor of higher priority now. Begins or continues the check if not.
  mutating func permitsMove(
    of group: WireID,
    to successor: Int,
    _ health: GroupHealth,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) -> Bool {
    let failing: [GroupHealth.Probe] = health.weighted.filter { $0.state != .passing }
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
    let id: WireID = context.ids[successor]
    guard peers[successor].record?.rechecked == round || !context.peers[successor].knowsRechecks else {
      current.confirmed.remove(id)
      return false
    }
    if current.confirmed.insert(id).inserted {
      current.results = FreshResults(of: failing, in: group, since: current.since - Self.headStart, &outbox)
    }
    return current.results?.isComplete == true
  }

  /// Ends an evaluation, and with it a check that no move needs any more.
  mutating func settle(_ outbox: inout Outbox) {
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
      let asked = peers.report(of: node, context)?.recheck
    else { return reply = nil }
    let passing: [GroupHealth.Probe] = health.weighted.filter { $0.state == .passing }
    if reply?.master != context.ids[node] || reply?.round != asked {
      let results = FreshResults(of: passing, in: group, since: context.now, &outbox)
      reply = Reply(master: context.ids[node], round: asked, results: results)
    }
    let isConfirmed: Bool = reply?.results.isComplete == true && !passing.contains { $0.judgement.isFalling }
    if reply?.isConfirmed != isConfirmed { outbox.isDirty = true }
    reply?.isConfirmed = isConfirmed
  }
}

extension GroupHealth {
  /// The probes whose failure lowers the priority.
  fileprivate var weighted: [Probe] {
    probes.filter { if case .weight = $0.specification.consequence { true } else { false } }
  }
}

extension RiseFall {
  fileprivate var isRising: Bool { state == .failing && streak > 0 }
  fileprivate var isFalling: Bool { state == .passing && streak > 0 }
}
