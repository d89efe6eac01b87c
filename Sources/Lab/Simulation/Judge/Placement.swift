// No needless move: trouble on another host, a failure that all services share, and Baton's own hook move nothing and
// break no connection. Place kept: after a hiccup the group is where it was, with its connections. After a restart
// it is where the operator had put it.

import Base
import ConfigFile
import Election
import Health
import Settings

/// Judges whether a group stayed where it was.
struct Placement {
  private let group: GroupHistory
  private let history: History
  private let world: World
  /// The end of the time in which the group has no other reason to move.
  private let horizon: Int64

  init(of group: GroupHistory, _ history: History, until end: Int64, _ world: World) {
    (self.group, self.history, self.world) = (group, history, world)
    let failback: Int64? = group.failbackAtBeginning(world).map { $0 + world.plan.preemptDelay.nanoseconds }
    horizon = min(end, failback ?? .max)
  }

  var findings: [Finding?] {
    guard let home = group.home else { return [] }
    let own: [Incident] = troubles(of: home)
    let hasEnded: Bool = history.incidents.allSatisfy {
      $0.fault.isLasting && $0.host != home || ($0.ended ?? .max) < horizon - Self.returnTime.nanoseconds
    }
    if own.isEmpty {
      return [
        needlessMove ?? (isRestarted(on: home) ? nil : reset(.needlessReset, on: home)), drainLoss(besides: home),
      ]
    }
    if group.returns(to: home, world.plan), own.allSatisfy(\.kind.isStop), hasEnded {
      return [displacement(from: home)]
    }
    guard areHiccups(own, of: home), hasEnded else { return [] }
    return [displacement(from: home) ?? reset(.connectionLost, on: home), drainLoss(besides: home)]
  }

  /// Enough for a group to return after a hiccup.
  private static let returnTime: Duration = .seconds(4)

  /// Whether the hook of another group's move may have restarted the service on a host, which the groups share.
  private func isRestarted(on host: Int) -> Bool {
    world.hosts[host].hooks.restartTime > .zero
      && history.groups.contains { $0.index != group.index && !$0.moves.isEmpty }
  }

  /// The faults that give a host a reason to lose the group.
  private func troubles(of host: Int) -> [Incident] {
    history.incidents.filter { incident in
      guard incident.host == host, !incident.kind.isHarmless else { return false }
      guard incident.kind.failsProbe else { return true }
      // A move takes the load along.
      guard incident.kind.load == nil else { return false }
      // Faults of the service hit the first group's.
      guard group.index == 0 else { return false }
      return incident.order == nil || world.plan.whenAllFail == .drop || movedWhileAlone(incident)
        || movedToRecoveredHost(incident)
    }
  }

  /// Whether a shared failure has moved the group to a host that recovered a whole `rise` earlier.
  private func movedToRecoveredHost(_ incident: Incident) -> Bool {
    guard let probe = group.printed.probes.first?.specification, let end = incident.ended else { return false }
    let rise: Duration = probe.interval * probe.rise
    return history.incidents.contains { other in
      guard other.infliction == incident.infliction, let recovery = other.ended, recovery > incident.began,
        end - recovery > rise.nanoseconds
      else { return false }
      let alone: ClosedRange<Int64> = recovery...end
      return group.moves.contains { $0.from == incident.host && $0.to == other.host && alone.contains($0.time) }
    }
  }

  /// Whether a failure that all hosts come to share has moved the group before it reached any other.
  private func movedWhileAlone(_ incident: Incident) -> Bool {
    guard let move = group.moves.first(where: { $0.time >= incident.began }), move.from == incident.host else {
      return false
    }
    return history.incidents.allSatisfy { $0.host == incident.host || $0.order == nil || $0.began > move.time }
  }

  private func areHiccups(_ incidents: [Incident], of host: Int) -> Bool {
    // While no other host could serve either, nobody has a better claim to the group.
    let chances: [ClosedRange<Int64>] = group.stretches(until: world.now) {
      !$0.up.contains(host) && !$0.candidates.isEmpty
    }
    // Within one absence the times add up, since a hiccup of the stand-in does not restart the ride-through.
    let absences: [ClosedRange<Int64>] = group.stretches(until: world.now) { !$0.up.contains(host) }
    let times: [Duration] = absences.map { absence in
      chances.filter { absence.contains($0.lowerBound) }.map(\.length).reduce(.zero, +)
    }
    return incidents.allSatisfy(\.kind.isHiccup) && times.allSatisfy { $0 < GroupSettings.defaultRideThrough }
  }

  private var needlessMove: Finding? {
    guard let move = group.moves.first, move.time < horizon else { return nil }
    let text: String = "\(group.name) moves to \(Plan.names[move.to]) at \(move.time.inSeconds)"
    return Finding(group.isHandedOver ? .handoverUndone : .needlessMove, text)
  }

  private func displacement(from home: Int) -> Finding? {
    guard let server = group.moments.last(where: { $0.time < horizon })?.moment.server else {
      return Finding(.placeLost, "\(group.name) does not return to \(Plan.names[home])")
    }
    guard server != home else { return nil }
    let text: String = "\(group.name) was on \(Plan.names[home]), and ends on \(Plan.names[server])"
    return Finding(group.isHandedOver ? .handoverUndone : .placeLost, text)
  }

  private func reset(_ symptom: Finding.Symptom, on host: Int) -> Finding? {
    // A service that crashes has closed its connections itself.
    let crash: Int64? = history.incidents.first { $0.host == host && $0.kind == .crash && group.index == 0 }?.began
    let end: Int64 = min(horizon, crash ?? .max)
    return group.resets.first { $0.host == host && $0.time < end && !wasUnavoidable(at: $0.time, on: host) }.map {
      Finding(symptom, "a connection to \(group.name) on \(Plan.names[host]) is reset at \($0.time.inSeconds)")
    }
  }

  /// The time from a node's last question to its announcement.
  private static let blindSpot: Duration = .milliseconds(10)

  /// Whether a standby drew the clients before it could know that its cut had healed. Until then it cannot tell the cut
  /// from a dead master, so it must announce, and only ride-through holds its resets.
  private func wasUnavoidable(at time: Int64, on host: Int) -> Bool {
    guard group.printed.settings.rideThrough == .zero else { return false }
    return history.incidents.contains { cut in
      guard cut.kind == .cut, cut.host != host, let end = cut.ended,
        (end...end + Self.blindSpot.nanoseconds).contains(time)
      else { return false }
      return group.moments.contains { $0.time == time && $0.moment.server == cut.host }
    }
  }

  /// A draining host keeps its connections as a master does.
  private func drainLoss(besides home: Int) -> Finding? {
    guard let drainer = group.resets.first(where: { $0.host != home })?.host,
      areHiccups(troubles(of: drainer), of: drainer), !isRestarted(on: drainer)
    else { return nil }
    return reset(.drainLost, on: drainer)
  }
}

extension GroupHistory {
  /// The host that should serve at a moment by the priorities; nil where they do not decide.
  func preferred(at moment: Moment, _ plan: Plan) -> Int? {
    guard plan.preempt else { return nil }
    return moment.candidates.filter(moment.isFit).max { plan.rank(of: $0) < plan.rank(of: $1) }
  }

  /// Whether a manual handover, and not its priority, gives the host the group back after a restart.
  func returns(to host: Int, _ plan: Plan) -> Bool {
    isHandedOver && host == home && host != plan.best && printed.settings.returnsAfterRestart
  }

  /// When the agent started that had a failback coming at the beginning; nil if none had.
  func failbackAtBeginning(_ world: World) -> Int64? {
    guard !isHandedOver, let first = moments.first?.moment, let best = preferred(at: first, world.plan), best != home
    else { return nil }
    return starts[best]
  }
}
