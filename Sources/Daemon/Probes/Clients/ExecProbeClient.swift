// The exec probe runs a program, and passes if its exit status is 0.
//
// Only one run exists at a time, and each run causes at most one failure. A program that hangs fails at the timeout,
// without waiting for its exit. The next attempt waits for that exit with its own timer running. The program is killed
// within half a timeout, so at least half remains. If even SIGKILL does not end it, the next attempt times out too.

import Base
import Health
import NIOCore
import System

/// Runs a program for its exit status. Confined to one event loop.
final class ExecProbeClient: ProbeClient {
  private struct Attempt {
    let number: Int
    /// The timer for the attempt's timeout.
    let timer: Scheduled<Void>
    /// Whether the running program belongs to this attempt. False while the previous attempt's program has yet to exit.
    var isRunning: Bool
  }

  private let command: Invocation
  private let timeout: TimeAmount
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  private var running: RunningCommand?
  private var attempt: Attempt?
  private var count = 0
  private var isStopped = false
  var onStep: ((String) -> Void)?

  init(_ probe: ExecProbe, timeout: TimeAmount, on loop: any EventLoop, report: @escaping (ProbeResult) -> Void) {
    let grace = min(Duration.nanoseconds(timeout.nanoseconds) / 2, .seconds(1))
    command = Invocation(arguments: probe.arguments, user: probe.user, grace: grace)
    self.timeout = timeout
    self.loop = loop
    self.report = report
  }

  func ask() {
    guard !isStopped, attempt == nil else { return }
    count += 1
    let timer = loop.assumeIsolated().scheduleTask(in: timeout) { [weak self, count] in
      self?.timeIsUp(count)
      return
    }
    attempt = Attempt(number: count, timer: timer, isRunning: running == nil)
    if running == nil { start() } else { onStep?("waiting for the previous run to end") }
  }

  func stop() {
    isStopped = true
    attempt?.timer.cancel()
    running?.abandon()
  }

  private func start() {
    onStep?("started")
    let here = NIOLoopBound(self, eventLoop: loop)
    running = RunningCommand.start(command) { [loop] result in loop.execute { here.value.ended(result) } }
  }

  /// Handles an attempt's timeout. `number` detects a timer that fired although its attempt had already ended.
  private func timeIsUp(_ number: Int) {
    guard let attempt, attempt.number == number else { return }
    // If the event loop is running late, the program may have exited already, with its result still queued.
    if attempt.isRunning, running?.hasEnded == true { return }
    self.attempt = nil
    if attempt.isRunning, let running {
      noteWords(running.written)
      onStep?("timed out, stopping it")
      running.stop()
    }
    finish(.timeout(.command))
  }

  private func ended(_ result: CommandResult) {
    running = nil
    guard !isStopped else { return }
    let isOverdue = attempt?.isRunning != true
    if !isOverdue { noteWords((result.output, result.error)) }
    onStep?("ended")
    guard let attempt else { return }
    guard !isOverdue else {
      self.attempt?.isRunning = true
      return start()
    }
    attempt.timer.cancel()
    self.attempt = nil
    if let outcome = ProbeOutcome(result) { finish(outcome) }
  }

  /// Reports the last 8 lines of the program's stdout and of its stderr as steps of the attempt.
  private func noteWords(_ written: (output: Excerpt, error: Excerpt)) {
    for line in written.output.lastLines(8) + written.error.lastLines(8) { onStep?("said: \(line)") }
  }

  private func finish(_ outcome: ProbeOutcome) {
    guard !isStopped else { return }
    report(ProbeResult(outcome: outcome))
  }
}

extension ProbeOutcome {
  /// Converts a command's result into a probe outcome. Nil if Baton stopped the command.
  fileprivate init?(_ result: CommandResult) {
    switch result.end {
    case .exited(0): self = .passed(result.took)
    case .exited(let status): self = .exited(status, said: result.words ?? "")
    case .killed(let signal): self = .killed(signal)
    case .notStarted(let cause): self = .unmet(cause)
    case .noMeans(let cause): self = .notAsked(cause)
    case .stopped: return nil
    }
  }
}

extension ProbeResult {
  /// The local resource whose shortage prevented the attempt, or nil. A program that Baton refused to run is no
  /// shortage, and is reported by a separate event.
  package var shortage: NotRunCause? {
    guard case .notAsked(let text) = outcome else { return nil }
    let cause = NotRunCause(decoding: text)
    return cause.kind == .refusal ? nil : cause
  }
}
