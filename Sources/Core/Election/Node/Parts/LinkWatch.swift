// Decides whether one link is silent. Unanswered questions alone prove nothing, since the network may be empty: a peer
// must get answers meanwhile. Questions are counted as well as timed, since a stalled host asks none.
// Docs/Design/Detection.md#silent-links

import Base
import Heartbeats

struct LinkWatch: Hashable, Codable, Sendable {
  /// The node's circumstances in a round.
  struct Scene {
    let now: Instant
    let holdsVIP: Bool
    let holdsNothing: Bool
    let hasPeers: Bool
  }

  struct Outcome {
    var note: LinkNote?
    /// Whether the link works again after a time in which announcements may have been lost.
    var hasReturned = false
  }

  private struct Report: Hashable, Codable, Sendable {
    let peer: WireID
    let note: LinkNote
    let expires: Instant
  }

  let interface: String
  var subject: LinkNote.Subject
  /// When the next round begins; nil without a carrier.
  private(set) var due: Instant?
  private(set) var isSilent = false
  private var targets = LinkTargets()
  private var lastAnswerer: IPAddress?
  /// Each peer's latest note.
  private var reports: [Report] = []
  private var owesNote = false
  /// The unanswered rounds in a row.
  private var misses = 0
  /// How many of the latest `misses` happened while a peer got answers.
  private var lonelyMisses = 0
  private var lonelySince = Instant(nanoseconds: 0)
  /// The times of the first and the latest miss that are blamed on this link.
  private var missed: ClosedRange<Instant>?
  private var nextNote = Instant(nanoseconds: 0)
  private var quickRoundsLeft: Int = Self.quickRounds
  /// The rounds for which a failback still waits. Nil once the link has worked since the start or the carrier's return.
  private var probation: Int? = Self.quickRounds
  private var load = LinkLoad()

  private static let slowPace: Duration = .seconds(1)
  /// A switch with ARP inspection may disable a port that sends more than 15 requests a second.
  private static let quickPace: Duration = .milliseconds(100)
  private static let quickRounds = 30
  /// The misses after which other hosts are asked and the peers are told.
  private static let missesForDoubt = 2
  private static let missesForAnnouncement = 8
  private static let missesForVerdict = 5
  private static let noteSpacing: Duration = .milliseconds(250)
  private static let noteLifetime: Duration = .seconds(2)

  init(_ interface: String, _ subject: LinkNote.Subject, due: Instant?) {
    self.interface = interface
    self.subject = subject
    self.due = due
  }

  /// Whether the link is new or in doubt, and has no verdict yet.
  var isUnproven: Bool { due != nil && !isSilent && (lonelyMisses > 0 || (probation ?? 0) > 0) }

  var state: LinkStatus.State {
    if isSilent { return .silent }
    if lonelyMisses > 0, load.isHigh { return .busy }
    return misses >= Self.quickRounds ? .unanswered : .alive
  }

  var silence: LinkSilence? {
    guard let missed, isSilent || lonelyMisses >= Self.missesForVerdict else { return nil }
    return LinkSilence(interface: interface, period: missed, isCertain: isSilent && lonelyMisses > 0 && !load.isHigh)
  }

  func isSilent(on peer: WireID, at now: Instant) -> Bool {
    reports.contains { $0.peer == peer && $0.note.state == .silent && now < $0.expires + Self.slowPace }
  }

  mutating func setCarrier(_ isUp: Bool, at now: Instant) {
    due = isUp ? now : nil
    probation = Self.quickRounds
    quickRoundsLeft = Self.quickRounds
    lonelyMisses = 0
    missed = nil
    reports = []
  }

  /// Begins a round.
  mutating func ask(_ scene: Scene) -> LinkQuestion {
    let isRoutine: Bool = probation == nil && misses < Self.missesForDoubt
    let isQuick: Bool = isQuick(scene)
    let witness: IPAddress? = witness(at: scene.now)
    let vip: IPAddress? = scene.holdsVIP ? nil : subject.vip
    var hosts: [IPAddress?] = [lastAnswerer]
    if !isRoutine {
      // The host that answers a peer gets every other question.
      let turns: [IPAddress?] = isQuick ? [misses.isMultiple(of: 2) ? witness : nil] : [witness, nil]
      hosts = turns.map { $0 ?? targets.next(vip: vip, isUrgent: isQuick) }
    }
    if scene.hasPeers { probation = probation.map { max($0 - 1, 0) } }
    quickRoundsLeft = max(quickRoundsLeft - 1, 0)
    schedule(every: Self.slowPace, after: scene.now)
    // A silent port may be in the wrong VLAN, and answers from hosts there must not count.
    let learns: Bool = !isRoutine && !(isSilent && witness != nil)
    return LinkQuestion(
      interface: interface,
      hosts: hosts.compactMap { $0 == subject.vip ? vip : $0 }.uniqued(),
      isRoutine: isRoutine,
      wantsSurvey: learns && (targets.survey == nil || !isQuick || misses % 10 == Self.missesForDoubt)
    )
  }

  /// Ends a round.
  mutating func take(_ answer: LinkAnswer, _ scene: Scene) -> Outcome {
    guard due != nil else { return Outcome() }
    if let survey = answer.survey {
      hurry(for: survey.neighbours)
      targets.take(survey)
    }
    let known: [IPAddress] = answer.answered.filter { $0 == lastAnswerer || $0 == subject.vip || targets.knows($0) }
    if let host = known.first(where: { $0 == lastAnswerer }) ?? known.first {
      let isNews: Bool = exchange(&owesNote, with: false) || isSilent
      var outcome: Outcome = prove(by: host, at: scene.now)
      if isNews { outcome.note = LinkNote(subject, .answered, hosts: [host]) }
      return outcome
    }
    hurry(for: answer.seekers)
    targets.take(hints: Array(answer.seekers.prefix(LinkSurvey.mostNeighbours)))
    load.note(answer.frames, at: scene.now)
    return miss(scene)
  }

  mutating func hear(_ note: LinkNote, from peer: WireID, holdsItsVIP: Bool, at now: Instant) -> Outcome {
    guard let next = due else { return Outcome() }
    reports.removeAll { $0.peer == peer }
    // If this host has answered a peer, its own link works too. A master may have nobody else to ask.
    if note.state == .answered,
      note.hosts.contains(where: { targets.isOwn($0) || holdsItsVIP && $0 == note.subject.vip })
    {
      return prove(by: misses == 0 ? lastAnswerer : nil, at: now)
    }
    reports.append(Report(peer: peer, note: note, expires: now + Self.noteLifetime))
    hurry(for: note.hosts)
    targets.take(hints: note.hosts)
    if note.state != .answered { owesNote = true }
    let isAwaited: Bool = misses == 0 ? note.state == .unanswered : note.state == .answered || quickRoundsLeft > 0
    if isAwaited, !isSilent, next - now > Self.quickPace { schedule(every: Self.quickPace, after: now) }
    return Outcome()
  }

  /// How long only a peer must have had answers before the link counts as silent. A master's established link gets
  /// about as long as with keepalived. A standby does not wait, because a wrong verdict there moves nothing.
  private func patience(_ scene: Scene) -> Duration {
    if scene.holdsNothing { return .zero }
    if load.isHigh { return .seconds(30) }
    return probation == nil ? .milliseconds(2300) : .zero
  }

  private mutating func miss(_ scene: Scene) -> Outcome {
    misses += 1
    // Earlier misses are not blamed on this link if no peer got answers either: the network may have been empty.
    if lonelyMisses == 0, isSilent || misses > Self.quickRounds { missed = nil }
    missed = min(missed?.lowerBound ?? scene.now, scene.now)...scene.now
    if lonelyMisses == 0 { lonelySince = scene.now }
    lonelyMisses = witness(at: scene.now) == nil ? 0 : lonelyMisses + 1
    if lonelyMisses >= Self.missesForVerdict, scene.now - lonelySince >= patience(scene) { isSilent = true }
    if isQuick(scene) {
      schedule(every: Self.quickPace, after: scene.now)
      guard misses > Self.missesForDoubt, scene.now >= nextNote else { return Outcome() }
    }
    nextNote = scene.now + Self.noteSpacing
    return Outcome(note: LinkNote(subject, isSilent ? .silent : .unanswered, hosts: targets.advice))
  }

  private mutating func prove(by host: IPAddress?, at now: Instant) -> Outcome {
    let outcome = Outcome(hasReturned: misses >= Self.missesForAnnouncement || isSilent)
    lastAnswerer = host
    isSilent = false
    misses = 0
    missed = nil
    lonelyMisses = 0
    probation = nil
    quickRoundsLeft = Self.quickRounds
    load = LinkLoad()
    targets.startOver()
    schedule(every: Self.slowPace, after: now)
    return outcome
  }

  /// Returns a host that has just answered a peer.
  private func witness(at now: Instant) -> IPAddress? {
    reports.last { $0.note.state == .answered && now < $0.expires }?.note.hosts.first
  }

  private func isQuick(_ scene: Scene) -> Bool {
    !isSilent && (quickRoundsLeft > 0 || isUnproven && scene.hasPeers || witness(at: scene.now) != nil)
  }

  private mutating func hurry(for hosts: [IPAddress]) {
    if hosts.contains(where: { !targets.knows($0) && !targets.isOwn($0) }) { quickRoundsLeft = Self.quickRounds }
  }

  /// Rounds begin at multiples of the pace, so that all links share one wake-up.
  private mutating func schedule(every pace: Duration, after now: Instant) {
    due = Instant(nanoseconds: (now.nanoseconds / pace.nanoseconds + 1) * pace.nanoseconds)
  }
}
