// The client of all stream probes. It holds a persistent connection where the protocol allows, and monitors it between
// attempts.
//
// When a service dies, the FIN or RST on the idle connection arrives within microseconds. The client reconnects in the
// same event loop iteration. Either the service answers, having only closed an idle connection, or the probe fails
// without waiting for the interval; StandingAttempt decides which.
//
// An old connection does not prove that the service accepts anybody. So with a `renewal`, an attempt opens a new one,
// which replaces the old one when it is answered. The old one is asked only if the new one is slow or turned away.

import Base
import Health
import NIOCore

/// Probes a service over stream connections, persistent where possible. Confined to one event loop.
final class StandingProbeClient: ProbeClient {
  private enum State {
    /// The last attempt has left no connection of its own.
    case disconnected
    case standing(any ProbeConnection)
    /// The persistent connection has closed, and the next attempt must reconnect.
    case broken(saidGoodbye: Bool?)
    case asking(StandingAttempt, any ProbeConnection)
    /// An attempt is waiting briefly before it reconnects.
    case pausing(StandingAttempt)
    /// The new connection was turned away with this result, which waits for the predecessor's answer.
    case confirming(StandingAttempt, ProbeResult)
    case stopped
  }

  /// How long no connection is held after `makeRoom`. A service with one slot left would otherwise serve only the probe.
  static let roomTime: TimeAmount = .seconds(60)

  private let makeConnection: (any ProbeConnectionOwner) -> any ProbeConnection
  private let timeout: TimeAmount
  private let renewal: TimeAmount?
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  var onStep: ((String) -> Void)?
  private var onSign: ((Fullness.Sign) -> Void)?
  private var state = State.disconnected
  private var predecessor: Predecessor?
  /// A connection that timed out beside a predecessor that answers. Its late answer shows that the service's queue
  /// moves, which no listing shows of a container or a Unix socket.
  private var straggler: (any ProbeConnection)?
  private var connectedAt: NIODeadline = .distantPast
  private var unheldUntil: NIODeadline = .distantPast
  /// Whether the last answer took over half of the timeout. A second request would make such a service slower still.
  private var isSlow: Bool = false
  /// Whether the last persistent connection was timed out by TCP keepalive.
  private var endedInSilence = false
  private var extraAttempts = 0
  private var deadline: Scheduled<Void>?
  private var pause: Scheduled<Void>?

  /// - Parameters:
  ///   - renewal: The age from which an attempt replaces a persistent connection that passes, or nil for never.
  ///   - makeConnection: Creates an unopened connection for the probe's protocol.
  init(
    timeout: TimeAmount,
    renewal: TimeAmount?,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void,
    makeConnection: @escaping (any ProbeConnectionOwner) -> any ProbeConnection
  ) {
    self.makeConnection = makeConnection
    self.timeout = timeout
    self.renewal = renewal
    self.loop = loop
    self.report = report
  }

  func ask() {
    extraAttempts = 0
    switch state {
    case .disconnected:
      predecessor?.hasAnswered = false
      start(predecessor == nil ? .first(at: .now()) : .besideStandingConnection(at: .now()), on: nil)
      // The last attempt did not get in, so this one will probably need the answer.
      predecessor?.ask()
    case .broken(let saidGoodbye):
      start(.afterBreak(at: .now(), isExtra: false, saidGoodbye: saidGoodbye), on: nil)
    case .standing(let connection) where isAskedAgain(connection):
      start(.onStandingConnection(at: .now()), on: connection)
    case .standing(let connection):
      predecessor = Predecessor(connection, timeout: timeout)
      start(.besideStandingConnection(at: .now()), on: nil)
    case .asking(var attempt, let connection):
      attempt.isExtra = false
      state = .asking(attempt, connection)
    case .pausing(var attempt):
      attempt.isExtra = false
      state = .pausing(attempt)
    case .confirming, .stopped:
      break
    }
  }

  func stop() {
    cancelTimers()
    dismissPredecessor()
    switch state {
    case .standing(let connection), .asking(_, let connection): connection.close()
    case .disconnected, .broken, .pausing, .confirming, .stopped: break
    }
    state = .stopped
  }

  func reportSigns(to take: @escaping (Fullness.Sign) -> Void) { onSign = take }

  func yield() {
    dismissPredecessor()
    if case .confirming(let attempt, _) = state { return reconnect(for: attempt, after: StandingAttempt.retrySpacing) }
    guard case .standing(let connection) = state else { return }
    state = .disconnected
    connection.close()
  }

  func makeRoom() {
    unheldUntil = loop.now + Self.roomTime
    yield()
  }

  private func isAskedAgain(_ connection: any ProbeConnection) -> Bool {
    guard let renewal else { return connection.takesFurtherQuestions }
    return connection.takesFurtherQuestions && connection.lastAnswerWasGood && loop.now - connectedAt < renewal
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
    if !isSlow { predecessor?.ask() }
  }

  private var isUnderWay: Bool {
    switch state {
    case .asking, .pausing, .confirming: true
    case .disconnected, .standing, .broken, .stopped: false
    }
  }

  private func connect(for attempt: StandingAttempt) {
    let connection = makeConnection(self)
    connection.onStep = onStep
    connectedAt = loop.now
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
    predecessor.take()?.connection.close()
    straggler.take()?.close()
  }

  private func timedOut() {
    deadline = nil
    switch state {
    case .asking(let attempt, let connection):
      let outcome = connection.faultSoFar ?? .timeout(connection.stage)
      if straggler == nil, predecessor?.hasAnswered == true { straggler = connection } else { connection.close() }
      finish(attempt.timedOut(outcome))
    case .pausing(let attempt):
      finish(attempt.timedOut(nil))
    case .confirming(_, let result):
      finish(result)
    case .disconnected, .standing, .broken, .stopped:
      break
    }
  }

  /// Ends an attempt whose new connection has not got in, once the predecessor has had its chance to answer.
  private func confirm(_ result: ProbeResult, of attempt: StandingAttempt) {
    guard let predecessor, result.outcome.mayBeForLackOfRoom else { return finish(result) }
    state = .confirming(attempt, result)
    predecessor.ask()
    if case .confirming = state, !predecessor.isAsking { finish(result) }
  }

  private func finish(_ result: ProbeResult) {
    cancelTimers()
    state = .disconnected
    if predecessor?.hasAnswered == true, result.outcome.mayBeForLackOfRoom { onSign?(.answersHeld) }
    if predecessor?.isAsking == true, predecessor?.hasAnswered == false { onSign?(.ignoresHeld) }
    if predecessor?.isSpent ?? true { dismissPredecessor() }
    report(result)
  }
}

extension StandingProbeClient: ProbeConnectionOwner {
  func connection(_ connection: any ProbeConnection, answeredWith fault: ProbeOutcome?, isStanding: Bool) {
    if connection === predecessor?.connection { return predecessorAnswered(with: fault, isStanding: isStanding) }
    if connection === straggler {
      straggler = nil
      if isStanding { connection.close() }
      if fault == nil { onSign?(.answeredLate) }
      return
    }
    guard case .asking(let attempt, connection) = state else { return }
    let wasKeptAlive: Bool = predecessor?.connection.takesFurtherQuestions ?? false
    if let fault, fault.mayBeForLackOfRoom, !isStanding, wasKeptAlive {
      return confirm(ProbeResult(outcome: fault), of: attempt)
    }
    cancelTimers()
    dismissPredecessor()
    isSlow = (NIODeadline.now() - attempt.started) * 2 > timeout
    let isHeld: Bool = isStanding && loop.now >= unheldUntil
    if isStanding, !isHeld { connection.close() }
    state = isHeld ? .standing(connection) : .disconnected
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
    if !isStanding, connection.answers > 1 || wasKeptAlive || attempt.isExtra {
      standingConnectionEnded(wasHealthy: fault == nil, saidGoodbye: connection.saidGoodbye)
    }
  }

  func connection(_ connection: any ProbeConnection, failedWith outcome: ProbeOutcome) {
    if connection === predecessor?.connection { return predecessorEnded() }
    if connection === straggler { straggler = nil }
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
        confirm(result, of: attempt)
      case .reconnect(let delay): reconnect(for: attempt, after: delay)
      }
    case .standing, .asking, .disconnected, .broken, .pausing, .confirming, .stopped:
      break
    }
  }
}

extension StandingProbeClient {
  private func predecessorAnswered(with fault: ProbeOutcome?, isStanding: Bool) {
    predecessor?.noteAnswer(fault: fault)
    if case .confirming(_, let result) = state { finish(result) }
    if !isStanding { predecessorEnded() }
  }

  private func predecessorEnded() {
    guard let ended: any ProbeConnection = predecessor.take()?.connection else { return }
    straggler.take()?.close()
    switch state {
    case .asking(var attempt, let connection):
      attempt.standingConnectionEnded(saidGoodbye: ended.saidGoodbye)
      state = .asking(attempt, connection)
    case .pausing(var attempt):
      attempt.standingConnectionEnded(saidGoodbye: ended.saidGoodbye)
      state = .pausing(attempt)
    case .confirming(var attempt, _):
      attempt.standingConnectionEnded(saidGoodbye: ended.saidGoodbye)
      connect(for: attempt)
    case .disconnected:
      standingConnectionEnded(wasHealthy: ended.lastAnswerWasGood, saidGoodbye: ended.saidGoodbye)
    case .standing, .broken, .stopped:
      break
    }
  }
}

/// Matches a connection by identity in patterns.
private func ~= (pattern: any ProbeConnection, value: any ProbeConnection) -> Bool { pattern === value }
