// Sets `isFull` in the results of a probe. Nothing is listed until an attempt shows a sign of being turned away.
//
// With `when-full: keep`, the result of such an attempt waits for its finding, while further attempts start on schedule.
// With `fail`, no result may wait, so each carries the finding on the attempt before it.

import Base
import Health
import NIOCore

/// Gathers the evidence for one probe. Confined to one event loop.
final class FullnessWatch {
  /// Receives each result that was held. `keepsPace` means that `fast-interval` must not follow it.
  var onResult: (_ result: ProbeResult, _ keepsPace: Bool) -> Void = { _, _ in }
  /// Asks for an attempt at once, because the service has stopped listening.
  var onExit: () -> Void = {}

  private struct Attempt {
    let result: ProbeResult
    let end: NIODeadline
  }

  /// The state from the first sign until a result that has none.
  private final class Inquiry {
    var evidence: Fullness
    /// The attempts without a finding, oldest first.
    var attempts: [Attempt] = []
    /// The latest sign of the attempt that is under way.
    var sign: Fullness.Sign?
    /// A sign that no listing has been checked against yet.
    var uncheckedSign: Fullness.Sign?
    var isListing: Bool = false
    var wasFull: Bool = false
    /// Whether the listener is watched in place of a persistent connection, for which a full service has no room.
    var watchesListener: Bool = false
    var timer: Scheduled<Void>?

    init(_ evidence: Fullness) { self.evidence = evidence }
  }

  /// How long a result waits for a slow listing, beyond the timeout, before it counts.
  private static let longestListing: TimeAmount = .seconds(1)
  private static let shortestPause: TimeAmount = .milliseconds(20)

  private let probe: ProbeSpecification
  private let vips: Set<IPAddress>
  private let service: ServiceObserver
  private let loop: any EventLoop
  private var inquiry: Inquiry?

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

  func note(_ sign: Fullness.Sign) {
    let inquiry: Inquiry = self.inquiry ?? Inquiry(Fullness(vips: vips, timeout: probe.timeout))
    self.inquiry = inquiry
    inquiry.sign = sign
    guard sign != .closedUnread else { return }
    inquiry.uncheckedSign = sign
    list(for: inquiry)
  }

  /// Returns the result to report now, or nil if it is held for `onResult`.
  func take(_ result: ProbeResult) -> ProbeResult? {
    guard let inquiry, result.outcome.isEvidence else { return result }
    switch (inquiry.sign.take(), result.outcome) {
    case (.closedUnread?, .closed), (.closedUnread?, .reset), (.connecting?, .timeout), (.unanswered?, .timeout):
      inquiry.attempts.append(Attempt(result: result, end: loop.now))
      list(for: inquiry)
      guard probe.whenFull == .fail else { return nil }
      var result: ProbeResult = result
      result.isFull = inquiry.wasFull
      return result
    default:
      stop()
      // A success ends the run of failures anyway, and another failure does not show that the held ones were a crash.
      if probe.whenFull == .keep, !result.outcome.isSuccess {
        for attempt in inquiry.attempts { onResult(ProbeResult(outcome: attempt.result.outcome), false) }
      }
      let hasCrashed: Bool = inquiry.watchesListener && result.outcome == .refused
      return hasCrashed ? ProbeResult(outcome: .refused, isDecisive: true) : result
    }
  }

  /// Forgets the evidence and the held results.
  func stop() {
    inquiry.take()?.timer?.cancel()
    service.watchListener(for: self, gone: nil)
  }

  private func list(for inquiry: Inquiry) {
    if let first: Attempt = inquiry.attempts.first {
      schedule(inquiry, at: first.end + TimeAmount(probe.timeout) + Self.longestListing) { watch, inquiry in
        for attempt in exchange(&inquiry.attempts, with: []) { watch.conclude(attempt, as: .noClients, inquiry) }
      }
    }
    guard !inquiry.isListing else { return }
    inquiry.isListing = true
    let before: Fullness = inquiry.evidence
    let sign: Fullness.Sign? = inquiry.uncheckedSign.take()
    let start: NIODeadline = loop.now
    service.list { (sockets: ServiceSockets) -> Fullness in
      var evidence: Fullness = before
      evidence.note(sockets, at: ScheduledProbe.time(start), after: sign)
      return evidence
    } then: { [weak self] evidence in
      guard let self, self.inquiry === inquiry else { return }
      inquiry.isListing = false
      inquiry.evidence = evidence
      review(inquiry, listedAt: start)
    }
  }

  private func review(_ inquiry: Inquiry, listedAt: NIODeadline) {
    inquiry.timer.take()?.cancel()
    while let first: Attempt = inquiry.attempts.first {
      let end: Duration = ScheduledProbe.time(first.end)
      let finding: Fullness.Finding = inquiry.evidence.finding(for: first.result.outcome, at: end)
      if finding == .full || finding == .undecided { watchListener(for: inquiry) }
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
    inquiry.wasFull = finding == .full
    guard probe.whenFull == .keep else { return }
    guard finding != .noClients else { return onResult(attempt.result, false) }
    // A service that listens and has clients has not crashed, so the failure does not bypass `fall`.
    var result = ProbeResult(outcome: attempt.result.outcome)
    result.isFull = finding == .full
    // Closes in quick succession would reach `fall` within one pause of the clients.
    onResult(result, result.isFull || ProbeVerdict(result.outcome) != .timeout)
  }

  private func watchListener(for inquiry: Inquiry) {
    guard probe.whenFull == .keep, probe.kind.noticesEnd else { return }
    inquiry.watchesListener = true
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
