// The client of all stream probes. It uses one persistent connection where the protocol allows, and monitors it between
// attempts.
//
// When a service dies, the FIN or RST on the idle connection arrives within microseconds. The client reconnects in the
// same event loop iteration. Either the service answers, having only closed an idle connection, or the probe fails
// without waiting for the interval; StandingAttempt decides which. A service without keep-alive gets a new connection
// for each attempt. So does one that allows one request per connection, and the old connection stays open until then.

import Base
import Health
import NIOCore

/// Probes a service over stream connections, persistent where possible. Confined to one event loop.
final class StandingProbeClient: ProbeClient {
  private enum State {
    /// There is no connection, and none has been open since the last result.
    case disconnected
    case standing(any ProbeConnection)
    /// The persistent connection has closed, and the next attempt must reconnect.
    case broken(saidGoodbye: Bool?)
    case asking(StandingAttempt, any ProbeConnection)
    /// An attempt is waiting briefly before it reconnects.
    case pausing(StandingAttempt)
    case stopped
  }

  private let makeConnection: (any ProbeConnectionOwner) -> any ProbeConnection
  private let timeout: TimeAmount
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  var onStep: ((String) -> Void)?
  private var onSign: ((Fullness.Sign) -> Void)?
  private var state = State.disconnected
  /// The previous attempt's connection, kept open while the current attempt uses a new one.
  private var predecessor: (any ProbeConnection)?
  /// Whether the last persistent connection was timed out by TCP keepalive.
  private var endedInSilence = false
  private var extraAttempts = 0
  private var deadline: Scheduled<Void>?
  private var pause: Scheduled<Void>?

  /// - Parameter makeConnection: Creates an unopened connection for the probe's protocol.
  init(
    timeout: TimeAmount,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void,
    makeConnection: @escaping (any ProbeConnectionOwner) -> any ProbeConnection
  ) {
    self.makeConnection = makeConnection
    self.timeout = timeout
    self.loop = loop
    self.report = report
  }

  func ask() {
    extraAttempts = 0
    switch state {
    case .disconnected:
      start(.first(at: .now()), on: nil)
    case .broken(let saidGoodbye):
      start(.afterBreak(at: .now(), isExtra: false, saidGoodbye: saidGoodbye), on: nil)
    case .standing(let connection) where connection.takesFurtherQuestions:
      start(.onStandingConnection(at: .now()), on: connection)
    case .standing(let connection):
      predecessor = connection
      start(.besideStandingConnection(at: .now()), on: nil)
    case .asking(var attempt, let connection):
      attempt.isExtra = false
      state = .asking(attempt, connection)
    case .pausing(var attempt):
      attempt.isExtra = false
      state = .pausing(attempt)
    case .stopped:
      break
    }
  }

  func stop() {
    cancelTimers()
    dismissPredecessor()
    switch state {
    case .standing(let connection), .asking(_, let connection): connection.close()
    case .disconnected, .broken, .pausing, .stopped: break
    }
    state = .stopped
  }

  func reportSigns(to take: @escaping (Fullness.Sign) -> Void) { onSign = take }

  func yield() {
    guard case .standing(let connection) = state else { return }
    state = .disconnected
    connection.close()
  }

  /// Returns the delay before an unscheduled attempt, given the count of those since the last regular one. The first
  /// few have no delay, because connections may close one by one during a shutdown. Then the delay doubles, so that a
  /// server that drops every idle connection is probed only about a dozen times per interval.
  static func pause(beforeExtraAttempt count: Int) -> TimeAmount {
    count < 4 ? .zero : .milliseconds(1 << min(Int64(count) - 4, 20))
  }

  private func standingConnectionEnded(wasHealthy: Bool, saidGoodbye: Bool?) {
    state = .broken(saidGoodbye: saidGoodbye)
    // If the service was already unhealthy, the next regular attempt is soon enough.
    guard wasHealthy else { return }
    let delay = Self.pause(beforeExtraAttempt: extraAttempts)
    extraAttempts += 1
    if delay == .zero {
      askAfterBreak()
    } else {
      pause = loop.assumeIsolated().scheduleTask(in: delay) { [weak self] in self?.askAfterBreak() }
    }
  }

  private func askAfterBreak() {
    guard case .broken(let saidGoodbye) = state else { return }
    start(.afterBreak(at: .now(), isExtra: true, saidGoodbye: saidGoodbye), on: nil)
  }

  private func start(_ attempt: StandingAttempt, on connection: (any ProbeConnection)?) {
    cancelTimers()
    var attempt = attempt
    attempt.followsSilence = endedInSilence
    endedInSilence = false
    if let connection {
      state = .asking(attempt, connection)
      connection.ask()
    } else {
      connect(for: attempt)
    }
    // The attempt may have finished synchronously, and another may have started and set its own deadline.
    guard isUnderWay, deadline == nil else { return }
    let end: NIODeadline = loop.now + timeout
    let half: TimeAmount = .nanoseconds(timeout.nanoseconds / 2)
    deadline = loop.assumeIsolated().scheduleTask(in: half) { [weak self] in self?.passedHalfTime(before: end) }
  }

  /// Only while the connection is open can the kernel say whether the service has accepted it.
  private func passedHalfTime(before end: NIODeadline) {
    guard isUnderWay else { return }
    deadline?.cancel()
    deadline = loop.assumeIsolated().scheduleTask(deadline: end) { [weak self] in self?.timedOut() }
    if case .asking(_, let connection) = state, let sign = connection.sign(hasEnded: false) { onSign?(sign) }
  }

  private var isUnderWay: Bool {
    switch state {
    case .asking, .pausing: true
    case .disconnected, .standing, .broken, .stopped: false
    }
  }

  private func connect(for attempt: StandingAttempt) {
    let connection = makeConnection(self)
    connection.onStep = onStep
    state = .asking(attempt, connection)
    connection.open(on: loop, timeout: timeout)
  }

  private func reconnect(for attempt: StandingAttempt, after delay: TimeAmount) {
    guard delay > .zero else { return connect(for: attempt) }
    state = .pausing(attempt)
    pause = loop.assumeIsolated().scheduleTask(in: delay) { [weak self] in
      guard case .pausing(let attempt) = self?.state else { return }
      self?.connect(for: attempt)
    }
  }

  private func cancelTimers() {
    deadline?.cancel()
    deadline = nil
    pause?.cancel()
  }

  private func dismissPredecessor() {
    predecessor?.close()
    predecessor = nil
  }

  private func timedOut() {
    deadline = nil
    switch state {
    case .asking(let attempt, let connection):
      let outcome = connection.faultSoFar ?? .timeout(connection.stage)
      connection.close()
      finish(attempt.timedOut(outcome), in: .disconnected)
    case .pausing(let attempt):
      finish(attempt.timedOut(nil), in: .disconnected)
    case .disconnected, .standing, .broken, .stopped:
      break
    }
  }

  private func finish(_ result: ProbeResult, in next: State) {
    cancelTimers()
    dismissPredecessor()
    state = next
    report(result)
  }
}

extension StandingProbeClient: ProbeConnectionOwner {
  func connection(_ connection: any ProbeConnection, answeredWith fault: ProbeOutcome?, isStanding: Bool) {
    guard case .asking(let attempt, connection) = state else { return }
    cancelTimers()
    dismissPredecessor()
    state = isStanding ? .standing(connection) : .disconnected
    if let fault {
      let warning: String? = connection.evidence == nil ? nil : connection.warning
      report(
        ProbeResult(outcome: fault, warning: warning, evidence: connection.evidence, listener: connection.listener)
      )
    } else if !attempt.isExtra || connection.evidence != nil {
      // Redis Sentinel closes a server's connections when promoting it, so an unscheduled attempt reports a role too.
      let span = Duration.nanoseconds((NIODeadline.now() - attempt.started).nanoseconds)
      report(
        ProbeResult(
          outcome: .passed(span),
          warning: connection.warning,
          evidence: connection.evidence,
          listener: connection.listener
        )
      )
    }
    // A keep-alive server sometimes closes along with its response: at a request limit, or during shutdown, when other
    // workers may answer a little longer. That calls for a recheck, unless the server closes after every response.
    if !isStanding, connection.answers > 1 || attempt.isExtra {
      standingConnectionEnded(wasHealthy: fault == nil, saidGoodbye: connection.saidGoodbye)
    }
  }

  func connection(_ connection: any ProbeConnection, failedWith outcome: ProbeOutcome) {
    if connection === predecessor { return predecessorEnded() }
    if case .standing = state, case .timeout = outcome { endedInSilence = true }
    switch state {
    case .standing(connection):
      let wasHealthy: Bool = connection.lastAnswerWasGood || connection.evidence != nil
      standingConnectionEnded(wasHealthy: wasHealthy, saidGoodbye: connection.saidGoodbye)
    case .asking(var attempt, connection):
      let isClose: Bool = outcome == .closed || outcome == .reset
      if isClose, connection.sign(hasEnded: true) != nil { attempt.wasClosedUnread = true }
      switch attempt.connectionFailed(outcome, saidGoodbye: connection.saidGoodbye) {
      case .finish(let result):
        if isClose, attempt.wasClosedUnread { onSign?(.closedUnread) }
        finish(result, in: .disconnected)
      case .reconnect(let delay): reconnect(for: attempt, after: delay)
      }
    case .standing, .asking, .disconnected, .broken, .pausing, .stopped:
      break
    }
  }
}

extension StandingProbeClient {
  private func predecessorEnded() {
    predecessor = nil
    switch state {
    case .asking(var attempt, let connection):
      attempt.standingConnectionEnded()
      state = .asking(attempt, connection)
    case .pausing(var attempt):
      attempt.standingConnectionEnded()
      state = .pausing(attempt)
    case .disconnected, .standing, .broken, .stopped:
      break
    }
  }
}

/// Matches a connection by identity in patterns.
private func ~= (pattern: any ProbeConnection, value: any ProbeConnection) -> Bool { pattern === value }
