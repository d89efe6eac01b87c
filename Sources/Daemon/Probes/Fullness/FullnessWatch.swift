// Sets `isFull` in the results of a probe. Nothing is listed until an attempt shows a sign of being turned away.
//
// With `when-full: keep`, the result of such an attempt waits for its finding, while further attempts start on schedule.
// With `fail`, no result may wait, so each carries the finding on the attempt before it.
//
// The probe's persistent connection may have the service's last slot. So before an attempt that was turned away beside
// it can count, the probe gives that connection up and tries again.

import Base
import Health
import NIOCore

/// Gathers the evidence for one probe of one group. Confined to one event loop.
final class FullnessWatch {
  /// Receives each result that was held. `keepsPace` means that `fast-interval` must not follow it.
  var onResult: (_ result: ProbeResult, _ keepsPace: Bool) -> Void = { _, _ in }
  /// Asks for an attempt at once, because the service has stopped listening.
  var onExit: () -> Void = {}
  /// Asks for the persistent connection to be closed, and for another attempt in place of one that has no result.
  var onCrowding: () -> Void = {}

  private struct Attempt {
    let result: ProbeResult
    let end: NIODeadline
    let wasClosedUnread: Bool
    let answersHeld: Bool
  }

  /// The state from the first sign until a result that has none.
  private final class Inquiry {
    var evidence: Fullness
    var allowance: FullnessAllowance
    /// The attempts without a finding, oldest first.
    var attempts: [Attempt] = []
    /// The latest sign of the attempt that is under way.
    var sign: Fullness.Sign?
    var answersHeld: Bool = false
    /// A sign that no listing has been checked against yet.
    var uncheckedSign: Fullness.Sign?
    var isListing: Bool = false
    var wasFull: Bool = false
    var timer: Scheduled<Void>?

    init(_ evidence: Fullness, at now: Duration) {
      self.evidence = evidence
      allowance = FullnessAllowance(since: now)
    }
  }

  /// How long a result waits for a slow listing, beyond the timeout, before it counts.
  private static let longestListing: TimeAmount = .seconds(1)
  private static let shortestPause: TimeAmount = .milliseconds(20)

  private let probe: ProbeSpecification
  private let vips: Set<IPAddress>
  private let service: ServiceObserver
  private let loop: any EventLoop
  private var inquiry: Inquiry?
  /// Whether the listener is watched in place of a persistent connection, for which a full service has no room.
  private var watchesListener: Bool = false
  /// Whether the service has taken a request and left it unanswered, and has answered none since. A proxy whose backend
  /// hangs fills up and goes on reading, so only its writes are evidence then.
  private var ignoresRequests: Bool = false
  /// Until then, the probe holds no connection although it gets in.
  private var unheldUntil: NIODeadline = .distantPast

  init(_ probe: ProbeSpecification, vips: Set<IPAddress>, service: ServiceObserver, on loop: any EventLoop) {
    self.probe = probe
    self.vips = vips
    self.service = service
    self.loop = loop
  }

  /// Returns whether this watch can go on after a reload that has kept its probe running.
  func fits(_ other: ProbeSpecification, vips: Set<IPAddress>) -> Bool {
    probe.whenFull == other.whenFull && self.vips == vips
  }

  /// Whether it has lately asked for the persistent connection to be closed.
  var wantsRoom: Bool { loop.now < unheldUntil }

  /// Forgets the signs of an attempt that counts only for other groups.
  func skipAttempt() {
    inquiry?.sign = nil
    inquiry?.answersHeld = false
  }

  func note(_ sign: Fullness.Sign) {
    switch sign {
    case .answeredLate: inquiry?.allowance.noteAdmission(at: ScheduledProbe.time(loop.now))
    case .answersHeld: (inquire().answersHeld, ignoresRequests) = (true, false)
    case .ignoresHeld: ignoresRequests = true
    case .closedUnread: inquire().sign = sign
    case .connecting, .unanswered:
      let inquiry: Inquiry = inquire()
      (inquiry.sign, inquiry.uncheckedSign) = (sign, sign)
      list(for: inquiry)
    }
  }

  /// Returns the result to report now, or nil if it is held for `onResult` or replaced by that of another attempt.
  func take(_ result: ProbeResult) -> ProbeResult? {
    guard result.outcome.isEvidence else { return result }
    let sign: Fullness.Sign? = inquiry?.sign.take()
    let answersHeld: Bool = inquiry?.answersHeld ?? false
    inquiry?.answersHeld = false
    let isTurnedAway: Bool =
      switch (sign, result.outcome) {
      case (.closedUnread?, .closed), (.closedUnread?, .reset), (.connecting?, .timeout), (.unanswered?, .timeout): true
      default: answersHeld || result.outcome.isTooManyConnections
      }
    guard isTurnedAway else { return endInquiry(with: result) }
    let inquiry: Inquiry = inquire()
    if probe.whenFull == .fail, answersHeld {
      makeRoom(inquiry)
      return nil
    }
    inquiry.attempts.append(
      Attempt(result: result, end: loop.now, wasClosedUnread: sign == .closedUnread, answersHeld: answersHeld)
    )
    list(for: inquiry)
    guard probe.whenFull == .fail else { return nil }
    var result: ProbeResult = result
    result.isFull = inquiry.wasFull
    return result
  }

  /// Forgets the evidence and the held results.
  func stop() {
    inquiry.take()?.timer?.cancel()
    watchesListener = false
    service.watchListener(for: self, gone: nil)
  }

  private func inquire() -> Inquiry {
    let inquiry: Inquiry =
      self.inquiry ?? Inquiry(Fullness(vips: vips, timeout: probe.timeout), at: ScheduledProbe.time(loop.now))
    self.inquiry = inquiry
    return inquiry
  }

  private func endInquiry(with result: ProbeResult) -> ProbeResult {
    if result.outcome.isSuccess { ignoresRequests = false }
    if case .timeout = result.outcome { ignoresRequests = true }
    guard inquiry != nil || watchesListener else { return result }
    let hasCrashed: Bool = watchesListener && result.outcome == .refused
    let former: Inquiry? = inquiry.take()
    former?.timer?.cancel()
    if !result.outcome.isSuccess || !wantsRoom { stop() }
    // A success ends the run of failures anyway, and another failure does not show that the held ones were a crash.
    if probe.whenFull == .keep, !result.outcome.isSuccess {
      for attempt in former?.attempts ?? [] { onResult(ProbeResult(outcome: attempt.result.outcome), false) }
    }
    return hasCrashed ? ProbeResult(outcome: .refused, isDecisive: true) : result
  }

  private func list(for inquiry: Inquiry) {
    if let first: Attempt = inquiry.attempts.first {
      schedule(inquiry, at: first.end + TimeAmount(probe.timeout) + Self.longestListing) { watch, inquiry in
        for attempt in exchange(&inquiry.attempts, with: []) {
          let lives: Bool = attempt.answersHeld || attempt.result.outcome.isTooManyConnections
          watch.conclude(attempt, as: lives ? .full : .noClients, inquiry)
        }
      }
    }
    guard !inquiry.isListing else { return }
    inquiry.isListing = true
    inquiry.evidence.trustsReads = !ignoresRequests
    let before: Fullness = inquiry.evidence
    let sign: Fullness.Sign? = inquiry.uncheckedSign.take()
    let start: NIODeadline = loop.now
    let time: Duration = ScheduledProbe.time(start)
    let counts: Bool = !inquiry.attempts.isEmpty && inquiry.allowance.needsCount(at: time)
    service.list { [vips] (sockets: ServiceSockets) -> ServiceObserver.Observation in
      var evidence: Fullness = before
      evidence.note(sockets, at: time, after: sign)
      return (evidence, counts ? ServiceListing.clients(of: vips) : nil)
    } then: { [weak self] (observed: ServiceObserver.Observation) in
      guard let self, self.inquiry === inquiry else { return }
      inquiry.isListing = false
      inquiry.evidence = observed.evidence
      // Clients that have closed their side are not counted, but may still be served.
      let fewest: Int = observed.evidence.hasClients ? 1 : 0
      if counts { inquiry.allowance.note(clients: observed.clients.map { max($0, fewest) }, at: time) }
      review(inquiry, listedAt: start)
    }
  }

  private func review(_ inquiry: Inquiry, listedAt: NIODeadline) {
    inquiry.timer.take()?.cancel()
    while let first: Attempt = inquiry.attempts.first {
      let end: Duration = ScheduledProbe.time(first.end)
      let finding: Fullness.Finding =
        inquiry.evidence.finding(for: first.result.outcome, at: end, answersHeld: first.answersHeld)
      if finding == .full || finding == .undecided, !first.answersHeld { watchListener(for: inquiry) }
      guard finding != .undecided else { break }
      conclude(inquiry.attempts.removeFirst(), as: finding, inquiry)
    }
    if inquiry.uncheckedSign != nil { return list(for: inquiry) }
    guard let first: Attempt = inquiry.attempts.first else { return }
    guard listedAt >= first.end else { return list(for: inquiry) }
    // The pause doubles, so a busy service is soon found full, and an idle one costs few listings.
    let next: NIODeadline = loop.now + max(loop.now - first.end, Self.shortestPause)
    let last: NIODeadline = max(first.end + TimeAmount(probe.timeout), loop.now) + .milliseconds(1)
    schedule(inquiry, at: min(next, last)) { watch, inquiry in watch.list(for: inquiry) }
  }

  private func conclude(_ attempt: Attempt, as finding: Fullness.Finding, _ inquiry: Inquiry) {
    let end: Duration = ScheduledProbe.time(attempt.end)
    if case .timeout = attempt.result.outcome, !attempt.answersHeld, !inquiry.evidence.wasQueued(until: end) {
      ignoresRequests = true
    }
    let admission: Duration? =
      inquiry.evidence.admission(despite: attempt.result.outcome, at: end, wasClosedUnread: attempt.wasClosedUnread)
    if let admission { inquiry.allowance.noteAdmission(at: admission) }
    inquiry.wasFull = finding == .full && inquiry.allowance.covers(end)
    guard probe.whenFull == .keep else { return }
    if finding == .full, !inquiry.wasFull, attempt.answersHeld { return makeRoom(inquiry) }
    guard finding != .noClients else { return onResult(attempt.result, false) }
    // A service that listens and has clients has not crashed, so the failure does not bypass `fall`.
    var result = ProbeResult(outcome: attempt.result.outcome)
    result.isFull = inquiry.wasFull
    // Closes in quick succession would reach `fall` within one pause of the clients.
    onResult(result, result.isFull || ProbeVerdict(result.outcome) != .timeout)
  }

  private func makeRoom(_ inquiry: Inquiry) {
    unheldUntil = loop.now + StandingProbeClient.roomTime
    watchListener(for: inquiry)
    onCrowding()
  }

  private func watchListener(for inquiry: Inquiry) {
    guard probe.whenFull == .keep, probe.kind.noticesEnd, inquiry.evidence.hasListener else { return }
    watchesListener = true
    service.watchListener(for: self, gone: onExit)
  }

  private func schedule(
    _ inquiry: Inquiry,
    at deadline: NIODeadline,
    _ body: @escaping (FullnessWatch, Inquiry) -> Void
  ) {
    inquiry.timer?.cancel()
    inquiry.timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { [weak self, weak inquiry] in
      guard let self, let inquiry, self.inquiry === inquiry else { return }
      body(self, inquiry)
    }
  }
}
