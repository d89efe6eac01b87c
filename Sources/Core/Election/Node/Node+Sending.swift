// Sends heartbeats. A node sends one at every interval, and reports changes at once and again soon afterwards, since
// any datagram may be lost.

import Base
import Heartbeats
import Settings

extension Node {
  /// How many heartbeats come early after a change was sent.
  static let repeatsOfChange = 2
  /// How many heartbeats are sent early after a peer was admitted, since that peer is waiting to learn who is master.
  static let repeatsOfAdmission = 10
  /// The time between the early heartbeats that repeat a change.
  static let repeatDelay: Duration = .milliseconds(20)

  /// How long a report on all groups keeps this node and its peers busy.
  var reportingTime: Duration { Duration.microseconds(30) * (groups.count * sessions.count) }

  /// The least time before an early or repeated heartbeat, since thousands of groups take a while to send and to read.
  /// It never delays a regular one.
  var speakingTime: Duration {
    guard settingsIndex.pacing > .zero else { return reportingTime }
    // Long round trips show that a slow host is falling behind with the group records. Sending more often would keep it
    // from catching up.
    return max(reportingTime, min(askingPause, timing.interval))
  }

  /// Sends the regular heartbeat and schedules the next, randomly a little early so that nodes do not synchronise.
  mutating func sendHeartbeat(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    schedule.isMute = false
    if !turn.changed.isEmpty { schedule.repeats = max(schedule.repeats, Self.repeatsOfChange) }
    let pace: Duration = pace
    let spoken = sessions.indices.filter { !maySkipHeartbeat(sessions[$0], at: turn.now) }
    var interval = pace
    if schedule.repeats > 0 { interval = min(interval, Self.repeatDelay) }
    if let end = schedule.fastUntil, turn.now < end, counters.contains(.isListening) {
      interval = min(interval, max(interval / 16, .milliseconds(5)))
    }
    interval = min(pace, max(interval, speakingTime))
    if lease.isRunning { interval = min(interval, Timing(interval: rhythm).renewalDue) }
    schedule.repeats = max(schedule.repeats - 1, 0)
    schedule.next = turn.now + interval.scaled(by: generator.number(in: Timing.earliest...1))
    turn.changed.removeAll()
    for index in spoken {
      sessions[index].spokenAt = turn.now
      let needsProof = sessions[index].bootID == nil || sessions[index].isChallenged(at: turn.now)
      // A nonce makes the peer answer at once. A master sends one to each voter whose vote it needs.
      let isAsked = awaitsEchoes || counters.contains(.needsGrants) && needsVote(of: sessions[index])
      let question = isAsked ? generator.nonce() : 0
      let challenge = needsProof ? sessions[index].admissionChallenge(at: turn.now, using: &generator) : question
      sendAll(to: index, challenge: challenge, &turn)
      askForSizes(of: index, &turn, using: &generator)
    }
    renewLease(&turn)
    expectAnswers(&turn)
    watchTraffic(&turn)
  }

  /// Reports to all peers at once on groups that changed.
  mutating func reportChanges(_ turn: inout Turn) {
    guard !turn.changed.isEmpty, !schedule.isMute, schedule.next != nil else { return }
    repeatSoon(at: turn.now)
    let subjects = Set(turn.changed).sorted()
    let flags: Heartbeat.Flags = subjects.contains { groups[$0].peers.request.isDue } ? .asks : []
    for index in subjects { groups[index].peers.request.isDue = false }
    for index in sessions.indices {
      let records = records(on: subjects, to: index, at: turn.now)
      for path in sessions[index].paths.indices { send(records, to: index, path: path, flags: flags, &turn) }
    }
  }

  /// Brings the next few regular heartbeats forward, since the next one may otherwise be a minute away.
  mutating func repeatSoon(at now: Instant) {
    schedule.repeats = max(schedule.repeats, Self.repeatsOfChange)
    let soon = now + max(Self.repeatDelay, speakingTime)
    schedule.next = schedule.next.map { min($0, soon) }
  }

  /// Reports to a peer on all groups, over every path.
  mutating func sendAll(
    to index: Int,
    challenge: UInt64 = 0,
    response: UInt64 = 0,
    flags: Heartbeat.Flags = [],
    _ turn: inout Turn
  ) {
    if flags.isEmpty, let notice = replacementNotice(to: index) {
      // The notice is sent separately, so that a path that drops large datagrams still carries the groups' records.
      var heartbeat: Heartbeat = heartbeat(to: index, flags: [], at: turn.now)
      heartbeat.replacement = notice
      heartbeat.response = response
      for path in sessions[index].paths.indices { append(heartbeat, with: [], to: index, path: path, &turn) }
    }
    var records = records(on: groups.indices, to: index, at: turn.now)
    records += removed.records
    for path in sessions[index].paths.indices {
      send(records, to: index, path: path, challenge: challenge, response: response, flags: flags, &turn)
    }
  }

  /// Sends a heartbeat without group records to a peer, over every path.
  mutating func sendEmpty(to node: Int, _ turn: inout Turn) {
    guard let index = sessions.firstIndex(where: { $0.node == node }), schedule.next != nil else { return }
    for path in sessions[index].paths.indices { send([], to: index, path: path, &turn) }
  }

  /// Sends link notes to a peer over every path, in as few heartbeats as hold them.
  mutating func send(notes: [LinkNote], to index: Int, _ turn: inout Turn) {
    guard !notes.isEmpty, !schedule.isMute else { return }
    for path in sessions[index].paths.indices {
      var heartbeat: Heartbeat = heartbeat(to: index, flags: [], at: turn.now)
      for note in notes {
        if heartbeat.encodedSize + note.encodedSize > sessions[index].paths[path].size.limit {
          append(heartbeat, with: [], to: index, path: path, &turn)
          heartbeat.links = []
        }
        heartbeat.links.append(note)
      }
      append(heartbeat, with: [], to: index, path: path, &turn)
    }
  }

  /// Probes whether a peer's paths carry large datagrams, by sending a challenge filled with group records on each path
  /// whose probe is due.
  private mutating func askForSizes(
    of index: Int,
    _ turn: inout Turn,
    using generator: inout some RandomNumberGenerator
  ) {
    for path in sessions[index].paths.indices where sessions[index].paths[path].size.isDue(at: turn.now) {
      guard sessions[index].isAlive else { return }
      let fitting = groups.indices.prefix(Heartbeat.longest / GroupRecord.leastSize)
      let records = records(on: fitting, to: index, at: turn.now)
      var heartbeat: Heartbeat = heartbeat(to: index, flags: [], at: turn.now)
      let limit: Int = Heartbeat.longest - heartbeat.reservedSize
      guard let part = Heartbeat.parts(of: records, upTo: limit).first else { return }
      heartbeat.challenge = generator.nonce()
      let failure = sessions[index].paths[path].challengeFailure
      sessions[index].paths[path].size.ask(heartbeat.challenge, failure: failure, at: turn.now)
      append(heartbeat, with: part, to: index, path: path, &turn)
    }
  }

  mutating func send(
    _ records: [GroupRecord],
    to index: Int,
    path: Int,
    challenge: UInt64 = 0,
    response: UInt64 = 0,
    flags: Heartbeat.Flags = [],
    _ turn: inout Turn
  ) {
    guard !schedule.isMute else { return }
    var heartbeat: Heartbeat = heartbeat(to: index, flags: flags, at: turn.now)
    heartbeat.challenge = challenge
    heartbeat.response = response
    let parts = Heartbeat.parts(of: records, upTo: sessions[index].paths[path].size.limit - heartbeat.reservedSize)
    if parts.count > 1 { sessions[index].paths[path].size.noteCut() }
    for part in parts {
      append(heartbeat, with: part, to: index, path: path, &turn)
      // Only the first datagram carries the challenge, since one answer is enough.
      heartbeat.challenge = 0
    }
  }

  private mutating func append(
    _ heartbeat: Heartbeat,
    with records: ArraySlice<GroupRecord>,
    to index: Int,
    path: Int,
    _ turn: inout Turn
  ) {
    var heartbeat: Heartbeat = heartbeat
    heartbeat.groups = Array(records)
    if !records.isEmpty { schedule.report(at: turn.now) }
    sessions[index].stamp(&heartbeat, path: path, at: schedule.stamp(at: turn.now))
    turn.outbox.effects.append(.send(heartbeat, to: sessions[index].node))
  }

  /// Returns a heartbeat for a peer without group records, as the template for all datagrams of one report.
  private func heartbeat(to index: Int, flags: Heartbeat.Flags, at now: Instant) -> Heartbeat {
    var heartbeat: Heartbeat = blankHeartbeat
    heartbeat.flags = flags
    if maintenance.isOn { heartbeat.flags.insert(.maintenance) }
    if counters.tally.withholds(from: sessions[index].node) { heartbeat.flags.insert(.withholds) }
    heartbeat.arbiter = quorumState.arbiter.store?.identity
    heartbeat.host = hostRecord(at: now)
    heartbeat.standing = files.standing(towards: sessions[index].id)
    let saved: Duration = schedule.intervals.saved
    if saved < sessions[index].timing.interval { heartbeat.savedInterval = UInt32(clamping: saved.nanoseconds / 1000) }
    return heartbeat
  }

  private func hostRecord(at now: Instant) -> HostRecord? {
    guard var record = host.record(maintenanceEnd: maintenance.until.map { max($0, now) }) else { return nil }
    guard settingsIndex.hasQuorum else { return record }
    // The unreachable voters are reported because a master could not otherwise tell that its standby would find no
    // majority.
    record.unreachedVoters = sessions.compactMap { $0.isTwoWay ? nil : settingsIndex.members.ids[$0.node] }
    record.lacksArbiter = settings.arbiter != nil && quorumState.arbiter.lease?.ends ?? now <= now
    return record
  }

  /// A heartbeat with only the fields that are the same for all peers and paths.
  var blankHeartbeat: Heartbeat {
    Heartbeat(
      cluster: settingsIndex.clusterID,
      sender: settingsIndex.members.ids[settings.here],
      receiver: .none,
      bootID: bootID,
      receiverBootID: 0,
      path: 0,
      sequence: 0,
      sentAt: 0,
      echo: 0,
      echoAge: 0,
      challenge: 0,
      response: 0,
      loss: 0,
      interval: UInt32(clamping: schedule.intervals.own.announced.nanoseconds / 1000),
      flags: [],
      version: .current,
      fingerprint: settingsIndex.fingerprint,
      groups: []
    )
  }
}
