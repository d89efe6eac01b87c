// Nodes probe at different moments, so one node sees a shared failure, or the recovery from it, before the others.
// Moving the group then would reset connections and gain nothing. Before a probe moves a group, the successor and the
// master therefore both run the probe again. Docs/Design/Election.md#moves-for-a-probe

import Base
import Health
import Heartbeats

/// The state of the recheck, in which master and successor repeat their probes before a failing probe moves the group.
struct Recheck: Hashable, Codable, Sendable {
  enum Occasion {
    /// Failing probes have lowered the master's priority.
    case weight
    /// A probe has made the master ineligible.
    case failure
  }

  /// The state of a recheck that this node has started as master.
  private struct Inquiry: Hashable, Codable, Sendable {
    let since: Instant
    /// The time at which the group moves even if the recheck has not finished.
    let deadline: Instant
    /// The successors whose probes had passed before the master started the attempts in `results`.
    var confirmed: Set<WireID> = []
    var results: FreshResults?
    /// Whether one of the master's failing probes has had a successful attempt in this round of the recheck.
    var hasSucceeded = false
    /// Whether the current evaluation of the group has found a reason to move it. If not, the recheck is dropped.
    var isWanted = true
  }

  /// The state of a recheck that this node answers as a backup.
  private struct Reply: Hashable, Codable, Sendable {
    let master: WireID
    let round: UInt32
    var results: FreshResults
    /// The probes that were passing on this node when the master asked, or shortly before. With `peers: both`, one of
    /// them may fail and still leave this node eligible, until the peers have found the same.
    let passed: Set<String>
    var isConfirmed = false
  }

  private var inquiry: Inquiry?
  private var reply: Reply?
  private var round: UInt32 = 0
  /// When a weighted probe last failed in a way that bypasses `fall`, such as a crash of the service.
  private var crashedAt: Instant?
  /// Whether this node has been an unhealthy master without a healthy successor, since its probes last passed.
  var hasWaited: Bool = false

  /// How long a master whose service has crashed waits for the recheck, in addition to two round trips.
  private static let afterCrash: Duration = .milliseconds(20)
  /// How long before the recheck an attempt may have begun and still count. A hung service is probed again just before
  /// the master learns that the previous attempt has timed out.
  private static let headStart: Duration = .milliseconds(10)

  /// The number of the recheck round in which this master asks its backups to probe; nil if it is not asking.
  var question: UInt32? { inquiry == nil ? nil : round }

  /// When the group moves even if the recheck has not finished; nil if this master is not asking.
  var deadline: Instant? { inquiry?.deadline }

  /// Returns the number of that master's recheck round if this node's probes have passed in it, and nil otherwise.
  func answer(to master: WireID) -> UInt32? {
    reply.flatMap { $0.master == master && $0.isConfirmed ? $0.round : nil }
  }

  /// Whether a recheck is running, which needs even the probe results that change no verdict.
  var isUnderWay: Bool { inquiry != nil || reply != nil }

  /// Records a probe result for this node's own service.
  mutating func note(_ result: ProbeResult, of probe: ProbeSpecification, changesVerdict: Bool, at now: Instant) {
    if case .weight = probe.consequence, changesVerdict, result.isDecisive, !result.outcome.isSuccess {
      crashedAt = now
    }
    inquiry?.results?.note(result.outcome, of: probe, at: now)
    reply?.results.note(result.outcome, of: probe, at: now)
  }

  // MARK: The master

  /// Begins or continues the master's recheck. Returns `.over` once the group may be handed to the successor.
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
    // The master's probe has succeeded and failed again. The successor may share that failure, so a new round begins.
    if current.hasSucceeded { current = beginRound(until: current.deadline, &pass) }
    // After a new failure, the move must not wait for a second timeout of the master's probe, so master and successor
    // probe in parallel.
    let isUrgent: Bool = occasion == .failure && !hasWaited
    if isUrgent, current.results == nil {
      current.results = FreshResults(of: failing, in: group, since: pass.now, &pass)
    }
    let id: WireID = pass.context.ids[successor]
    // A successor whose probe is not being run would never answer, and clients would wait for the deadline.
    let canAnswer: Bool = peers[successor].record?.failedHooks.hasStaleProbe != true
    guard peers[successor].record?.rechecked == round || !canAnswer else {
      current.confirmed.remove(id)
      return .pending
    }
    if isUrgent { return .over }
    // If the master fails again after the successor has passed, the failure is the master's alone.
    if current.confirmed.insert(id).inserted {
      current.results = FreshResults(of: failing, in: group, since: current.since - Self.headStart, &pass)
    }
    return current.results?.isComplete == true ? .over : .pending
  }

  /// Runs after each evaluation of the group, and drops the recheck if that evaluation found no reason to move.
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

  /// Returns the recheck's deadline, which leaves time for the successor's probes to reach `fall` and then for the
  /// master's to reach `rise`.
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

  /// Runs this backup's probes when a master asks for a recheck, and reports success for as long as none of the passing
  /// probes has begun to fail.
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
      // A service that still answers here, although the probe fails, may have stopped on all nodes.
      let answering: [GroupHealth.Probe] = zip(health.probes, health.verdicts(of: master))
        .filter { $0.judgement.verdict.isAnswer && $1 == .refused }.map(\.0)
      let results = FreshResults(of: passing + answering, in: group, since: pass.now, &pass)
      let passed: [String] = passing.filter { $0.hasPassedLately(at: pass.now) }.map(\.specification.name)
      reply = Reply(master: pass.context.ids[node], round: asked, results: results, passed: Set(passed))
    }
    let isFailing: Bool = passing.contains { probe in
      probe.judgement.isFalling
        || probe.judgement.state == .failing && !probe.judgement.isRising
          && reply?.passed.contains(probe.specification.name) == true
    }
    let isConfirmed: Bool = reply?.results.isComplete == true && !isFailing
    if reply?.isConfirmed != isConfirmed { pass.tellPeers() }
    reply?.isConfirmed = isConfirmed
  }
}

extension GroupHealth {
  fileprivate func verdicts(of peer: GroupRecord) -> [ProbeVerdict] {
    Self.unpackVerdicts(peer.verdicts, count: probes.count)
  }

  /// Returns the probes whose failure can lower the priority (`.weight`) or make the node ineligible (`.failure`).
  fileprivate func probes(for occasion: Recheck.Occasion) -> [Probe] {
    probes.filter { probe in
      switch (probe.specification.consequence, occasion) {
      case (.weight, .weight), (.ineligible, .failure): true
      case (_, .failure): rule?.names.contains(probe.specification.name) ?? false
      case (_, .weight): false
      }
    }
  }

  /// Returns the probes that a backup runs for a master's recheck. If the master is ineligible, clients are waiting, so
  /// only the probes that may fail on the master are run.
  fileprivate func probes(askedBy master: GroupRecord) -> [Probe] {
    guard master.reason == Reason.ineligible(.probeFailing(name: "", outcome: .refused)).code else {
      return probes(for: .weight)
    }
    let verdicts: [ProbeVerdict] = verdicts(of: master)
    // The failure may turn out to be shared. A master that would then keep the group may still move it for a weight.
    let candidates: [Probe] = probes(for: .failure) + (master.keeping == nil ? [] : probes(for: .weight))
    // The verdicts never show what peers have found. That matters unless the master itself fails a required probe that
    // passes here, which moves the group anyway.
    let isExplained: Bool = zip(probes, verdicts).contains { probe, verdict in
      probe.specification.consequence == .ineligible && probe.specification.peers != .both && probe.state == .passing
        && verdict != .passed && verdict != .unknown
    }
    return candidates.filter { probe in
      // With another configuration, the verdicts may belong to other probes.
      master.probeList != nil || !isExplained && probe.specification.peers == .either
        || index(of: probe.specification.name).map { verdicts[$0] != .passed } == true
    }
  }
}

extension GroupHealth.Probe {
  /// Whether this node's own verdict is passing, or has changed so recently that a peer's may be about to follow.
  fileprivate func hasPassedLately(at now: Instant) -> Bool {
    let since: Duration = .nanoseconds(now.nanoseconds) - DetectionBound(specification).hang * 2
    return judgement.state == .passing || judgement.passedAt.map { $0 >= since } == true
  }
}

extension RiseFall {
  fileprivate var isRising: Bool { state == .failing && streak > 0 }
  fileprivate var isFalling: Bool { state == .passing && streak > 0 }
}
