// Decides whether one link is silent. Unanswered questions alone prove nothing, since the network may be empty: a peer
// must get answers meanwhile, from a third host that this node can ask as well. Questions are counted as well as timed,
// since a stalled host asks none. Docs/Design/Detection.md#silent-links

import Base
import Heartbeats

struct LinkWatch: Hashable, Codable, Sendable {
  /// The node's circumstances in a round.
  struct Scene {
    let now: Instant
    let holdsVIP: Bool
    let holdsNothing: Bool
    let hasPeers: Bool
    /// The peers that claim to hold the subject's VIP.
    let masters: [WireID]
  }

  struct Outcome {
    var note: LinkNote?
    /// Whether the link works again after a time in which announcements may have been lost.
    var hasReturned = false
  }

  /// A link that has not worked since the start or the carrier's return. A failback waits for it.
  private struct Probation: Hashable, Codable, Sendable {
    var roundsLeft: Int = LinkWatch.quickRounds
    var since: Instant?
    /// Whether a peer gets answers, so that this node's port may only be slow to forward.
    var awaitsPort = false
  }

  let interface: String
  var subject: LinkNote.Subject
  /// When the next round begins; nil without a carrier.
  private(set) var due: Instant?
  private(set) var isSilent = false
  private(set) var reports = LinkReports()
  private var targets = LinkTargets()
  private var lastAnswerer: IPAddress?
  private var owesNote = false
  /// When the latest round began.
  private var askedAt = Instant(nanoseconds: 0)
  /// The unanswered rounds in a row.
  private var misses = 0
  /// How many of the latest `misses` happened while a peer got answers.
  private var lonelyMisses = 0
  private var lonelySince = Instant(nanoseconds: 0)
  /// The times of the first and the latest miss that are blamed on this link.
  private var missed: ClosedRange<Instant>?
  /// The addresses for which questions have arrived since the first miss.
  private var questioned: Set<IPAddress> = []
  /// Until when a node without an address may ask the router. It stays set while the master reports no answers.
  private var routerDeadline: Instant?
  private var nextNote = Instant(nanoseconds: 0)
  private var quickRoundsLeft: Int = Self.quickRounds
  private var probation: Probation? = Probation()
  private var load = LinkLoad()

  private static let slowPace: Duration = .seconds(1)
  /// This fits into the host's budget of ARP frames.
  private static let quickPace: Duration = .milliseconds(200)
  private static let quickRounds = 15
  /// The misses after which other hosts are asked and the peers are told.
  private static let missesForDoubt = 2
  private static let missesForAnnouncement = 6
  private static let missesForVerdict = 4
  private static let roundsPerSurvey = 5
  private static let noteSpacing: Duration = .milliseconds(250)
  private static let routerTime: Duration = .seconds(3)
  /// Spanning tree blocks a port for 30 s.
  private static let slowPort: Duration = .seconds(35)

  init(_ interface: String, _ subject: LinkNote.Subject, due: Instant?) {
    self.interface = interface
    self.subject = subject
    self.due = due
  }

  /// Whether the link is new or in doubt, and has no verdict yet.
  var isUnproven: Bool { due != nil && !isSilent && (expectsVerdict || probation?.awaitsPort == true) }

  private var expectsVerdict: Bool { lonelyMisses > 0 || (probation?.roundsLeft ?? 0) > 0 }

  var state: LinkStatus.State {
    if isSilent { return .silent }
    if lonelyMisses > 0, load.isHigh { return .busy }
    return misses >= Self.quickRounds ? .unanswered : .alive
  }

  var silence: LinkSilence? {
    guard let missed, isSilent || lonelyMisses >= Self.missesForVerdict else { return nil }
    return LinkSilence(interface: interface, period: missed, isCertain: isSilent && lonelyMisses > 0 && !load.isHigh)
  }

  mutating func setCarrier(_ isUp: Bool, at now: Instant) {
    due = isUp ? now : nil
    probation = Probation()
    quickRoundsLeft = Self.quickRounds
    lonelyMisses = 0
    missed = nil
    questioned = []
    reports = LinkReports()
  }

  // MARK: Asking

  /// Begins a round.
  mutating func ask(_ scene: Scene, from vips: [LinkTargets.OpenVIP]) -> LinkQuestion {
    askedAt = scene.now
    targets.hasOpenVIP = vips.contains { $0.address.address.family == .v4 }
    reviewRouterDeadline(scene)
    let isRoutine: Bool = probation == nil && misses < Self.missesForDoubt
    let hosts: [IPAddress] = chooseHosts(isRoutine: isRoutine, scene)
    var senders: [IPAddress: LinkQuestion.Sender] = [:]
    for host in hosts { senders[host] = targets.sender(for: host, among: vips, prefersOwn: !isRoutine || owesNote) }
    schedule(every: Self.slowPace, after: scene.now)
    // A silent port may be in the wrong VLAN, and answers from hosts there must not count.
    let learns: Bool = !isRoutine && !(isSilent && !reports.answerers(at: scene.now).isEmpty)
    let isSurveyDue: Bool =
      targets.survey == nil || !isQuick(scene) || misses % Self.roundsPerSurvey == Self.missesForDoubt
    return LinkQuestion(
      interface: interface,
      hosts: hosts,
      senders: senders,
      isRoutine: isRoutine,
      wantsSurvey: learns && isSurveyDue || isRoutine && seeksThirdHost(at: scene.now)
    )
  }

  private mutating func chooseHosts(isRoutine: Bool, _ scene: Scene) -> [IPAddress] {
    let vip: IPAddress? = scene.holdsVIP ? nil : subject.vip
    let probed: [IPAddress] = probedHosts(at: scene.now)
    let witness: IPAddress? = witness(at: scene.now)
    var excluded: [IPAddress] = scene.holdsVIP ? [subject.vip] : []
    // Nil stands for the next host in turn. The host that answers a peer gets every other question.
    var turns: [IPAddress?] = isQuick(scene) ? [misses.isMultiple(of: 2) ? witness : nil] : [witness, nil]
    if isRoutine { turns = [lastAnswerer] }
    if isRoutine, seeksThirdHost(at: scene.now) {
      turns.append(nil)
      excluded += reports.refused(at: scene.now)
    }
    var hosts: [IPAddress] = []
    for turn in turns {
      if let turn, turn == subject.vip ? vip != nil : targets.hasSender(for: turn) || probed.contains(turn) {
        hosts.append(turn)
      } else if let next = targets.next(vip: vip, probed: probed, excluded: excluded) {
        hosts.append(next)
      }
    }
    return hosts.uniqued()
  }

  /// Whether a peer has refused the answers that this node gets.
  private func seeksThirdHost(at now: Instant) -> Bool {
    lastAnswerer.map { reports.refused(at: now).contains($0) } ?? false
  }

  /// Returns the hosts that may be asked from 0.0.0.0.
  private func probedHosts(at now: Instant) -> [IPAddress] {
    // Between isolated ports, only the router can end a silence. One that has just answered a peer is not booting.
    if isSilent { return [subject.vip] + reports.answerers(at: now).filter(targets.isRouter) }
    guard let routerDeadline, now < routerDeadline else { return [subject.vip] }
    return [subject.vip] + (targets.survey?.peersAndRouters ?? [])
  }

  /// Lets a node without an address ask the router, once neither it nor the master gets answers.
  private mutating func reviewRouterDeadline(_ scene: Scene) {
    let isMasterUnanswered: Bool = reports.current(at: scene.now).contains {
      $0.note.state == .unanswered && scene.masters.contains($0.peer)
    }
    guard isMasterUnanswered, !targets.hasSender(for: subject.vip) else { return routerDeadline = nil }
    guard routerDeadline == nil, misses >= Self.missesForDoubt || seeksThirdHost(at: scene.now) else { return }
    routerDeadline = scene.now + Self.routerTime
    quickRoundsLeft = Self.quickRounds
  }

  // MARK: Answers and notes

  /// Ends a round.
  mutating func take(_ answer: LinkAnswer, _ scene: Scene) -> Outcome {
    guard due != nil else { return Outcome() }
    if let survey = answer.survey {
      hurry(for: survey.neighbours)
      targets.take(survey)
    }
    if misses > 0 { questioned.formUnion(answer.questioned) }
    targets.putBack(answer.withheld)
    let refused: [IPAddress] = reports.refused(at: scene.now)
    let known: [IPAddress] = answer.answered.filter { $0 == lastAnswerer || $0 == subject.vip || targets.knows($0) }
    let useful: [IPAddress] = known.filter { !refused.contains($0) }
    if useful.isEmpty {
      hurry(for: answer.seekers)
      targets.take(hints: Array(answer.seekers.prefix(LinkSurvey.mostNeighbours)))
    }
    if let host = useful.first(where: { $0 == lastAnswerer }) ?? useful.first ?? known.first {
      if !useful.isEmpty { noteProgress(with: host, at: scene.now) }
      return succeed(with: host, at: answer.hardwareAddresses[host], scene)
    }
    if reports.current(at: scene.now).contains(where: isProof) {
      targets.startOver()
      return prove(by: nil, at: scene.now)
    }
    guard answer.withheld.isEmpty else {
      schedule(every: Self.quickPace, after: scene.now)
      return Outcome()
    }
    load.note(answer.frames, at: scene.now)
    return miss(scene)
  }

  mutating func hear(_ note: LinkNote, from peer: WireID, holdsItsVIP: Bool, _ scene: Scene) {
    guard let next = due else { return }
    let isInOwnName: Bool =
      note.state == .answered && note.hosts.contains { targets.isOwn($0) || holdsItsVIP && $0 == note.subject.vip }
    reports.take(LinkReports.Report(peer: peer, note: note, heardAt: scene.now, isInOwnName: isInOwnName))
    // Such an answer belongs to a doubt that has ended.
    if misses < Self.missesForDoubt { reports.dropAnswersInOwnName() }
    if !isInOwnName {
      hurry(for: note.hosts)
      targets.take(hints: note.hosts)
    }
    if note.state != .answered { owesNote = true }
    reviewRouterDeadline(scene)
    let isPeerInHurry: Bool = note.state == .unanswered && note.details?.isUnchecked != true
    let isAwaited: Bool = misses == 0 ? isPeerInHurry : witness(at: scene.now) != nil || quickRoundsLeft > 0
    if isAwaited, !isSilent, next - scene.now > Self.quickPace { schedule(every: Self.quickPace, after: scene.now) }
  }

  /// Whether this link has answered a peer, and so works in both directions. A master may have nobody else to ask.
  private func isProof(_ report: LinkReports.Report) -> Bool {
    guard report.isInOwnName, !questioned.isDisjoint(with: report.note.hosts) else { return false }
    guard let answerer = report.note.details?.answerer else { return true }
    return targets.survey?.hardwareAddresses.contains(answerer) == true
  }

  /// Ends the search for a host. A router that answers is not booting, so it may be asked until the master's verdict.
  private mutating func noteProgress(with host: IPAddress, at now: Instant) {
    targets.startOver()
    if routerDeadline != nil { routerDeadline = targets.isRouter(host) ? now + Self.routerTime : nil }
  }

  private mutating func succeed(with host: IPAddress, at answerer: HardwareAddress?, _ scene: Scene) -> Outcome {
    let isNews: Bool = exchange(&owesNote, with: false) || isSilent
    var outcome: Outcome = prove(by: host, at: scene.now)
    // 0.5.0 would compare an answer to the VIP with its own questions from 0.0.0.0.
    let hasOldPeer: Bool = reports.current(at: scene.now).contains { $0.note.details == nil }
    guard isNews, !(hasOldPeer && targets.hasOpenVIP && !targets.hasOwnSender(for: host)) else { return outcome }
    var details = LinkNote.Details()
    details.answerer = answerer
    outcome.note = LinkNote(subject, .answered, hosts: [host], details: details)
    return outcome
  }

  private mutating func prove(by host: IPAddress?, at now: Instant) -> Outcome {
    let outcome = Outcome(hasReturned: misses >= Self.missesForAnnouncement || isSilent)
    lastAnswerer = host
    isSilent = false
    misses = 0
    missed = nil
    lonelyMisses = 0
    questioned = []
    reports.dropAnswersInOwnName()
    probation = nil
    quickRoundsLeft = Self.quickRounds
    load = LinkLoad()
    schedule(every: Self.slowPace, after: now)
    return outcome
  }

  // MARK: The verdict

  /// How long only a peer must have had answers before the link counts as silent. A master's established link gets
  /// about as long as with keepalived. A standby does not wait, because a wrong verdict there moves nothing.
  private func patience(_ scene: Scene) -> Duration {
    if scene.holdsNothing { return .zero }
    if load.isHigh { return .seconds(30) }
    return probation == nil ? .milliseconds(1700) : .zero
  }

  private mutating func miss(_ scene: Scene) -> Outcome {
    misses += 1
    quickRoundsLeft = max(quickRoundsLeft - 1, 0)
    serveProbation(scene)
    // Earlier misses are not blamed on this link if no peer got answers either: the network may have been empty.
    if lonelyMisses == 0, isSilent || misses > Self.quickRounds { missed = nil }
    missed = min(missed?.lowerBound ?? scene.now, scene.now)...scene.now
    if lonelyMisses == 0 { lonelySince = scene.now }
    lonelyMisses = witness(at: scene.now) == nil ? 0 : lonelyMisses + 1
    if lonelyMisses >= Self.missesForVerdict, scene.now - lonelySince >= patience(scene) { isSilent = true }
    if isQuick(scene) {
      schedule(every: Self.quickPace, after: scene.now)
      guard misses >= Self.missesForDoubt, scene.now >= nextNote else { return Outcome() }
    }
    nextNote = scene.now + Self.noteSpacing
    var details = LinkNote.Details()
    details.isUnchecked = state == .unanswered && lonelyMisses == 0
    details.refused = refusedAddresses(scene)
    return Outcome(note: LinkNote(subject, isSilent ? .silent : .unanswered, hosts: targets.advice, details: details))
  }

  private mutating func serveProbation(_ scene: Scene) {
    guard var served = probation else { return }
    let since: Instant = served.since ?? scene.now
    served.since = since
    if scene.hasPeers { served.roundsLeft = max(served.roundsLeft - 1, 0) }
    let isPeerAnswered: Bool = reports.current(at: scene.now).contains { $0.note.state == .answered }
    served.awaitsPort = isPeerAnswered && scene.now - since < Self.slowPort
    probation = served
  }

  /// Returns this node's addresses if a peer was answered for one of them, and this link did not give that answer. The
  /// question may still be unread if the peer's note is younger than this round.
  private func refusedAddresses(_ scene: Scene) -> [IPAddress] {
    let current: [LinkReports.Report] = reports.current(at: scene.now)
    let named: [IPAddress] = current.filter { $0.isInOwnName && $0.heardAt <= askedAt }.flatMap(\.note.hosts)
    guard !named.isEmpty else { return [] }
    let own: [IPAddress] = targets.survey?.own ?? []
    let held: [IPAddress] = scene.holdsVIP ? [subject.vip] : []
    return (named + own + held).uniqued()
  }

  /// Returns a host that has just answered a peer, and that this node can ask as well.
  private func witness(at now: Instant) -> IPAddress? {
    reports.answerers(at: now).last { targets.hasSender(for: $0) }
  }

  // MARK: The pace

  private func isQuick(_ scene: Scene) -> Bool {
    !isSilent && (quickRoundsLeft > 0 || expectsVerdict && scene.hasPeers || witness(at: scene.now) != nil)
  }

  private mutating func hurry(for hosts: [IPAddress]) {
    let isNew: Bool = hosts.contains { targets.hasSender(for: $0) && !targets.knows($0) && !targets.isOwn($0) }
    if isNew { quickRoundsLeft = Self.quickRounds }
  }

  /// Rounds begin at multiples of the pace, so that all links share one wake-up.
  private mutating func schedule(every pace: Duration, after now: Instant) {
    due = Instant(nanoseconds: (now.nanoseconds / pace.nanoseconds + 1) * pace.nanoseconds)
  }
}
