// Measures the outages that this node is best placed to measure, and leaves the others to its peers.
//
// The old master measures a move that it made on purpose: it alone knows since when its service had failed, and it
// hears the successor begin. The new master measures all others, since the old one is dead or out of hearing. No clock
// and no I/O. An anycast group has an outage only while no node serves it.

import Base
import Control
import Election
import Health

/// Follows who serves each group, and finds the outages.
package struct OutageLedger {
  private enum Holder: Equatable {
    case unknown, nobody
    case here(since: Instant)
    case node(String)
    /// This node has let go on purpose.
    case released(at: Instant)
  }

  private struct Standing {
    var holder: Holder = .unknown
    var outage: (since: Instant, cause: OutageCause)?

    mutating func begin(at time: Instant, _ cause: OutageCause) { outage = outage ?? (time, cause) }
  }

  private let node: String
  private let started: Instant
  private var standings: [String: Standing] = [:]
  /// Since when each live peer has been heard without a break.
  private var heardSince: [String: Instant] = [:]
  /// The first of the attempts that have failed in a row.
  private var firstFailures: [ProbeName: (time: Instant, isTimeout: Bool)] = [:]
  /// What was found, and has not been taken yet.
  package var found: [MeasuredOutage] = []

  private static let vacancy = OutageCause(.unknown, "no node held it")

  /// - Parameter node: The name of this node.
  package init(node: String, at now: Instant) { (self.node, started) = (node, now) }

  /// Takes an attempt of a probe of the service here.
  package mutating func note(_ outcome: ProbeOutcome, of probe: ProbeName, at now: Instant) {
    if outcome.isSuccess {
      if !firstFailures.isEmpty { firstFailures[probe] = nil }
    } else if outcome.isEvidence, firstFailures[probe] == nil {
      let isTimeout: Bool = if case .timeout = outcome { true } else { false }
      firstFailures[probe] = (now, isTimeout)
    }
  }

  /// Takes what has happened to the node.
  ///
  /// - Parameters:
  ///   - isServedElsewhere: Whether a group is an anycast group that another node serves now.
  ///   - health: What the probes of a group say now.
  package mutating func note(
    _ event: Event,
    at now: Instant,
    isServedElsewhere: (String) -> Bool = { _ in false },
    health local: (String) -> GroupHealth?
  ) {
    // A service that fails here is no outage then.
    func health(_ group: String) -> GroupHealth? { isServedElsewhere(group) ? nil : local(group) }
    switch event {
    case .transition(let group, from: .master, _, _, _) where isServedElsewhere(group):
      end(group, at: now)
      standings[group] = Standing(holder: .nobody)
    case .transition(let group, _, to: .master, let term, let reason):
      take(group, term: term, because: reason, at: now)
      review(group, health, at: now)
    case .transition(let group, from: .master, _, _, let reason): release(group, because: reason, at: now)
    case .probeChanged(let group, _, _, _, _), .probeSeen(let group, _, _, _), .kept(let group, _):
      review(group, health, at: now)
    case .reconfigured: for group in standings.keys where isFailing(group) { review(group, health, at: now) }
    case .masterSeen(let group, let master, _):
      if case .released(let time)? = standings[group]?.holder, let since = heardSince[master], since <= time {
        end(group, at: now)
      }
      standings[group] = Standing(holder: .node(master))
    case .heartbeatsBlocked(let group, let master): standings[group] = Standing(holder: .node(master))
    case .vacant(let group, let span):
      standings[group, default: Standing()].begin(at: now - span, Self.vacancy)
    case .vipUnanswered(let group, let master, let span):
      let cause = OutageCause(.unknown, "\(master) stopped answering pings")
      standings[group, default: Standing()].begin(at: now - span, cause)
    case .peerAlive(let peer): heardSince[peer] = now
    case .peerRestarted(let peer):
      lose(peer, at: now, OutageCause(.software, event.message))
      heardSince[peer] = now
    case .peerDead(let peer, let silence, _): lose(peer, at: now - silence, .silence(of: peer))
    case .peerLeft(let peer): lose(peer, at: now, OutageCause(.people, isPlanned: true, event.message))
    case .peerObituary(let peer): lose(peer, at: now, OutageCause(.software, event.message))
    default: break
    }
  }

  /// Forgets the groups and probes that are not configured any more.
  package mutating func keep(groups: Set<String>, probes: (ProbeName) -> Bool) {
    standings = standings.filter { groups.contains($0.key) }
    firstFailures = firstFailures.filter { probes($0.key) }
  }

  /// Whether this node holds a group whose service fails here.
  package func isFailing(_ group: String) -> Bool {
    if case .here? = standings[group]?.holder { standings[group]?.outage != nil } else { false }
  }

  /// Whether a peer may be the master of a group, as far as is known here.
  package func mayHold(_ group: String, _ peer: String) -> Bool {
    [.unknown, .node(peer)].contains(standings[group]?.holder ?? .unknown)
  }

  private mutating func take(_ group: String, term: UInt64, because reason: Reason, at now: Instant) {
    var standing: Standing = standings[group] ?? Standing()
    if case .handedOverBy = reason {
      standing.outage = nil
    } else if reason == .joined {
      standing.outage = nil
    } else if standing.holder == .unknown, term > 1, now - started < .seconds(60) {
      // The group has had a master before, and this agent has listened for one in vain.
      standing.begin(at: started, Self.vacancy)
    }
    standing.holder = .here(since: now)
    standings[group] = standing
  }

  private mutating func release(_ group: String, because reason: Reason, at now: Instant) {
    var standing: Standing = standings[group] ?? Standing()
    standing.begin(at: now, OutageCause(reason.origin, isPlanned: reason.isPlanned, "\(reason)"))
    switch reason {
    case .handedOverTo, .givenUp, .ineligible: standing.holder = .released(at: now)
    default: standing.holder = .nobody
    }
    standings[group] = standing
  }

  /// Begins or ends the outage of a group that is held here, as its probes say.
  private mutating func review(_ group: String, _ health: (String) -> GroupHealth?, at now: Instant) {
    guard case .here(let since)? = standings[group]?.holder else { return }
    guard let health = health(group), let fault = health.fault, let outcome = fault.outcome else {
      return end(group, at: now)
    }
    guard standings[group]?.outage == nil else { return }
    var start: Instant = now
    if let first = firstFailures[ProbeName(group: group, probe: fault.name)], let index = health.index(of: fault.name) {
      // An attempt that timed out was not served from its beginning.
      start = first.time - (first.isTimeout ? health.probes[index].specification.timeout : .zero)
    }
    let cause = OutageCause(.software, "probe \(fault.name) fails on \(node): \(outcome)")
    standings[group]?.begin(at: max(start, since), cause)
    found.append(MeasuredOutage(groups: [group], from: max(start, since), until: nil, cause: cause))
  }

  private mutating func end(_ group: String, at now: Instant) {
    guard let outage = standings[group]?.outage else { return }
    standings[group]?.outage = nil
    found.append(MeasuredOutage(groups: [group], from: outage.since, until: now, cause: outage.cause))
  }

  private mutating func lose(_ peer: String, at time: Instant, _ cause: OutageCause) {
    heardSince[peer] = nil
    for index in standings.values.indices where standings.values[index].holder == .node(peer) {
      standings.values[index].begin(at: time, cause)
      standings.values[index].holder = .nobody
    }
  }
}
