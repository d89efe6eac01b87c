// Starts a probe's attempts according to its schedule and the concurrency limit.
//
// An attempt that becomes due while the previous one is running starts as soon as that ends. Skipping it would probe a
// hanging service half as often as configured. The probe's client decides what an attempt does.

import Health
import NIOCore

/// One probe with its timer. Confined to one event loop.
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
  private let report: (ProbeResult) -> Void
  private var client: (any ProbeClient)?
  private var timing: ProbeSchedule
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
  /// The start of the latest attempt that has ended, or the time of an unscheduled result.
  private var latestAttempt: NIODeadline = .distantPast
  private(set) var history = ProbeHistory()

  /// Finds out whether the service is full. Nil if this probe cannot tell.
  var fullness: FullnessWatch? {
    didSet {
      oldValue?.stop()
      fullness?.onExit = { [weak self] in self?.askAfresh() }
      fullness?.onCrowding = { [weak self] in self?.makeRoom() }
      fullness?.onResult = { [weak self] result, keepsPace in self?.count(result, keepsPace: keepsPace) }
    }
  }

  /// Creates the probe without starting it.
  ///
  /// - Parameters:
  ///   - turns: The concurrency limiter that all probes share.
  ///   - luck: Returns a random number from 0 to 1, used first for the schedule's phase and then for jitter.
  ///   - client: Creates the probe's client, given the callback for its results.
  ///   - report: Receives the results, on the event loop.
  init(
    _ specification: ProbeSpecification,
    on loop: any EventLoop,
    turns: ConcurrencyLimiter,
    luck: @escaping () -> Double,
    client makeClient: (@escaping (ProbeResult) -> Void) -> any ProbeClient,
    report: @escaping (ProbeResult) -> Void
  ) {
    self.specification = specification
    self.loop = loop
    self.turns = turns
    self.luck = luck
    self.report = report
    timing = ProbeSchedule(specification, start: Self.time(loop.now), phase: luck())
    client = makeClient { [weak self] result in self?.take(result) }
    client?.reportSigns { [weak self] sign in self?.fullness?.note(sign) }
  }

  /// Returns whether `other` has the same check and timing, so that this probe can keep running after a reload.
  func runs(_ other: ProbeSpecification) -> Bool {
    specification.kind == other.kind && specification.interval == other.interval
      && specification.timeout == other.timeout && specification.fastInterval == other.fastInterval
      && (specification.fastInterval == nil || (specification.rise, specification.fall) == (other.rise, other.fall))
  }

  /// Makes the client release the resources that it holds between attempts, such as an idle connection.
  func yield() { client?.yield() }

  /// Starts the first attempt as soon as the concurrency limit allows.
  func start() { due() }

  /// Makes an attempt outside the schedule: now, or right after the one that is under way.
  func askAfresh() {
    switch state {
    case .resting: schedule(at: loop.now)
    case .asking(let since, _): state = .asking(since: since, isDue: true)
    case .waiting, .stopped: break
    }
  }

  func stop() {
    timer?.cancel()
    turns.withdraw(self)
    client?.stop()
    fullness = nil
    if case .asking = state { turns.finish() }
    state = .stopped
  }

  /// The pause lets the service notice that a slot is free.
  private func makeRoom() {
    client?.makeRoom()
    loop.assumeIsolated().scheduleTask(in: .milliseconds(50)) { [weak self] in
      if let self, case .resting = state { askAfresh() }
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
    schedule(at: Self.deadline(timing.next(after: Self.time(now), luck: luck())))
    client?.ask()
  }

  private func take(_ result: ProbeResult) {
    isSilent = false
    endAttempt()
    guard let fullness else { return count(result) }
    if let result: ProbeResult = fullness.take(result) { count(result) }
  }

  private func count(_ result: ProbeResult, keepsPace: Bool = false) {
    history.note(result.outcome)
    if result.outcome.isEvidence {
      unasked = 0
      if keepsPace { timing.endRun() } else { timing.note(isSuccess: result.outcome.isSuccess) }
    }
    if case .resting = state { hurry(after: latestAttempt) }
    if !result.outcome.isEvidence { tryAgain() }
    report(result)
  }

  /// Retries with exponential backoff an attempt that could not be made, while other probes release their resources.
  private func tryAgain() {
    guard case .resting = state else { return }
    let deadline = loop.now + .milliseconds(10 << min(Int64(unasked), 20))
    unasked += 1
    if deadline < timerDeadline { schedule(at: deadline) }
  }

  private func endAttempt() {
    guard case .asking(let since, let isDue) = state else {
      latestAttempt = loop.now
      return
    }
    latestAttempt = since
    state = .resting
    if isDue { schedule(at: loop.now) }
    turns.finish()
  }

  /// Brings the next attempt forward to `fast-interval` after `attempt`, while `rise` or `fall` is being counted.
  private func hurry(after attempt: NIODeadline) {
    guard let hurried = timing.hurried(after: Self.time(attempt)) else { return }
    let deadline = max(Self.deadline(hurried), loop.now)
    if deadline < timerDeadline { schedule(at: deadline) }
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
