// Truthful: the recorded cause of a move names the host that had the fault, and its kind. No outage or split brain is
// reported that no client could have seen.

import Base
import Election
import Health
import Outages

/// Compares what the agents reported of a group with what happened.
struct Truthfulness {
  private let group: GroupHistory
  private let history: History
  private let world: World

  init(of group: GroupHistory, _ history: History, _ world: World) {
    (self.group, self.history, self.world) = (group, history, world)
  }

  var findings: [Finding?] { [wrongCause, falseOutages.max { !$0.extent.covers($1.extent) }, falseSplitBrain] }

  private var wrongCause: Finding? {
    for move in group.moves {
      // Clients may also return to a host that has been master all along.
      let left: Int64 = group.moves.last { $0.from == move.to && $0.time <= move.time }?.time ?? history.began
      let promotion = group.promotions.last { $0.host == move.to && $0.time <= move.time }
      guard let promotion, promotion.time >= left, !isTrue(promotion.reason, of: move.to, at: promotion.time) else {
        continue
      }
      return Finding(.wrongCause, "at \(promotion.time.inSeconds), \(Plan.names[move.to]) says: \(promotion.reason)")
    }
    return nil
  }

  private func isTrue(_ reason: Reason, of host: Int, at time: Int64) -> Bool {
    func had(_ name: String, _ isMeant: (Fault) -> Bool) -> Bool {
      history.incidents.contains { Plan.names[$0.host] == name && $0.began <= time && isMeant($0.fault) }
    }
    func wasAway(_ name: String) -> Bool { had(name, \.isAbsence) }
    func wasUnhealthy(_ name: String) -> Bool {
      guard let other = Plan.names.firstIndex(of: name) else { return false }
      return world.hosts[other].restartEnds > 0
        || group.moments.contains { $0.time <= time && !$0.moment.isFit(other) }
    }
    switch reason {
    case .masterDead(let node, _, _), .handedOverBy(let node, .unrouted, _), .handedOverBy(let node, .coverage, _):
      return wasAway(node)
    case .masterDeaf(let node, _): return had(node) { $0.kind == .deaf }
    case .masterDied(let node), .masterRestarted(let node):
      return had(node) { $0.isAbsence && $0.kind.port == nil }
    case .masterReleased(let node):
      // A master also lets go when the voters are away.
      return wasAway(node) || wasUnhealthy(node) || world.plan.hasQuorum && Plan.names.contains(where: wasAway)
    case .handedOverBy(let node, .probe, _), .handedOverBy(let node, .degraded, _),
      .handedOverBy(let node, .superseded, _):
      return wasUnhealthy(node)
    case .handedOverBy(let node, .shutdown, _): return had(node, \.kind.isStop)
    case .handedOverBy(let node, .maintenance, _):
      return world.judge.operators.inMaintenance.contains { Plan.names[$0] == node }
    case .handedOverBy(_, .operator, _): return world.judge.operators.hasAsked(for: group.index)
    case .handedOverBy(_, .returned, _): return had(Plan.names[host], \.kind.isStop)
    case .handedOverBy(_, .hiccup, _): return wasAway(Plan.names[host])
    case .handedOverBy(let node, .preempted, _):
      guard let giver = Plan.names.firstIndex(of: node) else { return false }
      return world.plan.rank(of: host) > world.plan.rank(of: giver)
    // These blame nobody.
    default: return true
    }
  }

  private var queues: [Incident] { history.incidents.filter { $0.kind == .sendQueue || $0.kind == .receiveQueue } }

  /// The times in which the server's clients get no answer, because the first frames still wait in a queue.
  private var fillings: [ClosedRange<Int64>] {
    queues.filter { $0.circumstances[group.index].contains(.fact(.master)) }
      .map { $0.began...$0.began + SwitchPort.queue.nanoseconds }
  }

  private var falseOutages: [Finding] {
    let downtimes: [ClosedRange<Int64>] = group.stretches(until: world.now) { !$0.isServed } + fillings
    // An agent sees a fault begin and end only with a heartbeat, or with an attempt of its probe.
    let attempt: Duration = world.plan.hasProbes ? world.plan.probeInterval.scaled(by: 1 + ProbeSchedule.jitter) : .zero
    return group.outages.compactMap { began, host, outage in
      let (start, end): (Int64, Int64) = (max(began, history.began), began + (outage.length ?? .zero).nanoseconds)
      guard end >= history.began else { return nil }
      let restarts: [ClosedRange<Int64>] = group.stretches(until: world.now) { $0.restarting.contains(host) }
      let outlastsRestart: Bool = restarts.contains { (start...end).contains($0.upperBound) }
      let isOfService: Bool =
        outage.cause.text.hasPrefix("probe ") || outlastsRestart
        || history.incidents.contains { $0.kind.failsProbe && $0.host == host && (start...end).contains($0.began) }
      let detection: Duration = world.timing.detectionTime() + world.checks.wire.patience(in: start...end, world)
      let slack: Int64 = (detection + (isOfService ? attempt : .zero)).nanoseconds
      let seen: Int64 = downtimes.map { max(min($0.upperBound, end) - max($0.lowerBound, start), 0) }.reduce(0, +)
      // A handover through routers leaves clients no gap, and is reported with its few milliseconds all the same.
      let isUnseen: Bool =
        end - start > world.plan.interval.nanoseconds / 2
        && !downtimes.contains { $0.overlaps(start - slack...end + slack) }
      guard end - start - seen > slack || isUnseen else { return nil }
      let figures: String =
        "\(Duration.nanoseconds(end - start).readable), and clients saw \(Duration.nanoseconds(seen).readable)"
      return Finding(
        .falseOutage,
        "\(Plan.names[host]) reports an outage from \(start.inSeconds) (\(outage.cause.text)) of \(figures)",
        for: .nanoseconds(end - start - seen)
      )
    }
  }

  private var falseSplitBrain: Finding? {
    let overlaps: [ClosedRange<Int64>] = group.stretches(until: world.now) { $0.answering.count > 1 }
    let memory: Int64 = world.checks.answers.settling(world) + (queues.isEmpty ? 0 : SwitchPort.queue.nanoseconds)
    // A second master may be heard, and its rival yield, before its kernel has added the VIPs.
    let adding: Int64 = Duration.milliseconds(1).nanoseconds
    return group.splitBrains.first { report in
      !overlaps.contains { $0.overlaps(report.time - memory...report.time + memory) }
        && !group.promotions.contains { (report.time - adding...report.time).contains($0.time) }
    }
    .map { Finding(.falseSplitBrain, "\(Plan.names[$0.host]) reports two masters at \($0.time.inSeconds)") }
  }
}
