// Tells blocked heartbeats from a dead master: the gate stops a host from answering once its lease is over, so a VIP
// that still answers then has a live master. Docs/Design/Detection.md describes the rules.
//
// A node that has heard no peer since its start may have been replaced, and then does not know the present master. So it
// accepts an answer from any host, and waits out a failover among the hosts that it cannot hear.
//
// Unanswered pings are counted as well as timed, since a stalled agent sends none while the time passes.

import Base
import Settings

/// The state of pinging one group's VIPs, for as long as its master is not heard.
struct VIPPing: Hashable, Codable, Sendable {
  /// The stage of a takeover, which decides how an answer to a ping is treated.
  enum Stage: Hashable, Codable, Sendable {
    /// The master's lease may still run, so an answer proves nothing.
    case early
    /// The master's lease has expired, but earlier pings were answered or a reply may be on its way, so the takeover
    /// waits for further pings.
    case deciding
    /// The VIP still answered at `since`, after the master's lease, so a takeover is blocked. `isConfirmed` is false if
    /// that is only inferred from the pings of other groups, the scouts, or if an unknown host answered.
    case blocked(since: Instant, isConfirmed: Bool)
    /// The pings have gone unanswered, so they do not delay a takeover.
    case unanswered
  }

  /// The send times of the latest pings that got an ARP or neighbour reply, and an ICMP echo reply, on one interface.
  private struct Answers: Hashable, Codable {
    let interface: String
    var resolved: Instant?
    var echoed: Instant?
  }

  /// The latest echo reply from a host that is not in the configuration.
  private struct Stranger: Hashable, Codable {
    let hardwareAddress: HardwareAddress
    let askedAt: Instant
  }

  private(set) var stage: Stage = .early
  /// Since when the silent master's lease has certainly expired; nil before that.
  private(set) var vacantSince: Instant?
  /// The node that answered the last ping; nil if none did, or if the answer came from the virtual MAC address.
  private(set) var answerer: String?
  /// Whether this group is one of the few that ping without a rate limit, which lasts until a takeover is decided.
  private(set) var isScout: Bool
  private let startedAt: Instant
  private var answers: [Answers] = []
  /// The send times of the last few pings.
  private var questions: [Instant] = []
  /// The number of pings sent since the last answer or since the master's lease expired.
  private var attempts = 0
  private var slot: Instant?
  private var firstAskedAt: Instant?
  private var stranger: Stranger?
  /// Until when answers are ignored after `baton handover --force`.
  private var overruledUntil: Instant?

  /// The number of consecutive pings that must go unanswered before a takeover.
  static let burst = 5
  /// How many VIPs of a group a node pings while it has heard no peer. The cluster may have dropped the first one.
  private static let mostAddresses = 8

  init(isScout: Bool, at now: Instant) {
    self.isScout = isScout
    startedAt = now
  }

  /// Whether a takeover has to wait.
  var holdsBack: Bool { stage == .deciding || isBlocked }
  var isBlocked: Bool { if case .blocked = stage { true } else { false } }
  /// Whether this group's own VIPs have answered a ping after the master's lease expired.
  var isConfirmed: Bool { if case .blocked(_, true) = stage { true } else { false } }
  /// The MAC address of the unknown host whose answers block a takeover.
  var unknownHolder: HardwareAddress? { isBlocked ? stranger?.hardwareAddress : nil }
  var answeredAt: Instant? { stranger?.askedAt ?? echoedAt }

  /// The send time of the latest ping that got an echo reply on every interface.
  var echoedAt: Instant? { oldest(answers.map(\.echoed)) }
  private var resolvedAt: Instant? { oldest(answers.map(\.resolved)) }

  private func oldest(_ times: [Instant?]) -> Instant? { times.contains(nil) ? nil : times.compactMap(\.self).min() }

  // MARK: Facts

  mutating func hear(_ answer: VIPAnswer, _ context: Context, _ budget: inout PingBudget) {
    guard let index = answers.firstIndex(where: { $0.interface == answer.interface }) else { return }
    if let overruledUntil, context.now < overruledUntil { return }
    if let mac = answer.stranger { return hearStranger(mac, askedAt: answer.askedAt, context) }
    let former: Instant? = echoedAt
    let asked: Instant = answer.askedAt
    if stage == .early, isScout, answers[index].resolved == nil {
      budget.expectEcho(after: context.now - startedAt, context)
    }
    answers[index].resolved = max(answers[index].resolved ?? asked, asked)
    guard answer.kind == .echoed else { return }
    answers[index].echoed = max(answers[index].echoed ?? asked, asked)
    guard let echoed = echoedAt, echoed != former else { return }
    let isBlocking: Bool = vacantSince.map { echoed >= $0 } ?? false
    budget.noteEcho(askedAt: asked, isBlocking: isBlocking, at: context.now)
    answerer = answer.node
    stranger = nil
    if isBlocking {
      stage = .blocked(since: echoed, isConfirmed: true)
      isScout = false
    }
    if isBlocking || stage == .early { attempts = 0 }
  }

  /// The budget does not learn of this answer, since it says nothing about the VIPs of other groups.
  private mutating func hearStranger(_ mac: HardwareAddress, askedAt: Instant, _ context: Context) {
    guard !context.hasHeardPeer, !(isConfirmed && Self.isRecent(echoedAt, at: context.now, context)) else { return }
    stranger = Stranger(hardwareAddress: mac, askedAt: askedAt)
    attempts = 0
    if stage != .early { enter(.blocked(since: askedAt, isConfirmed: false)) }
  }

  /// Stops waiting for an unknown host, since a peer's heartbeats show that this node belongs to the cluster.
  mutating func notePeer() {
    if unknownHolder != nil { enter(.unanswered) }
    stranger = nil
  }

  /// Lets a takeover go ahead although the VIPs answer.
  mutating func overrule(until end: Instant) {
    overruledUntil = end
    enter(.unanswered)
  }

  private mutating func enter(_ new: Stage) {
    stage = new
    isScout = false
    if new == .unanswered { stranger = nil }
  }

  /// Records that the last master's lease must have expired.
  mutating func noteVacancy(_ context: Context, _ budget: PingBudget) {
    guard stage == .early else { return }
    vacantSince = context.now
    attempts = 0
    if let stranger { return enter(.blocked(since: stranger.askedAt, isConfirmed: false)) }
    let isEchoDue: Bool = (budget.echoDue.map { context.now < $0 } ?? false) || needsOwnPing(context)
    stage = isEchoDue || hasEarlyEcho(context, budget) ? .deciding : .unanswered
    if stage == .unanswered { isScout = false }
  }

  /// Whether this group needs its own ping, because the scouts may have a different master.
  private func needsOwnPing(_ context: Context) -> Bool { !isScout && !context.hasHeardPeer }

  /// Whether the master's host answered shortly before its lease ended.
  private func hasEarlyEcho(_ context: Context, _ budget: PingBudget) -> Bool {
    Self.isRecent(isScout ? echoedAt : budget.echoedAt, at: vacantSince ?? context.now, context)
  }

  private static func isRecent(_ time: Instant?, at now: Instant, _ context: Context) -> Bool {
    time.map { now - $0 <= context.timing.detectionTime(roundTrip: context.roundTrip) + context.timing.interval }
      ?? false
  }

  // MARK: Conclusions

  /// Moves to the next stage if the pings have gone unanswered for long enough.
  ///
  /// - Parameter turn: The extra wait that lets silent nodes take over first.
  /// - Returns: When the present wait ends; nil if there is none, or if more pings must go unanswered first.
  mutating func expire(turn: Duration, _ context: Context, _ budget: PingBudget) -> Instant? {
    guard let end = deadline(turn: turn, context, budget) else { return nil }
    let now: Instant = context.now
    guard now >= end else { return end }
    let isServed: Bool = needsOwnPing(context) && echoedAt != nil || Self.isRecent(budget.blockedAt, at: now, context)
    let isPresumed: Bool = stage == .deciding && !isScout && isServed
    enter(isPresumed ? .blocked(since: now, isConfirmed: false) : .unanswered)
    return nil
  }

  private func deadline(turn: Duration, _ context: Context, _ budget: PingBudget) -> Instant? {
    let timeout: Duration = budget.timeout(context)
    switch stage {
    case .early, .unanswered: return nil
    case .deciding where needsOwnPing(context):
      guard let firstAskedAt, let vacantSince else { return nil }
      return (hasEarlyEcho(context, budget) ? max(firstAskedAt, vacantSince) : firstAskedAt) + timeout * 2
    case .deciding where !hasEarlyEcho(context, budget): return budget.echoDue ?? context.now
    case .deciding where isScout: return attempts < Self.burst ? nil : vacantSince.map { $0 + timeout }
    case .deciding: return vacantSince.map { $0 + timeout * 2 }
    case .blocked(let since, _):
      guard questions.count == Self.burst, let first = questions.first, first > since else { return nil }
      let detection: Duration = context.timing.detectionTime(roundTrip: context.roundTrip)
      let resolved: Instant = max(resolvedAt ?? since, since)
      // Echo replies are reused for up to `echoAge`, so the last reply may be that much older than `since`.
      var end: Instant = since + max(Timing.echoTimeout - Timing.echoAge, detection)
      if first > resolved { end = min(end, resolved + detection) }
      return max(end + turn, first + timeout)
    }
  }

  // MARK: Asking

  /// Returns when the next ping is due, or nil if none is. A rate-limited group reserves a slot once its ping is due.
  mutating func schedule(_ context: Context, _ budget: inout PingBudget) -> Instant? {
    guard isScout || stage != .early || needsOwnPing(context) else { return nil }
    let now: Instant = context.now
    let due: Instant = questions.last.map { $0 + spacing(context, budget) } ?? now
    guard !isScout, now >= due else { return due }
    if slot == nil { slot = budget.reserve(at: now) }
    return slot
  }

  /// Returns the send time of the oldest echo request whose reply may be reused for a ping now. Only a request sent
  /// after the lease expired shows a live master.
  func echoSince(_ context: Context) -> Instant {
    let age: Duration = stage == .early ? min(Timing.echoAge, context.timing.interval) : Timing.echoAge
    return max(vacantSince ?? startedAt, context.now - age)
  }

  private func spacing(_ context: Context, _ budget: PingBudget) -> Duration {
    let timing: Timing = context.timing
    guard attempts < Self.burst else { return stage == .early ? timing.interval / 4 : timing.interval }
    switch stage {
    case .deciding where isScout: return attempts == 0 ? .zero : budget.timeout(context) / Self.burst
    case .early: return attempts > 0 ? max(timing.interval / 20, .milliseconds(1)) : timing.interval / 4
    case .blocked where attempts > 0: return max(timing.interval / 8, .milliseconds(1))
    case .unanswered where attempts == 0: return .zero
    case .deciding, .blocked, .unanswered: return timing.interval
    }
  }

  /// Records that the group's VIPs are being pinged.
  ///
  /// - Returns: The addresses to ping: the first of each family on each interface, and more until a peer is heard.
  mutating func ask(about addresses: [VirtualAddress], _ context: Context, _ budget: inout PingBudget)
    -> [VirtualAddress]
  {
    let now: Instant = context.now
    firstAskedAt = firstAskedAt ?? now
    var chosen: [VirtualAddress] = []
    for address in addresses {
      let isCovered: Bool = chosen.contains {
        $0.address.family == address.address.family && $0.interface == address.interface
      }
      if !isCovered { chosen.append(address) }
    }
    for address in addresses.prefix(context.hasHeardPeer ? 0 : Self.mostAddresses) where !chosen.contains(address) {
      chosen.append(address)
      if !isScout { _ = budget.reserve(at: now) }
    }
    let former: [Answers] = answers
    answers = chosen.map(\.interface).uniqued().map { name in
      former.first { $0.interface == name } ?? Answers(interface: name)
    }
    questions = Array(questions.suffix(Self.burst - 1)) + [now]
    attempts = min(attempts + 1, Self.burst)
    slot = nil
    return chosen
  }
}
