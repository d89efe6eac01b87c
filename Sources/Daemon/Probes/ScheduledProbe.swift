// Starts a probe's attempts according to its schedule and the concurrency limit.
//
// An attempt that becomes due while the previous one is running starts as soon as that ends. Skipping it would probe a
// hanging service half as often as configured. The probe's client decides what an attempt does.
//
// A regular attempt counts for all groups that have the probe. An extra one, for a recheck or at `fast-interval`, counts
// only for those that asked for it, so that no group reaches `rise` or `fall` sooner because of another.

import Health
import NIOCore

/// One probe with its timer and its subscribers. Confined to one event loop.
final class ScheduledProbe {
  private enum State {
    /// The probe is waiting for its timer.
    case resting
    /// An attempt is due, but is queued behind the concurrency limit.
    case waiting
    /// An attempt has been running since `since`. `isDue` means that the next attempt should already have started.
    case asking(since: NIODeadline, isDue: Bool)
    case stopped
  }

  private let specification: ProbeSpecification
  private let loop: any EventLoop
  private let turns: ConcurrencyLimiter
  private let luck: () -> Double
  private let report: (ProbeKey, ProbeResult) -> Void
  private var client: (any ProbeClient)?
  private let timing: ProbeSchedule
  /// When the next regular attempt starts.
  private var regularAt: NIODeadline = .distantPast
  private var state = State.resting
  private var timer: Scheduled<Void>?
  private var timerDeadline = NIODeadline.distantFuture
  /// The generation of the current timer, used to ignore stale ones. A late event loop dequeues several due timers at
  /// once, and those can no longer be cancelled.
  private var timerNumber = 0

  /// How many attempts in a row could not be made.
  private var unasked = 0
  /// Whether an attempt has been ended without a result, and the client has reported nothing since.
  private var isSilent: Bool = false
  private(set) var subscribers: [ProbeKey: ProbeSubscriber] = [:]

  /// Creates the probe without starting it.
  ///
  /// - Parameters:
  ///   - keys: The first subscribers.
  ///   - turns: The concurrency limiter that all probes share.
  ///   - luck: Returns a random number from 0 to 1, used first for the schedule's phase and then for jitter.
  ///   - client: Creates the probe's client, given the callback for its results.
  ///   - report: Receives the results, on the event loop.
  init(
    _ specification: ProbeSpecification,
    for keys: [ProbeKey],
    on loop: any EventLoop,
    turns: ConcurrencyLimiter,
    luck: @escaping () -> Double,
    client makeClient: (@escaping (ProbeResult) -> Void) -> any ProbeClient,
    report: @escaping (ProbeKey, ProbeResult) -> Void
  ) {
    self.specification = specification
    self.loop = loop
    self.turns = turns
    self.luck = luck
    self.report = report
    timing = ProbeSchedule(specification, start: Self.time(loop.now), phase: luck())
    client = makeClient { [weak self] result in self?.take(result) }
    client?.reportSigns { [weak self] sign in self?.note(sign) }
    for key in keys { subscribers[key] = ProbeSubscriber(key, timing: timing) }
  }

  /// Changes the subscribers. A new one gets an attempt at once, and the others notice nothing.
  func serve(_ keys: [ProbeKey]) {
    var former: [ProbeKey: ProbeSubscriber] = exchange(&subscribers, with: [:])
    for key in keys {
      let known: ProbeSubscriber? = former.removeValue(forKey: key)
      subscribers[key] = known ?? ProbeSubscriber(key, timing: timing)
      if known == nil { askAfresh(for: key) }
    }
    for subscriber in former.values { subscriber.fullness = nil }
  }

  /// Passes the subscriber's results through `fullness` from now on.
  func attach(_ fullness: FullnessWatch, to subscriber: ProbeSubscriber) {
    let key: ProbeKey = subscriber.key
    subscriber.fullness = fullness
    fullness.onExit = { [weak self] in self?.askAfresh(for: key) }
    fullness.onCrowding = { [weak self] in self?.makeRoom(for: key) }
    fullness.onResult = { [weak self, weak subscriber] result, keepsPace in
      if let subscriber { self?.count(result, for: subscriber, keepsPace: keepsPace) }
    }
  }

  /// Makes the client release the resources that it holds between attempts, such as an idle connection.
  func yield() { client?.yield() }

  /// Starts the first attempt as soon as the concurrency limit allows.
  func start() { due() }

  /// Makes an attempt outside the schedule: now, or right after the one that is under way.
  func askAfresh(for key: ProbeKey) {
    guard let subscriber: ProbeSubscriber = subscribers[key] else { return }
    subscriber.extraAt = .distantPast
    switch state {
    case .resting: if timerDeadline > loop.now { schedule(at: loop.now) }
    case .asking(let since, _): state = .asking(since: since, isDue: true)
    case .waiting, .stopped: break
    }
  }

  func stop() {
    timer?.cancel()
    turns.withdraw(self)
    client?.stop()
    serve([])
    if case .asking = state { turns.finish() }
    state = .stopped
  }

  /// Whether the persistent connection may still excuse a full service for some group.
  private var keepsConnection: Bool { subscribers.values.contains { $0.fullness?.wantsRoom == false } }

  /// The pause lets the service notice that a slot is free.
  private func makeRoom(for key: ProbeKey) {
    if !keepsConnection { client?.makeRoom() }
    loop.assumeIsolated().scheduleTask(in: .milliseconds(50)) { [weak self] in
      if let self, subscribers[key]?.awaitsResult == false { askAfresh(for: key) }
    }
  }

  /// A group that has given up the persistent connection is judged without it, even if it stays open for another.
  private func note(_ sign: Fullness.Sign) {
    let isForSome: Bool = sign == .answersHeld && keepsConnection
    for subscriber in subscribers.values where !isForSome || subscriber.fullness?.wantsRoom == false {
      subscriber.fullness?.note(sign)
    }
  }

  private func due() {
    // The timer has fired, so it is forgotten: cancelling it later would search all of the loop's timers in vain.
    timer = nil
    timerDeadline = .distantFuture
    switch state {
    case .resting:
      state = .waiting
      turns.request(self) { [weak self] in self?.begin() }
    case .asking(let since, _):
      state = .asking(since: since, isDue: true)
      // A client that never reports would hold its slot for ever, so the attempt is ended after twice the timeout.
      let overdue = since + TimeAmount(specification.timeout) * 2
      guard loop.now >= overdue else { return schedule(at: overdue) }
      // A stall of this process explains one missing result. From the second on, the verdict is known to be stale.
      guard !isSilent else { return take(ProbeResult(outcome: .notAsked("its attempts give no result"))) }
      isSilent = true
      endAttempt()
    case .waiting, .stopped:
      break
    }
  }

  private func begin() {
    let now = loop.now
    state = .asking(since: now, isDue: false)
    // Once the next time of the grid has passed, any attempt stands for the regular one.
    let isRegular: Bool = Self.deadline(timing.next(after: Self.time(now), luck: 0)) > regularAt
    if isRegular { regularAt = Self.deadline(timing.next(after: Self.time(now), luck: luck())) }
    var next: NIODeadline = regularAt
    for subscriber in subscribers.values {
      if isRegular || subscriber.extraAt <= now {
        subscriber.awaitsResult = true
        subscriber.extraAt = .distantFuture
      }
      next = min(next, subscriber.extraAt)
    }
    schedule(at: next)
    client?.ask()
  }

  private func take(_ result: ProbeResult) {
    isSilent = false
    let since: NIODeadline? = if case .asking(let since, _) = state { since } else { nil }
    endAttempt()
    // An event between attempts concerns all groups, and so does a crash, whoever's attempt has found it.
    let isForAll: Bool = since == nil || result.isDecisive && !result.outcome.isSuccess
    let now: NIODeadline = loop.now
    // An attempt that could not be made is retried with exponential backoff, while other probes release resources.
    let retryAt: NIODeadline = now + .milliseconds(10 << min(Int64(unasked), 20))
    unasked = result.outcome.isEvidence ? 0 : unasked + 1
    for subscriber in subscribers.values {
      guard exchange(&subscriber.awaitsResult, with: false) || isForAll else {
        subscriber.fullness?.skipAttempt()
        continue
      }
      subscriber.latestAttempt = since ?? now
      var own: ProbeResult = result
      if case .notAsked(let cause) = result.outcome, subscriber.isStrict, client?.hasLostProber == true {
        own = ProbeResult(outcome: .unmet(cause))
      }
      if !own.outcome.isEvidence { bringForward(subscriber, to: retryAt) }
      pass(own, to: subscriber)
    }
  }

  private func pass(_ result: ProbeResult, to subscriber: ProbeSubscriber) {
    guard let fullness: FullnessWatch = subscriber.fullness else { return count(result, for: subscriber) }
    if let result: ProbeResult = fullness.take(result) { count(result, for: subscriber) }
  }

  private func count(_ result: ProbeResult, for subscriber: ProbeSubscriber, keepsPace: Bool = false) {
    subscriber.history.note(result.outcome)
    if result.outcome.isEvidence {
      if keepsPace { subscriber.timing.endRun() } else { subscriber.timing.note(isSuccess: result.outcome.isSuccess) }
    }
    if let hurried: Duration = subscriber.timing.hurried(after: Self.time(subscriber.latestAttempt)) {
      bringForward(subscriber, to: Self.deadline(hurried))
    }
    report(subscriber.key, result)
  }

  private func endAttempt() {
    guard case .asking(_, let isDue) = state else { return }
    state = .resting
    if isDue { schedule(at: loop.now) }
    turns.finish()
  }

  /// Has the subscriber's next attempt start by `deadline`, unless one is under way for it.
  private func bringForward(_ subscriber: ProbeSubscriber, to deadline: NIODeadline) {
    guard !subscriber.awaitsResult else { return }
    subscriber.extraAt = min(subscriber.extraAt, deadline)
    let start: NIODeadline = max(deadline, loop.now)
    if start < timerDeadline { schedule(at: start) }
  }

  private func schedule(at deadline: NIODeadline) {
    timer?.cancel()
    timerDeadline = deadline
    timerNumber &+= 1
    timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { [weak self, timerNumber] in
      if self?.timerNumber == timerNumber { self?.due() }
    }
  }

  static func time(_ deadline: NIODeadline) -> Duration { .nanoseconds(Int64(deadline.uptimeNanoseconds)) }

  private static func deadline(_ time: Duration) -> NIODeadline { .uptimeNanoseconds(0) + TimeAmount(time) }
}
