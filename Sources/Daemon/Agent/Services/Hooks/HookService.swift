// Runs each hook on its own thread and records the result. A group has three queues: one for notifications (master,
// backup, fault, conflict) and the hook before a release, in event order; one for the hook before a promotion, which
// must not wait behind a hung hook; and one for real servers' hooks.

import Base
import Control
import Election
import Heartbeats
import Journal
import NIOCore
import Settings
import System

/// Runs the hooks of all groups. Any thread may call it; the work is done on its loop, which belongs to it alone.
final class HookService: Sendable {
  private struct QueueName: Hashable {
    let group: String
    let queue: Hook.Queue

    init(_ group: String, _ hook: Hook) { (self.group, queue) = (group, hook.queue) }
  }

  private struct State {
    var settings: ClusterSettings?
    /// The groups of the current and the previous configuration, since a removed group may still have hooks to run.
    var groups: [WireID: GroupSettings] = [:]
    var queues: [QueueName: HookQueue] = [:]
    /// A spawn queue for each kind of hook queue, so that a promotion never waits behind notification hooks.
    var lines: [Hook.Queue: SpawnQueue<QueueName>] = [:]
    /// How the last run of each hook went.
    var last: [String: [Hook: HookReport.Run]] = [:]
    var whenIdle: (@Sendable () -> Void)?
    /// Whether a stop has dropped the backlog, after which no hook is tried again.
    var isOutOfTime: Bool = false
    /// Called with the group whose `master` or `before-promote` has ended.
    var whenEnded: (@Sendable (WireID) -> Void)?
    var whenProgressed: (@Sendable (WireID, HookProgress) -> Void)?
    var failures = HookFailures()
    /// Called when the set of a group's failed hooks changes.
    var whenFailed: (@Sendable (WireID, HookSet) -> Void)?
  }

  private let eventLoop: any EventLoop
  private let state: NIOLoopBoundBox<State>
  private let note: @Sendable (HostEvent) -> Void
  private let backlogTime: Duration

  /// How long a stopped hook can delay the next: its grace period, plus a margin for a process in uninterruptible
  /// sleep, such as on a hung disk.
  private static let hold: Duration = .seconds(2)
  /// The pause after a shortage has kept a hook from starting.
  private static let retryDelay: TimeAmount = .milliseconds(250)

  /// - Parameters:
  ///   - backlogTime: How long a stopping agent works through its queues before it skips all but the last state hooks.
  ///   - note: Receives the events for the journal.
  init(on eventLoop: any EventLoop, backlogTime: Duration = .seconds(5), note: @escaping @Sendable (HostEvent) -> Void)
  {
    self.eventLoop = eventLoop
    self.backlogTime = backlogTime
    self.note = note
    state = .makeBoxSendingValue(State(), eventLoop: eventLoop)
  }

  /// Updates the groups and their hooks. Running hooks are not affected.
  func configure(_ settings: ClusterSettings) {
    eventLoop.execute { [self] in
      let known = state.value.settings?.groups ?? []
      state.value.groups = Dictionary((known + settings.groups).map { (WireID(name: $0.name), $0) }) { _, new in new }
      state.value.settings = settings
      for group in state.value.failures.keep(in: settings.groups) { reportFailures(of: group) }
    }
  }

  /// Reports each end of a program of `master` or `before-promote`, on this service's loop. A stopped hook has ended
  /// only when its process has.
  func watchEnds(_ whenEnded: @escaping @Sendable (WireID) -> Void) {
    eventLoop.execute { [state] in state.value.whenEnded = whenEnded }
  }

  /// Reports the start and the end of each hook that may restart a service, on this service's loop. The start is
  /// reported before the program exists, and so before any failure that it causes.
  func watchProgress(_ whenProgressed: @escaping @Sendable (WireID, HookProgress) -> Void) {
    eventLoop.execute { [state] in state.value.whenProgressed = whenProgressed }
  }

  /// Registers a callback, run on this service's loop, for changes in the set of a group's hooks whose last run failed.
  func watchFailures(_ whenFailed: @escaping @Sendable (WireID, HookSet) -> Void) {
    eventLoop.execute { [state] in state.value.whenFailed = whenFailed }
  }

  // MARK: What the node wants

  /// Queues the notification hook for a group's state transition.
  func notify(_ group: WireID, _ transition: Transition) {
    guard let hook = transition.hook else { return }
    let time = Timestamp.now
    eventLoop.execute { [self] in
      if let job = job(hook, group, transition, time) { add(job) }
    }
  }

  /// Queues the hook for a real server that went up or down.
  func notify(_ event: ServiceEvent) {
    let (hook, server): (Hook, RealServer)
    switch event.change {
    case .serverUp(let healthy): (hook, server) = (.serverUp, healthy)
    case .serverDown(let failed, _): (hook, server) = (.serverDown, failed)
    case .quorumLost, .quorumRegained, .drainBegan, .becameIdle, .resumed: return
    }
    let time = Timestamp.now
    eventLoop.execute { [self] in
      guard let settings = state.value.settings,
        let group = state.value.groups[WireID(name: event.name.group)], let command = group.hooks[hook]
      else { return }
      let message = HookMessage(hook, of: server, event, time, group, settings)
      add(HookJob(hook: hook, command: command, message: message, operation: nil, whenOver: nil))
    }
  }

  /// Queues a hook whose result the node waits for.
  ///
  /// - Parameter whenOver: Called once, on this service's loop, when the hook ends or times out. It gets nil on
  ///   success, and the cause otherwise.
  func run(
    _ hook: Hook,
    _ group: WireID,
    _ operation: UInt64,
    _ transition: Transition,
    whenOver: @escaping @Sendable (String?) -> Void
  ) {
    let time = Timestamp.now
    eventLoop.execute { [self] in
      // A hook that a reload has just removed counts as successful.
      guard let job = job(hook, group, transition, time, operation, whenOver) else { return whenOver(nil) }
      add(job)
    }
  }

  /// Stops or dequeues a hook whose result is no longer needed.
  func cancel(_ group: WireID, _ operation: UInt64) {
    eventLoop.execute { [self] in
      guard let group = state.value.groups[group] else { return }
      for name in [QueueName(group.name, .beforeRelease), QueueName(group.name, .beforePromote)] {
        if let run = state.value.queues[name]?.running, run.job.operation == operation { stop(run.command) }
        if let job = state.value.queues[name]?.remove(operation) { skipped(job, "its result is no longer needed") }
      }
      callIfIdle()
    }
  }

  /// Dequeues the `master` hooks of a group that this node has given up, since they would claim what another node now
  /// has. `backup` and `fault` are never stale: they undo what an earlier `master` or `before-promote` has done.
  func skipMasterHooks(of group: WireID) {
    eventLoop.execute { [self] in
      guard let group = state.value.groups[group] else { return }
      let stale: [HookJob] = state.value.queues[QueueName(group.name, .master)]?.removeAll(of: .master) ?? []
      for job in stale { skipped(job, "this node is no longer master") }
      callIfIdle()
    }
  }

  /// Calls the completion once no hook is running or queued. Each hook has its own timeout.
  ///
  /// - Parameter expect: Gets the longest time that this can take, unless there is nothing to wait for.
  func close(expect: @escaping @Sendable (Duration) -> Void = { _ in }, completion: @escaping @Sendable () -> Void) {
    eventLoop.execute { [self] in
      let times: [Duration] = state.value.queues.values.map { $0.longestEnd(pause: Self.hold) }
      if let longest = times.max(), longest > .zero { expect(backlogTime + longest) }
      state.value.whenIdle = completion
      callIfIdle()
      eventLoop.scheduleTask(in: TimeAmount(backlogTime)) { [self] in dropBacklog() }
    }
  }

  /// Leaves only the hooks that must still undo something, so that neither a long queue nor a shortage holds up a stop.
  private func dropBacklog() {
    state.value.isOutOfTime = true
    for name in state.value.queues.keys {
      for job in state.value.queues[name]?.removeBacklog() ?? [] { skipped(job, "the agent is stopping") }
    }
    callIfIdle()
  }

  // MARK: Queues

  private func job(
    _ hook: Hook,
    _ group: WireID,
    _ transition: Transition,
    _ time: Timestamp,
    _ operation: UInt64? = nil,
    _ whenOver: (@Sendable (String?) -> Void)? = nil
  ) -> HookJob? {
    guard let settings = state.value.settings,
      let group = state.value.groups[group],
      let command = group.hooks[hook]
    else { return nil }
    let message = HookMessage(hook, transition, time, group, settings)
    return HookJob(hook: hook, command: command, message: message, operation: operation, whenOver: whenOver)
  }

  private func add(_ job: HookJob) {
    let name = QueueName(job.message.group, job.hook)
    if let oldest = state.value.queues[name, default: HookQueue()].add(job) {
      skipped(oldest, "state changes arrive faster than the hooks finish")
      oldest.whenOver?("left out")
    }
    skipSuperseded(in: name)
    startNext(in: name)
  }

  private func skipSuperseded(in name: QueueName) {
    guard let job = state.value.queues[name]?.removeSuperseded() else { return }
    skipped(job, "it could not start, and the state has changed since")
  }

  private func startNext(in name: QueueName) {
    state.value.lines[name.queue, default: SpawnQueue()].join(name)
    advance(name.queue)
  }

  private func advance(_ line: Hook.Queue) {
    while let name = state.value.lines[line]?.next() {
      if let job = state.value.queues[name]?.takeNext() { start(job, in: name) }
    }
  }

  private func leaveLine(_ name: QueueName) {
    state.value.lines[name.queue]?.leave(name)
    advance(name.queue)
  }

  private func start(_ job: HookJob, in name: QueueName) {
    state.value.lines[name.queue]?.noteStarting(name)
    report(.began, of: job)
    let invocation = Invocation(
      arguments: job.command.arguments,
      user: job.command.user,
      environment: job.message.environment,
      input: (try? job.message.line()) ?? []
    )
    let command = RunningCommand.start(invocation) { [self] in
      eventLoop.execute { [self] in leaveLine(name) }
    } ended: { [self] result in
      eventLoop.execute { [self] in ended(result, in: name) }
    }
    let timer = eventLoop.scheduleTask(in: TimeAmount(job.command.timeout)) { [self] in overdue(command, in: name) }
    state.value.queues[name]?.running = HookQueue.Run(job: job, since: .now, command: command, timer: timer)
  }

  private func overdue(_ command: RunningCommand, in name: QueueName) {
    // The hook may have ended already, if the timer could not be cancelled in time or this loop is running late.
    guard let run = state.value.queues[name]?.running, run.command === command, !command.hasEnded else { return }
    state.value.queues[name]?.running?.isOverdue = true
    stop(command)
    finish(run.job, HookReport.Run(overdueAfter: run.job.command.timeout, since: run.since))
  }

  /// Stops a hook, and abandons its process if that does not exit in time.
  private func stop(_ command: RunningCommand) {
    command.stop()
    eventLoop.scheduleTask(in: TimeAmount(Self.hold)) { command.leave() }
  }

  private func ended(_ result: CommandResult, in name: QueueName) {
    guard let run = state.value.queues[name]?.running else { return }
    run.timer.cancel()
    state.value.queues[name]?.running = nil
    // The election deals with the failure of a hook that it waits for.
    if result.mayRetry, !run.job.hook.isAwaited, !run.isOverdue, !run.isStale, !state.value.isOutOfTime {
      return retry(run.job, after: HookReport.Run(result, since: run.since), in: name)
    }
    if run.job.hook == .master || run.job.hook == .beforePromote { state.value.whenEnded?(WireID(name: name.group)) }
    if !run.isOverdue {
      finish(run.job, HookReport.Run(result, since: run.since), isCancelled: result.end == .stopped)
    }
    leaveLine(name)
    startNext(in: name)
    callIfIdle()
  }

  /// Has a hook that could not start tried again. Only its first failure is recorded.
  private func retry(_ job: HookJob, after failure: HookReport.Run, in name: QueueName) {
    if job.isDeferred { report(.failed, of: job) } else { finish(job, failure) }
    state.value.queues[name]?.putBack(job)
    skipSuperseded(in: name)
    // A handover must not wait for the shortage to pass, since the shortage may be its reason.
    for release in state.value.queues[name]?.removeAll(of: .beforeRelease) ?? [] {
      skipped(release, failure.result)
      release.whenOver?(failure.result)
    }
    // The queue keeps its spawn slot meanwhile, which limits the attempts of all groups together.
    eventLoop.scheduleTask(in: Self.retryDelay) { [self] in
      state.value.queues[name]?.isPaused = false
      leaveLine(name)
      startNext(in: name)
    }
  }

  /// - Parameter isCancelled: Whether the hook was stopped as no longer needed, which does not count as a failure.
  private func finish(_ job: HookJob, _ run: HookReport.Run, isCancelled: Bool = false) {
    report(run.succeeded || isCancelled ? .succeeded : .failed, of: job)
    let group: String = job.message.group
    state.value.last[group, default: [:]][job.hook] = run
    let isConfigured: Bool = state.value.groups[WireID(name: group)]?.hooks[job.hook] == job.command
    if isConfigured, !isCancelled, state.value.failures.note(job.hook, job.command, of: group, succeeded: run.succeeded)
    {
      reportFailures(of: group)
    }
    note(.hookRan(group: job.message.group, hook: job.hook.rawValue, run))
    job.whenOver?(run.succeeded ? nil : run.result)
  }

  private func report(_ progress: HookProgress, of job: HookJob) {
    guard job.hook.queue != .servers, job.hook != .conflict else { return }
    state.value.whenProgressed?(WireID(name: job.message.group), progress)
  }

  private func reportFailures(of group: String) {
    let hooks: HookSet = state.value.failures[group]
    state.value.whenFailed?(WireID(name: group), hooks)
  }

  private func skipped(_ job: HookJob, _ cause: String) {
    let (group, term) = (job.message.group, job.message.term)
    note(.hookSkipped(group: group, hook: job.hook.rawValue, term: term, cause: cause))
  }

  private func callIfIdle() {
    guard let whenIdle = state.value.whenIdle, state.value.queues.values.allSatisfy(\.isEmpty) else { return }
    state.value.whenIdle = nil
    whenIdle()
  }

  // MARK: Reports

  /// Passes the status of each group's hooks, by group name, to the completion on this service's loop. Groups without
  /// hooks are left out.
  func reports(_ completion: @escaping @Sendable ([String: [HookReport]]) -> Void) {
    eventLoop.execute { [self] in
      let groups = state.value.settings?.groups.filter { !$0.hooks.isEmpty } ?? []
      completion(Dictionary(uniqueKeysWithValues: groups.map { ($0.name, reports(on: $0)) }))
    }
  }

  private func reports(on group: GroupSettings) -> [HookReport] {
    Hook.allCases.compactMap { hook in
      guard let command = group.hooks[hook] else { return nil }
      let queue = state.value.queues[QueueName(group.name, hook)]
      return HookReport(
        name: hook.rawValue,
        command: command.arguments,
        user: command.user,
        last: state.value.last[group.name]?[hook],
        runningSince: queue?.running.flatMap { $0.job.hook == hook ? $0.since : nil },
        waiting: queue?.waiting.count { $0.hook == hook } ?? 0
      )
    }
  }
}
