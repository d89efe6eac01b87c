// One peer as heard from here: which incarnation of it we listen to, over which paths, and whether it is alive.
//
// Admission: a boot id that we do not know says nothing until its owner has answered a nonce that we have just drawn,
// so what was recorded in an earlier incarnation, of either side, is worthless. The same goes for a heartbeat of the
// known incarnation that is older than any network makes it, as both clocks show: it was held back. Liveness: silence
// makes a peer suspect, a suspect is challenged on all paths, and any authentic answer clears it
// (Docs/Design/Detection.md).

import Base
import Settings

package struct PeerSession: Hashable, Codable, Sendable {
  package enum Liveness: Hashable, Codable, Sendable {
    /// Not heard since this agent started.
    case unheard
    /// Heard, last at this time.
    case alive(lastHeard: Instant)
    /// Silent for too long, and being asked.
    case suspect(Suspicion)
    /// Given up; last heard and declared dead at these times.
    case dead(lastHeard: Instant, since: Instant, Death)
  }

  /// The evidence for a peer's death.
  package enum Death: Hashable, Codable, Sendable {
    /// Its silence, and so many unanswered challenges.
    case silence(challenges: Int)
    /// Its shutdown notice: nothing of this incarnation is heard any more.
    case shutdownNotice
    /// Its guardian. An agent that had only hung may speak again.
    case obituary
  }

  package enum Reception: Hashable, Sendable {
    /// New, and from the incarnation we know; whether what it says of groups is the newest heard over all paths.
    case accepted(isNewest: Bool)
    /// New, and its answer to our challenge admits a new incarnation; whether an earlier one was known.
    case admitted(hasRestarted: Bool)
    /// From an incarnation that we do not know, or too old to say anything of the present: to be challenged.
    case unadmitted
    /// A duplicate on this path, sent after a shutdown notice, or from a former incarnation.
    case replayed
    /// The peer's guardian says that the agent is gone.
    case obituary
  }

  /// The peer's position in `ClusterSettings.nodes`.
  package private(set) var node: Int
  package let id: WireID
  /// The paths, in the order of the addresses.
  package var paths: [PathStatistics]
  /// The incarnation that was admitted; nil before.
  package private(set) var bootID: UInt64?
  package internal(set) var liveness: Liveness = .unheard
  /// What the peer says of itself; nil before it was heard.
  package private(set) var report: PeerReport?
  /// The spans of the peer's interval, as it says; of ours until then.
  package private(set) var timing: Timing
  /// Whether heartbeats are rare, since one of the two serves nothing and has a vote at most.
  package private(set) var isOnDemand = false
  /// When the last regular heartbeat was sent to the peer.
  package var spokenAt: Instant?
  /// How near it has come to being given up while it was alive.
  package private(set) var closeCalls = CloseCalls()
  /// The latest long gap between two heartbeats.
  private var lastGap: Absence?
  private(set) var admission = Admission()
  /// The incarnations that came before the admitted one.
  private var former = FormerIncarnations()
  /// `sentAt` of the newest heartbeat with group records. An obituary counts only if it is later.
  private var lastReported: Int64 = .min
  /// When we sent the last heartbeat that the peer has heard in its present incarnation, as far as it has said so as a
  /// voter.
  package private(set) var heardUs: Instant?
  /// The same whether or not it has a vote for us.
  package private(set) var echoed: Instant?
  package var traffic = TrafficWatch()
  /// The peer's clock as seen from ours; nil before it was heard.
  private var clockLead: ClockLead?

  /// - Parameter lastSent: The number of the last heartbeat that this incarnation has ever sent to the peer.
  package init(node: Int, id: WireID, paths: Int, interval: Duration, lastSent: UInt64 = 0) {
    self.node = node
    self.id = id
    self.paths = Array(repeating: PathStatistics(lastSent: lastSent), count: paths)
    timing = Timing(interval: interval)
  }

  package init(with node: Int, _ settings: ClusterSettings, lastSent: UInt64 = 0) {
    let peer = settings.nodes[node]
    self.init(
      node: node,
      id: WireID(name: peer.name),
      paths: peer.addresses.count,
      interval: settings.timing.interval,
      lastSent: lastSent
    )
    isOnDemand = settings.isOnDemand(with: node)
  }

  /// The highest number of a heartbeat to the peer, on any path.
  package var lastSent: UInt64 { paths.map(\.lastSent).max() ?? 0 }

  /// The same session for a node that has another position and another number of paths in the configuration now; a new
  /// path's numbers go on from the others'.
  package func moved(to node: Int, in settings: ClusterSettings) -> PeerSession {
    var moved = self
    moved.node = node
    moved.isOnDemand = settings.isOnDemand(with: node)
    let count = settings.nodes[node].addresses.count
    let lastSent = lastSent
    moved.paths = Array(paths.prefix(count))
    while moved.paths.count < count { moved.paths.append(PathStatistics(lastSent: lastSent)) }
    return moved
  }

  // MARK: Receiving

  /// Takes an authentic heartbeat of this peer and says what it is worth; only accepted and admitted ones count.
  ///
  /// - Parameters:
  ///   - ownBootID: This node's boot id. A heartbeat to an earlier incarnation may be a replay.
  ///   - isPrompt: Whether it is handled as soon as it arrived, so that it says something about round trips.
  package mutating func receive(
    _ heartbeat: Heartbeat,
    ownBootID: UInt64,
    at now: Instant,
    isPrompt: Bool
  ) -> Reception {
    let answersUs = admission.isAnswered(by: heartbeat, at: now)
    guard answersUs || !isOver(heartbeat.bootID) else { return .replayed }
    guard heartbeat.bootID == bootID else {
      guard answersUs else { return refuse(heartbeat, at: now) }
      let hasRestarted = bootID != nil
      admit(heartbeat.bootID)
      _ = note(heartbeat, ownBootID: ownBootID, at: now, isPrompt: isPrompt)
      return .admitted(hasRestarted: hasRestarted)
    }
    // A heartbeat newer than any known was sent during our current incarnation, whichever boot id it names.
    guard heartbeat.receiverBootID == ownBootID || answersUs || heartbeat.sentAt > lastWritten else {
      return .unadmitted
    }
    if heartbeat.flags.contains(.obituary) { return takeObituary(heartbeat, at: now) }
    guard paths[Int(heartbeat.path)].isFresh(heartbeat.sequence) else {
      // Ignore a delayed heartbeat that was sent before the peer's shutdown notice.
      guard !hasLeft else { return .replayed }
      return receiveUsedNumber(heartbeat, answersUs, ownBootID: ownBootID, at: now, isPrompt: isPrompt)
    }
    // A peer that keeps sending after its shutdown notice must answer a challenge.
    guard !hasLeft || answersUs else {
      return heartbeat.sentAt > lastWritten ? refuse(heartbeat, at: now) : .replayed
    }
    guard isRecent(heartbeat, at: now) || answersUs else { return refuse(heartbeat, at: now) }
    if answersUs {
      if let earlier = admission.earlierCandidate, earlier != bootID { former.add(earlier) }
      admission.close()
      clockLead = nil
      // The answer is of now. If anything was written long after it, that clock was wrong.
      if lastWritten > heartbeat.sentAt + Admission.answerLifetime.nanoseconds {
        report?.writtenAt = .min
        lastReported = .min
      }
    }
    return .accepted(isNewest: note(heartbeat, ownBootID: ownBootID, at: now, isPrompt: isPrompt))
  }

  /// Takes a heartbeat whose number has been had. A silent peer may send such ones: a host that was set back to an
  /// earlier state counts from there. So it has to prove itself as if it were new.
  private mutating func receiveUsedNumber(
    _ heartbeat: Heartbeat,
    _ answersUs: Bool,
    ownBootID: UInt64,
    at now: Instant,
    isPrompt: Bool
  ) -> Reception {
    guard !isAlive else { return .replayed }
    guard answersUs else { return refuse(heartbeat, at: now) }
    admit(heartbeat.bootID)
    _ = note(heartbeat, ownBootID: ownBootID, at: now, isPrompt: isPrompt)
    return .admitted(hasRestarted: false)
  }

  private mutating func refuse(_ heartbeat: Heartbeat, at now: Instant) -> Reception {
    admission.noteAttempt(of: heartbeat.bootID, at: now)
    return .unadmitted
  }

  /// What becomes of a datagram by its header alone; nil when it has to be read.
  package func refusal(of header: HeartbeatHeader, at now: Instant) -> Reception? {
    let isKnown = header.bootID == bootID
    guard !header.isSpecial, !isKnown || !paths[Int(header.path)].isFresh(header.sequence) else { return nil }
    if isKnown && (isAlive || hasLeft) || isOver(header.bootID) { return .replayed }
    return admission.hasJustAsked(at: now, every: timing.challengeSpacing) ? .unadmitted : nil
  }

  /// Whether an incarnation is known to be over. Only a live one proves that: a host that was taken back to an earlier
  /// state has an earlier agent, too.
  private func isOver(_ bootID: UInt64) -> Bool { isAlive && former.contains(bootID) }

  private mutating func admit(_ newBootID: UInt64) {
    if let bootID { former.add(bootID) }
    former.remove(newBootID)
    bootID = newBootID
    lastReported = .min
    admission = Admission()
    (clockLead, heardUs, echoed) = (nil, nil, nil)
    report?.writtenAt = .min
    for index in paths.indices { paths[index].peerRestarted() }
  }

  /// When the newest heartbeat was written, by the peer's clock.
  private var lastWritten: Int64 { report?.writtenAt ?? .min }

  /// Whether a heartbeat of the known incarnation is not older than a second, or so many intervals: a lease, and the
  /// way here. An agent that hung before it sent what it had written holds what it has for as long as that, and an
  /// obituary is sent when it ends. A peer that was given up has no lease any more: if its clock is behind by as much,
  /// its host may have stood still, and it learns that from the question.
  private func isRecent(_ heartbeat: Heartbeat, at now: Instant) -> Bool {
    guard let clockLead else { return true }
    return clockLead.isRecent(heartbeat, within: max(.seconds(1), rhythm.scaled(by: 2.25)), at: now)
      && (isAlive || !clockLead.isOlder(heartbeat, than: timing.lease, at: now))
  }

  /// For how long at least this host has stood still, if a heartbeat of the known incarnation shows that: the peer's
  /// clock has leapt ahead of ours, which no delay can do.
  package func standstill(shownBy heartbeat: Heartbeat, at now: Instant) -> Duration? {
    guard heartbeat.bootID == bootID, let span = clockLead?.standstill(shownBy: heartbeat, at: now) else { return nil }
    return span > Timing.catchUp ? span : nil
  }

  /// How far our clock is ahead of the peer's, at most.
  package var lead: Duration? { clockLead?.least }

  /// By which share the peer's clock runs faster than ours; nil while that cannot be told.
  package var clockDrift: Double? { clockLead?.rates?.drift }

  /// The peer's present silence and its latest long one, each less the regular time between two heartbeats.
  package func absences(pace: Duration, at now: Instant) -> [Absence] {
    let gaps: [Absence?] = [lastHeard.map { Absence(length: now - $0, until: now) }, lastGap]
    return gaps.compactMap { $0.map { Absence(length: $0.length - (isOnDemand ? rhythm : pace), until: $0.until) } }
  }

  /// Begins to compare the clocks anew, after this host stood still.
  package mutating func forgetClock() { clockLead?.forgetCertainty() }

  /// When a heartbeat that has just been taken was written, by our clock, as if the fastest ever had been on its way
  /// for no time at all.
  package func timeOfWriting(_ heartbeat: Heartbeat, at now: Instant) -> Instant {
    guard let clockLead else { return now }
    return min(now, Instant(nanoseconds: heartbeat.sentAt) + clockLead.least)
  }

  /// Takes an obituary: written with the last heartbeat of the agent that said something of groups, and worth nothing
  /// once the agent has said more of them, on whatever path. One for a hung agent is sent when its lease has run out.
  /// Its number may have been used since for a challenge.
  private mutating func takeObituary(_ heartbeat: Heartbeat, at now: Instant) -> Reception {
    guard isAlive, let lastHeard, heartbeat.sentAt >= lastReported, isRecent(heartbeat, at: now) else {
      return .replayed
    }
    paths[Int(heartbeat.path)].record(heartbeat, at: now, isPrompt: false)
    let newest = max(lastWritten, heartbeat.sentAt)
    report?.writtenAt = newest
    // It counts once.
    lastReported = heartbeat.sentAt + 1
    liveness = .dead(lastHeard: lastHeard, since: now, .obituary)
    return .obituary
  }

  /// Takes in what the peer says of itself. Whether it is the newest.
  private mutating func note(_ heartbeat: Heartbeat, ownBootID: UInt64, at now: Instant, isPrompt: Bool) -> Bool {
    paths[Int(heartbeat.path)].record(heartbeat, at: now, isPrompt: isPrompt)
    // Whether it heard us before it fell silent says nothing of now.
    let former = isAlive ? report : nil
    // After an absence of this agent's own, a silence says nothing of the peer.
    if isPrompt, case .suspect(let suspicion) = liveness {
      closeCalls.note(CloseCall(silence: now - suspicion.lastHeard, detectionTime: detectionTime), at: now)
    }
    if let lastHeard, now - lastHeard > Absence.shortest { lastGap = Absence(length: now - lastHeard, until: now) }
    liveness = .alive(lastHeard: now)
    clockLead = ClockLead(after: clockLead, heartbeat, isAnswer: heartbeat.receiverBootID == ownBootID, at: now)
    if heartbeat.receiverBootID == ownBootID, heartbeat.echo != 0 {
      let echo = Instant(nanoseconds: heartbeat.echo)
      echoed = max(echoed ?? echo, echo)
      if !heartbeat.flags.contains(.withholds) { heardUs = max(heardUs ?? echo, echo) }
    }
    if !heartbeat.groups.isEmpty { lastReported = max(lastReported, heartbeat.sentAt) }
    // Paths differ in delay: an older heartbeat never overrules a newer one.
    guard heartbeat.sentAt >= lastWritten else { return false }
    report = PeerReport(heartbeat, after: former, ownBootID: ownBootID, at: now)
    let interval = Duration.microseconds(Int64(heartbeat.interval))
    if ClusterSettings.intervalRange.contains(interval) { timing = Timing(interval: interval) }
    return true
  }

  // MARK: Admission

  /// Whether an unadmitted incarnation may be challenged now; notes that it is.
  package mutating func takeChallenge(at now: Instant) -> Bool {
    guard !admission.hasJustAsked(at: now, every: timing.challengeSpacing) else { return false }
    admission.noteAsking(at: now)
    return true
  }

  /// The nonce that asks an unadmitted incarnation to prove itself.
  package mutating func admissionChallenge(
    at now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> UInt64 {
    admission.challenge(at: now, using: &generator)
  }

  /// Whether an incarnation has recently asked for admission.
  package func isChallenged(at now: Instant) -> Bool {
    admission.lastAttempt.map { now - $0 < timing.detectionTime() } ?? false
  }

  /// Whether the peer hears us; nil while nothing of it arrives. It takes a moment to do so after either has started.
  package func hearsUs(at now: Instant) -> Bool? {
    if isAlive { return report?.oneWaySince.map { now - $0 < detectionTime } ?? true }
    // A peer that has not heard us since it started cannot answer our challenge, and so is never admitted.
    guard isChallenged(at: now), let first = admission.firstAttempt, now - first > detectionTime else { return nil }
    return false
  }

  /// Until when an incarnation that speaks but has not been admitted is waited for; nil when there is none.
  ///
  /// A live one is admitted within a few round trips. Recordings of a dead one may go on for ever, so the wait ends.
  package var contactUntil: Instant? {
    guard !isAlive, let first = admission.firstAttempt, let last = admission.lastAttempt else { return nil }
    let timeout = max(timing.detectionTime() * 5, .seconds(1))
    return min(last + timing.detectionTime(), first + timeout)
  }
}
