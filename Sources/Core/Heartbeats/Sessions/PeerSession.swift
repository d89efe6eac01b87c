// The heartbeat session with one peer: which of its incarnations is admitted, over which paths, and whether it is
// alive.
//
// Admission: heartbeats with an unknown boot id are ignored until their sender has answered a fresh nonce, so a
// recording from an earlier incarnation of either side is worthless. A heartbeat of the admitted incarnation is treated
// likewise if the clocks show that it is older than any network delay explains.
//
// Liveness: silence makes a peer suspect, a suspect is challenged on all paths, and any authentic answer clears the
// suspicion (Docs/Design/Detection.md).

import Base
import Settings

package struct PeerSession: Hashable, Codable, Sendable {
  package enum Liveness: Hashable, Codable, Sendable {
    /// Not heard since this agent started.
    case unheard
    /// The peer is alive, and was last heard at the given time.
    case alive(lastHeard: Instant)
    /// The peer has been silent for too long, and is being challenged.
    case suspect(Suspicion)
    /// The peer was last heard at `lastHeard`, and declared dead at `since`.
    case dead(lastHeard: Instant, since: Instant, Death)
  }

  /// The evidence for a peer's death.
  package enum Death: Hashable, Codable, Sendable {
    /// The peer fell silent and left this number of challenges unanswered.
    case silence(challenges: Int)
    /// The peer announced its shutdown, so this incarnation will send nothing more.
    case shutdownNotice
    /// The peer's guardian sent a death notice. An agent that had only hung may still resume sending.
    case obituary
  }

  package enum Reception: Hashable, Sendable {
    /// The heartbeat is fresh and from the admitted incarnation. `isNewest` says that no later one has arrived on any
    /// path.
    case accepted(isNewest: Bool)
    /// The heartbeat answers this node's challenge and admits its sender. `hasRestarted` says that it replaces an
    /// earlier incarnation.
    case admitted(hasRestarted: Bool)
    /// The heartbeat is from an unknown incarnation or is too old to trust, so its sender must be challenged.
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
  /// The boot id of the peer's admitted incarnation; nil until one is admitted.
  package private(set) var bootID: UInt64?
  package internal(set) var liveness: Liveness = .unheard
  /// What the peer says of itself; nil before it was heard.
  package private(set) var report: PeerReport?
  /// The timeouts derived from the peer's announced interval, or from this node's interval until the peer is heard.
  package private(set) var timing: Timing
  /// Whether heartbeats are rare, because this node or the peer serves no group and at most votes.
  package private(set) var isOnDemand = false
  /// When the last regular heartbeat was sent to the peer.
  package var spokenAt: Instant?
  /// Statistics on how close the live peer has come to being declared dead.
  package private(set) var closeCalls = CloseCalls()
  /// The latest long gap between two heartbeats.
  private var lastGap: Absence?
  private(set) var admission = Admission()
  /// The incarnations that came before the admitted one.
  private var former = FormerIncarnations()
  /// `sentAt` of the newest heartbeat with group records. An older death notice is ignored.
  private var lastReported: Int64 = .min
  /// When this node sent the newest heartbeat that the peer's current incarnation has echoed without withholding its
  /// vote.
  package private(set) var heardUs: Instant?
  /// When this node sent the newest heartbeat that the peer has echoed, with or without its vote.
  package private(set) var echoed: Instant?
  package var traffic = TrafficWatch()
  package var contact = ContactWatch()
  package var linkLoss: LinkLoss?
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

  /// Returns this session adapted to a reload, which may change the peer's index and number of paths. A new path
  /// continues from the highest sequence number of the other paths.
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

  /// Processes an authenticated heartbeat from this peer and classifies it. The caller may use its contents only if it
  /// is accepted or admitted.
  ///
  /// - Parameters:
  ///   - ownBootID: This node's boot id. A heartbeat to an earlier incarnation may be a replay.
  ///   - isPrompt: Whether the heartbeat is handled as soon as it arrived, so that it can measure a round trip.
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
      // An answer to the nonce is known to be current. A much later timestamp in an earlier heartbeat therefore came
      // from a wrong clock, and is forgotten.
      if lastWritten > heartbeat.sentAt + Admission.answerLifetime.nanoseconds {
        report?.writtenAt = .min
        lastReported = .min
      }
    }
    return .accepted(isNewest: note(heartbeat, ownBootID: ownBootID, at: now, isPrompt: isPrompt))
  }

  /// Handles a heartbeat with a sequence number that was already used. From a live peer it is a replay. A dead peer may
  /// have been restored from a snapshot and be reusing numbers, so it must answer a challenge like a new incarnation.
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

  /// Returns the reason to reject a datagram on its header alone; nil if the whole datagram must be read.
  package func refusal(of header: HeartbeatHeader, at now: Instant) -> Reception? {
    let isKnown = header.bootID == bootID
    guard !header.isSpecial, !isKnown || !paths[Int(header.path)].isFresh(header.sequence) else { return nil }
    if isKnown && (isAlive || hasLeft) || isOver(header.bootID) { return .replayed }
    return admission.hasJustAsked(at: now, every: timing.challengeSpacing) ? .unadmitted : nil
  }

  /// Whether the incarnation with this boot id is known to have ended. Only a live successor proves that, because a
  /// host restored from a snapshot runs an earlier incarnation again.
  private func isOver(_ bootID: UInt64) -> Bool { isAlive && former.contains(bootID) }

  private mutating func admit(_ newBootID: UInt64) {
    if let bootID { former.add(bootID) }
    former.remove(newBootID)
    bootID = newBootID
    lastReported = .min
    admission = Admission()
    contact.reset()
    (clockLead, heardUs, echoed) = (nil, nil, nil)
    report?.writtenAt = .min
    for index in paths.indices { paths[index].peerRestarted() }
  }

  /// When the newest heartbeat was written, by the peer's clock.
  private var lastWritten: Int64 { report?.writtenAt ?? .min }

  /// Whether a heartbeat of the admitted incarnation is at most one second or 2.25 intervals old, whichever is longer.
  /// That covers a lease plus transit: an agent that hung before sending keeps its VIPs that long, and its death notice
  /// is sent when the lease ends. For a peer that was declared dead, the limit is one lease: if its clock is further
  /// behind, its host may have been paused, which it learns from the challenge.
  private func isRecent(_ heartbeat: Heartbeat, at now: Instant) -> Bool {
    guard let clockLead else { return true }
    return clockLead.isRecent(heartbeat, within: max(.seconds(1), rhythm.scaled(by: 2.25)), at: now)
      && (isAlive || !clockLead.isOlder(heartbeat, than: timing.lease, at: now))
  }

  /// Returns a lower bound on how long this host was paused, or nil if the heartbeat shows no pause. A pause makes the
  /// peer's clock leap ahead of the local one, which no network delay can do.
  package func standstill(shownBy heartbeat: Heartbeat, at now: Instant) -> Duration? {
    guard heartbeat.bootID == bootID, let span = clockLead?.standstill(shownBy: heartbeat, at: now) else { return nil }
    return span > Timing.catchUp ? span : nil
  }

  /// How far our clock is ahead of the peer's, at most.
  package var lead: Duration? { clockLead?.least }

  /// The fraction by which the peer's clock runs faster than the local one; nil while that is unknown.
  package var clockDrift: Double? { clockLead?.rates?.drift }

  /// Returns the peer's current silence, minus the regular time between heartbeats.
  package func currentAbsence(pace: Duration, at now: Instant) -> Absence? {
    lastHeard.map { absence(in: now - $0, until: now, pace: pace) }
  }

  /// Returns the peer's latest long silence that has ended, minus the regular time between heartbeats.
  package func lastAbsence(pace: Duration) -> Absence? {
    lastGap.map { absence(in: $0.length, until: $0.until, pace: pace) }
  }

  private func absence(in silence: Duration, until end: Instant, pace: Duration) -> Absence {
    Absence(length: silence - (isOnDemand ? rhythm : pace), until: end)
  }

  /// Begins to compare the clocks anew, after this host stood still.
  package mutating func forgetClock() { clockLead?.forgetCertainty() }

  /// Returns when a just-received heartbeat was written, on the local clock, assuming that the fastest heartbeat so far
  /// had no transit time.
  package func timeOfWriting(_ heartbeat: Heartbeat, at now: Instant) -> Instant {
    guard let clockLead else { return now }
    return min(now, Instant(nanoseconds: heartbeat.sentAt) + clockLead.least)
  }

  /// Whether a heartbeat was written after this agent's wake-up, and is not the first that it reads on that path.
  package func isCaughtUp(by heartbeat: Heartbeat, after wakeUp: Instant, at now: Instant) -> Bool {
    guard heartbeat.bootID == bootID, let heard = paths[Int(heartbeat.path)].lastHeard else { return false }
    return heard >= wakeUp && timeOfWriting(heartbeat, at: now) >= wakeUp
  }

  /// Handles a death notice. The agent prepares the notice with each heartbeat that carries group records, so the
  /// notice is void once newer records have arrived on any path. For a hung agent it is sent when the lease has
  /// expired. Its sequence number is not checked, because a challenge may have used that number since.
  private mutating func takeObituary(_ heartbeat: Heartbeat, at now: Instant) -> Reception {
    guard isAlive, let lastHeard, heartbeat.sentAt >= lastReported, isRecent(heartbeat, at: now) else {
      return .replayed
    }
    paths[Int(heartbeat.path)].record(heartbeat, at: now, isPrompt: false)
    let newest = max(lastWritten, heartbeat.sentAt)
    report?.writtenAt = newest
    // Moving past the notice's timestamp makes any duplicate count as a replay.
    lastReported = heartbeat.sentAt + 1
    liveness = .dead(lastHeard: lastHeard, since: now, .obituary)
    return .obituary
  }

  /// Records a valid heartbeat and marks the peer as alive. Returns whether the heartbeat is the newest on all paths.
  private mutating func note(_ heartbeat: Heartbeat, ownBootID: UInt64, at now: Instant, isPrompt: Bool) -> Bool {
    paths[Int(heartbeat.path)].record(heartbeat, at: now, isPrompt: isPrompt)
    // A dead peer's last report is discarded, because whether the peer heard this node back then no longer matters.
    let former = isAlive ? report : nil
    // A close call is not recorded after a stall of this agent, because the silence was then not the peer's fault.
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

  /// Returns whether the rate limit allows a challenge to an unadmitted incarnation, and if so counts that challenge.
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

  /// Returns whether the peer hears this node; nil while nothing arrives from the peer. One-way contact is tolerated
  /// for one detection time, since it is normal just after either side has started.
  package func hearsUs(at now: Instant) -> Bool? {
    if isAlive { return report?.oneWaySince.map { now - $0 < detectionTime } ?? true }
    // A peer that has not heard us since it started cannot answer our challenge, and so is never admitted.
    guard isChallenged(at: now), let first = admission.firstAttempt, now - first > detectionTime else { return nil }
    return false
  }

  /// When the last heartbeat arrived from a peer that has never been admitted.
  package var lastUnadmitted: Instant? { liveness == .unheard ? admission.lastAttempt : nil }

  /// Until when to wait for a peer that is sending but has not been admitted; nil if there is no such attempt.
  ///
  /// A live agent is admitted within a few round trips. Replays of a dead one may go on for ever, so the wait is
  /// limited.
  package var contactUntil: Instant? {
    guard !isAlive, let first = admission.firstAttempt, let last = admission.lastAttempt else { return nil }
    let timeout = max(timing.detectionTime() * 5, .seconds(1))
    return min(last + timing.detectionTime(), first + timeout)
  }
}
