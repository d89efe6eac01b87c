// Measures the outages that this node is best placed to measure, and leaves the others to its peers.
//
// The old master measures a move that it made on purpose: it alone knows since when its service had failed, and it
// hears the successor begin. The new master measures all others, since the old one is dead or out of hearing. A node that
// saw an outage begin before the new master started adds that part.
//
// No clock and no I/O. An anycast group has an outage only while no node serves it.

import Base
import Election
import Health

/// Follows who serves each group, and finds the outages.
package struct OutageLedger {
  /// Whether clients still wait for a group's VIPs on a node that became master at the given time.
  package typealias ArrivalTest = (_ group: String, _ master: String, _ since: Instant) -> Bool

  private let node: String
  private let started: Instant
  private(set) var standings: [String: Standing] = [:]
  /// Since when each live peer has been heard without a break.
  private var heardSince: [String: Instant] = [:]
  private var symptoms: Symptoms
  private(set) var uncertainties = Uncertainties()
  private var arrivals = Arrivals()
  private var links: [LinkSilence] = []
  /// The first of the successes that have followed a failure. Clients are served from then on, whatever `rise` is.
  private var recoveries: [ProbeName: Instant] = [:]
  /// What was found, and has not been taken yet.
  package var found: [MeasuredOutage] = []
  /// The outages that a takeover has ended, by group. There were none if this node is the one cut off.
  private var doubted: [String: [MeasuredOutage]] = [:]
  /// The groups for which this node has no BGP session at all.
  package var unrouted: Set<String> = []

  private static let vacancy = OutageCause(.unknown, "no node held it")
  /// How much later than its promotion a new master may be seen.
  private static let sightingDelay: Duration = .seconds(2)

  /// - Parameter node: The name of this node.
  package init(node: String, at now: Instant) {
    self.node = node
    started = now
    symptoms = Symptoms(node: node)
  }

  /// Takes an attempt of a probe of the service here. A full service serves the clients that it has, so it is not down.
  ///
  /// - Returns: Whether the group needs a `review`, because an outage may have begun or ended without a new verdict.
  package mutating func note(_ result: ProbeResult, of probe: ProbeName, at now: Instant) -> Bool {
    let outcome: ProbeOutcome = result.outcome
    guard outcome.isEvidence else { return false }
    if result.isFull || outcome.isTooManyConnections {
      recoveries[probe] = recoveries[probe] ?? now
      return symptoms.firstFailures.removeValue(forKey: probe) != nil
    }
    if outcome.isSuccess {
      if !symptoms.firstFailures.isEmpty, symptoms.firstFailures.removeValue(forKey: probe) != nil {
        recoveries[probe] = now
        return isUncertain(probe.group) && !isFailing(probe.group)
      }
      return false
    }
    // An excused failure brings no new verdict, however long it lasts.
    guard symptoms.firstFailures[probe] == nil else { return isServing(probe.group) }
    let isTimeout: Bool = if case .timeout = outcome { true } else { false }
    symptoms.firstFailures[probe] = (now, isTimeout)
    return recoveries.removeValue(forKey: probe) != nil
  }

  /// Takes the links that get no answers.
  ///
  /// - Parameter byGroup: Is called only if the links have changed.
  package mutating func note(
    links new: [LinkSilence],
    at now: Instant,
    byGroup: ([LinkSilence]) -> [String: LinkSilence],
    health: (String) -> GroupHealth?
  ) {
    guard exchange(&links, with: new) != new else { return }
    let former: [String: LinkSilence] = exchange(&symptoms.silences, with: byGroup(new))
    for group in Set(former.keys).union(symptoms.silences.keys).sorted() {
      // The link may have worked again right after the last unanswered question.
      if let link = former[group], link.isCertain, symptoms.deadLink(of: group) == nil, isFailing(group) {
        end(group, at: link.period.upperBound)
      }
      review(group, health, at: now)
    }
  }

  /// Takes the signs of trouble that neither probes nor links show, by group. Such time is uncertain.
  package mutating func note(
    signs new: [String: (since: Instant, cause: OutageCause)],
    at now: Instant,
    health: (String) -> GroupHealth?
  ) {
    let former: [String: Uncertainties.Sign] = exchange(&symptoms.others, with: new)
    for group in Set(former.keys).union(new.keys).sorted() where former[group]?.cause != new[group]?.cause {
      if case .here? = standings[group]?.holder {
        review(group, health, at: now)
      } else {
        found += uncertainties.note(new[group], of: group, at: now)
      }
    }
  }

  /// Takes the probes of a group that fail on all nodes together. The group needs a `review` afterwards.
  package mutating func note(shared probes: [String], of group: String, at now: Instant) {
    // A peer may just have been the first to see the recovery, so only the next failed attempt begins an outage.
    for name in symptoms.shared[group] ?? [] where !probes.contains(name) {
      symptoms.firstFailures[ProbeName(group: group, probe: name)] = nil
      recoveries[ProbeName(group: group, probe: name)] = now
    }
    symptoms.shared[group] = probes.isEmpty ? nil : probes
    // Ending an outage at its start withdraws it.
    if case .failingHere(let culprit)? = standings[group]?.culprit, probes.contains(culprit),
      let since = standings[group]?.outage?.since
    {
      end(group, at: since)
    }
  }

  /// Takes a group name that a reload has introduced. `origin` is its former name, or nil for a new group.
  package mutating func introduce(_ group: String, from origin: String?) {
    guard standings[group] == nil else { return }
    guard let origin else { return standings[group] = Standing(holder: .nobody) }
    standings[group] = standings[origin]
    uncertainties.open[group] = uncertainties.open[origin]
    symptoms.full[group] = symptoms.full[origin]
    symptoms.shared[group] = symptoms.shared[group] ?? symptoms.shared[origin]
    symptoms.silences[group] = symptoms.silences[origin]
  }

  /// Takes what has happened to the node.
  ///
  /// - Parameters:
  ///   - isServedElsewhere: Whether a group is an anycast group that another node serves now.
  ///   - isUnreached: Whether this master has received nothing since before its takeover.
  ///   - isArriving: Whether a new master has yet to add or announce its VIPs.
  ///   - health: What the probes of a group say now.
  package mutating func note(
    _ event: Event,
    at now: Instant,
    isServedElsewhere: (String) -> Bool = { _ in false },
    isUnreached: (String) -> Bool = { _ in false },
    isArriving: ArrivalTest = { _, _, _ in false },
    health local: (String) -> GroupHealth?
  ) {
    // A service that fails here is no outage then.
    func health(_ group: String) -> GroupHealth? { isServedElsewhere(group) ? nil : local(group) }
    if case .group(let group, .transition) = event, arrivals.master(of: group) == node { file(arrivals.end(group)) }
    switch event {
    case .group(let group, .transition(from: .master, _, _, _)) where isServedElsewhere(group):
      found += uncertainties.note(nil, of: group, at: now)
      end(group, at: now)
      standings[group] = Standing(holder: .nobody)
    case .group(let group, .transition(_, to: .master, let term, let reason)):
      let giver: String? = if case .handedOverBy(let peer, _, _) = reason { peer } else { nil }
      file(arrivals.note(node, of: group, from: giver, at: now, isArriving: isArriving(group, node, now)))
      if isUnreached(group) { doubted[group] = [] }
      symptoms.others[group] = nil
      take(group, term: term, because: reason, at: now)
      review(group, health, at: now)
    case .group(let group, .transition(from: .master, _, _, let reason)): release(group, because: reason, at: now)
    case .group(let group, .probeChanged), .group(let group, .probeSeen),
      .group(let group, .kept):
      review(group, health, at: now)
    case .group(let group, .serviceFull(let probe, let isFull)):
      if isFull { symptoms.full[group, default: []].insert(probe) } else { symptoms.full[group]?.remove(probe) }
      review(group, health, at: now)
    case .reconfigured:
      for group in standings.keys where isFailing(group) || isUncertain(group) || unrouted.contains(group) {
        review(group, health, at: now)
      }
    case .group(let group, .masterSeen(let master, _)):
      let waits: Bool = standings[group]?.outage != nil && isArriving(group, master, now)
      file(arrivals.note(master, of: group, from: nil, at: now, isArriving: waits))
      if case .released(let time)? = standings[group]?.holder, let since = heardSince[master], since <= time {
        end(group, at: now)
      }
      var standing = Standing(holder: .node(master))
      if let outage = standings[group]?.outage, heardSince[master] ?? now > outage.since {
        standing.witnessed = (outage.since, now, outage.cause)
      }
      standings[group] = standing
    case .group(let group, .rideThrough(_, .cutOff)):
      doubted[group] = nil
      _ = arrivals.end(group)
      standings[group]?.outage = nil
      standings[group]?.wasCutOff = true
    case .group(let group, .rivalSeen) where standings[group]?.hasLapsed == true:
      // A stand-in served while this node received nothing, and reports the outage that clients saw.
      file(arrivals.end(group))
      doubted[group]?.removeAll()
    case .group(let group, .heartbeatsBlocked(let master)): standings[group] = Standing(holder: .node(master))
    case .group(let group, .unknownHolder(let mac)): standings[group] = Standing(holder: .node(mac.description))
    case .group(let group, .vacant(let span)):
      standings[group, default: Standing()].begin(at: now - span, Self.vacancy)
    case .group(let group, .vipUnanswered(let master, let span)):
      let cause = OutageCause(.unknown, "\(master) stopped answering pings")
      standings[group, default: Standing()].begin(at: now - span, cause)
    default: notePeer(event, at: now)
    }
  }

  private mutating func notePeer(_ event: Event, at now: Instant) {
    switch event {
    case .peerAlive(let peer): heardSince[peer] = now
    case .peerRestarted(let peer):
      lose(peer, at: now, OutageCause(.software, "the agent on \(peer) restarted"))
      heardSince[peer] = now
    case .peerDead(let peer, let silence, _): lose(peer, at: now - silence, .silence(of: peer))
    case .peerLeft(let peer): lose(peer, at: now, .shutdown(of: peer))
    case .peerObituary(let peer):
      let text: String = "the guardian on \(peer) reports that its agent died or hung, and has released its VIPs"
      lose(peer, at: now, OutageCause(.software, text))
    default: break
    }
  }

  package var hasArrivals: Bool { !arrivals.isEmpty }

  /// Ends the outages of the groups whose VIPs have arrived. Call it after each input while `hasArrivals`.
  ///
  /// - Parameter lease: A longer time between two calls is a stall, in which the VIPs may have arrived unseen.
  package mutating func followArrivals(at now: Instant, lease: Duration, _ isArriving: ArrivalTest) {
    file(arrivals.follow(at: now, lease: lease, isArriving))
  }

  /// Reports the outages that are held back, because this agent stops. The successor reports their rest.
  package mutating func endArrivals() { file(arrivals.endAll()) }

  package var hasDoubts: Bool { !doubted.isEmpty }

  /// Reports the outages that a silence has caused, once this node is known to be reached.
  package mutating func confirm(unless isUnreached: (_ group: String) -> Bool) {
    for (group, outages) in doubted where !isUnreached(group) {
      doubted[group] = nil
      found += outages
    }
  }

  /// Adds the beginning to an outage that a new master could measure only from its own start. Without that master's
  /// report nothing is added: this node may just have been cut off.
  package mutating func complete(_ outage: MeasuredOutage, measuredBy peer: String) {
    guard let length = outage.length, outage.cause == Self.vacancy else { return }
    let end: Instant = outage.from + length
    for group in outage.groups where standings[group]?.holder == .node(peer) {
      guard let seen = standings[group]?.witnessed, seen.since < outage.from, outage.from < seen.until,
        seen.until - end < Self.sightingDelay
      else { continue }
      standings[group]?.witnessed = nil
      found.append(MeasuredOutage(groups: [group], from: seen.since, until: end, cause: seen.cause))
    }
  }

  /// Forgets the groups and probes that are not configured any more.
  package mutating func keep(groups: Set<String>, probes: (ProbeName) -> Bool) {
    standings = standings.filter { groups.contains($0.key) }
    uncertainties.open = uncertainties.open.filter { groups.contains($0.key) }
    symptoms.full = symptoms.full.filter { groups.contains($0.key) }
    symptoms.shared = symptoms.shared.filter { groups.contains($0.key) }
    symptoms.firstFailures = symptoms.firstFailures.filter { probes($0.key) }
    recoveries = recoveries.filter { probes($0.key) }
  }

  private mutating func take(_ group: String, term: UInt64, because reason: Reason, at now: Instant) {
    var standing: Standing = standings[group] ?? Standing()
    if case .handedOverBy = reason {
      standing.outage = nil
    } else if reason == .joined {
      standing.outage = nil
    } else if case .masterDeaf(_, let span) = reason {
      standing.begin(at: now - span, OutageCause(reason.origin, "\(reason)"))
    } else if standing.holder == .unknown, term > 1, now - started < .seconds(60) {
      // The group has had a master before, and this agent has listened for one in vain.
      standing.begin(at: started, Self.vacancy)
    }
    (standing.holder, standing.isAnnounced) = (.here(since: now), false)
    standings[group] = standing
  }

  private mutating func release(_ group: String, because reason: Reason, at now: Instant) {
    found += uncertainties.note(nil, of: group, at: now)
    found += doubted.removeValue(forKey: group) ?? []
    if recovery(of: group) != nil { end(group, at: now) }
    guard standings[group]?.wasCutOff != true else { return standings[group] = Standing() }
    var standing: Standing = standings[group] ?? Standing()
    standing.culprit = nil
    switch reason {
    case .handedOverTo, .givenUp, .ineligible: standing.holder = .released(at: now)
    default: standing.holder = .nobody
    }
    standing.hasLapsed = standing.holder == .nobody && standing.outage == nil
    standing.begin(at: now, OutageCause(reason.origin, isPlanned: reason.isPlanned, "\(reason)"))
    standings[group] = standing
  }

  /// Begins or ends the outage of a group that is held here, as its probes and routes say.
  ///
  /// - Parameter health: Nil for a group that clients reach on another node.
  package mutating func review(_ group: String, _ health: (String) -> GroupHealth?, at now: Instant) {
    guard case .here(let since)? = standings[group]?.holder else { return }
    let whole: GroupHealth? = health(group)
    var sign: Uncertainties.Sign? = whole.flatMap { symptoms.uncertainty(of: group, $0, at: now) }
    if let start = sign?.since { sign?.since = max(start, since) }
    found += uncertainties.note(sign, of: group, at: now)
    guard let health = whole.map({ symptoms.ownHealth(of: group, $0) }),
      let failure = failure(of: group, health, at: now)
    else {
      return end(group, at: recoveryConfirmedByPeers(of: group, at: now) ?? now)
    }
    // The attempts here say nothing of a failure that only the peers see.
    let fault: ProbeFault? = symptoms.deadLink(of: group) == nil ? health.fault : nil
    standings[group]?.culprit = health.probes.first { $0.specification.name == fault?.name }.map {
      $0.judgement.state == .failing ? .failingHere(name: $0.specification.name) : .failingForPeers($0.specification)
    }
    // A service that has answered again serves, though its probe has not reached `rise`.
    if recovery(of: group) != nil { return end(group, at: now) }
    standings[group]?.begin(at: max(failure.since, since), failure.cause)
    guard let outage = standings[group]?.outage, standings[group]?.isAnnounced == false else { return }
    standings[group]?.isAnnounced = true
    found.append(MeasuredOutage(groups: [group], from: outage.since, until: nil, cause: outage.cause))
  }

  private func failure(of group: String, _ health: GroupHealth, at now: Instant) -> (
    since: Instant, cause: OutageCause
  )? {
    if let sign = symptoms.deadLink(of: group) ?? symptoms.failure(of: group, health, at: now) { return sign }
    return unrouted.contains(group) ? (now, OutageCause(.environment, "no route: \(node) has no BGP session")) : nil
  }

  /// When the service of a group that is held here began to answer again; nil while it does not.
  private func recovery(of group: String) -> Instant? {
    guard case .failingHere(let name)? = standings[group]?.culprit else { return nil }
    return recoveries[ProbeName(group: group, probe: name)]
  }

  /// When the service began to answer here, if the peers have taken no longer than their `rise` to agree.
  private func recoveryConfirmedByPeers(of group: String, at now: Instant) -> Instant? {
    guard case .failingForPeers(let probe)? = standings[group]?.culprit,
      let time = recoveries[ProbeName(group: group, probe: probe.name)]
    else { return nil }
    return now - time <= probe.interval.scaled(by: 1 + ProbeSchedule.jitter) * probe.rise ? time : nil
  }

  private mutating func end(_ group: String, at now: Instant) {
    defer { standings[group]?.culprit = nil }
    guard let outage = standings[group]?.outage else { return }
    // An outage that a promotion has just ended began before this node held the group.
    let held: Instant = if case .here(let since)? = standings[group]?.holder { since } else { now }
    let until: Instant = max(recovery(of: group) ?? now, held, outage.since)
    standings[group]?.outage = nil
    standings[group]?.isAnnounced = false
    let measured = MeasuredOutage(groups: [group], from: outage.since, until: until, cause: outage.cause)
    file(arrivals.hold(measured, of: group))
  }

  private mutating func file(_ outages: [MeasuredOutage]) {
    for outage in outages {
      if let group = outage.groups.first, doubted[group] != nil, case .here(let held)? = standings[group]?.holder,
        outage.from < held
      {
        doubted[group]?.append(outage)
      } else {
        found.append(outage)
      }
    }
  }

  private mutating func lose(_ peer: String, at time: Instant, _ cause: OutageCause) {
    heardSince[peer] = nil
    file(arrivals.lose(peer, at: time, hasLeft: cause.isPlanned))
    for index in standings.values.indices where standings.values[index].holder == .node(peer) {
      standings.values[index].begin(at: time, cause)
      standings.values[index].holder = .nobody
    }
  }
}
