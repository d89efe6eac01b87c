// The agent's side of the prober, the unprivileged process that talks to possibly hostile services. A prober that exits
// or hangs is replaced, and attempts count as not asked until another one answers.

import Base
import Etcd
import Glibc
import Health
import NIOCore
import NIOPosix
import System

/// A handle on a started child process: the prober or the BGP speaker.
package struct StartedProber: Sendable {
  /// The stream to the prober. The receiver must close it.
  package let stream: Int32
  /// Requests that the process be killed, without waiting or any guarantee of success. Call it only once.
  package let end: @Sendable () -> Void

  package init(stream: Int32, end: @escaping @Sendable () -> Void) { (self.stream, self.end) = (stream, end) }
}

/// The agent's connection to the prober process, which it restarts as needed. Confined to one event loop.
final class ProberLink {
  /// Starts a prober; may take some milliseconds.
  package typealias Start = @Sendable () throws(Errno) -> StartedProber

  private let start: Start
  private let loop: any EventLoop
  private var clients: [UInt32: RemoteProbeClient] = [:]
  private var lastNumber: UInt32 = 0
  private var stream: ProberStream?
  private var prober: StartedProber?
  private var backoff: Backoff = .brief
  private var beganAt: NIODeadline = .distantPast
  private var isStopped = false
  /// The end of the startup grace period, during which a silent prober is not treated as hung.
  private var startsUntil: NIODeadline = .distantPast
  /// When the kill of a hung prober was requested.
  private var killedAt: NIODeadline?
  /// Why no prober works. Nil once one has sent a message, or none is needed.
  private var problem: String? { didSet { if problem != oldValue { onProblem?(problem) } } }
  /// Pings the prober while it serves an arbiter, since there may be no probe whose silence reveals a hang.
  private var pings: Scheduled<Void>?
  private var missedPings: Int = 0
  /// The arbiter's settings and claims, sent to each new prober.
  private var arbiter: (identity: Claimant.Identity, etcd: EtcdSettings)?
  private var claims: [LockRequest] = []
  var onNews: (([ArbiterNews]) -> Void)?
  var onState: ((ArbiterState) -> Void)?
  var onProblem: ((String?) -> Void)?

  private static let pingInterval: TimeAmount = .seconds(1)
  private static let mostMissedPings: Int = 5
  private static let longestStart: TimeAmount = .seconds(5)
  private static let longestSilence: TimeAmount = .seconds(1)
  private static let longestKill: TimeAmount = .seconds(1)

  fileprivate var now: NIODeadline { loop.now }

  init(on loop: any EventLoop, start: @escaping Start) { (self.loop, self.start) = (loop, start) }

  /// Registers a client, creates its counterpart in the prober process, and returns the id that both use.
  func add(_ client: RemoteProbeClient) -> UInt32 {
    lastNumber &+= 1
    clients[lastNumber] = client
    if stream == nil { begin() } else { stream?.send(client.opening(lastNumber)) }
    return lastNumber
  }

  func remove(_ number: UInt32) {
    guard clients.removeValue(forKey: number) != nil else { return }
    stream?.send(.close(number))
  }

  /// Tells the prober which etcd arbiter to use. Nil disconnects from the arbiter.
  func arbitrate(_ new: (identity: Claimant.Identity, etcd: EtcdSettings)?) {
    arbiter = new
    guard let new else { return send(.dismissArbiter) }
    if pings == nil { schedulePing() }
    if stream == nil { begin() } else { send(.arbitrate(new.identity, new.etcd)) }
  }

  func claim(_ new: [LockRequest]) {
    claims = new
    send(.claim(new))
  }

  func send(_ message: ProberMessage) { stream?.send(message) }

  private func schedulePing() {
    pings = loop.assumeIsolated().scheduleTask(in: Self.pingInterval) { [weak self] in
      guard let self else { return }
      pings = nil
      guard arbiter != nil, !isStopped else { return }
      missedPings = stream == nil ? 0 : missedPings + 1
      if missedPings > Self.mostMissedPings { _ = killHung() } else { send(.ping) }
      schedulePing()
    }
  }

  /// Kills a prober whose answer is overdue, and returns the reason for the missing answer.
  fileprivate func replaceIfHung(askedAt: NIODeadline) -> String {
    guard stream != nil else { return problem ?? "the prober ended" }
    // On a busy host, startup can outlast a short probe timeout. Killing the prober would not help the next one.
    guard now >= startsUntil else { return "the prober is still starting" }
    // A prober that is merely busy can miss a short timeout too, and a restart would add to its work.
    guard now - max(askedAt, startsUntil) >= Self.longestSilence else { return "the prober is late" }
    return killHung()
  }

  /// The next prober starts only after this one has exited, because two would hold and release the same votes in etcd.
  private func killHung() -> String {
    if let hung: StartedProber = prober.take() {
      hung.end()
      killedAt = now
    }
    let survives: Bool = killedAt.map { now - $0 > Self.longestKill } ?? false
    let remedy: String = "if that lasts, kill baton-prober, and give a container the capability KILL"
    let cause: String = survives ? "the prober hangs and could not be killed; \(remedy)" : "the prober does not answer"
    problem = cause
    return cause
  }

  func stop() {
    isStopped = true
    pings?.cancel()
    clients = [:]
    stream?.close()
    prober.take()?.end()
  }

  // MARK: Starting and replacing the prober

  /// Starts a prober process from a side thread. Messages to it are buffered until it is connected.
  private func begin() {
    let stream = ProberStream(on: loop) { [weak self] in
      self?.take($0)
    } ended: { [weak self] in
      self?.ended()
    }
    self.stream = stream
    (beganAt, startsUntil, missedPings) = (now, now + Self.longestStart, 0)
    for (number, client) in clients {
      stream.send(client.opening(number))
      if let question: ProberMessage = client.question { stream.send(question) }
    }
    if let arbiter {
      stream.send(.arbitrate(arbiter.identity, arbiter.etcd))
      stream.send(.claim(claims))
    }
    // The answer shows that a prober works again, even if no attempt is due.
    if problem != nil { stream.send(.ping) }
    let here = NIOLoopBound(self, eventLoop: loop)
    let hasThread: Bool = SideThread.start { [start, loop] in
      let outcome = Result { () throws(Errno) in try start() }
      loop.execute { here.value.began(outcome) }
    }
    if !hasThread { loop.execute { here.value.began(.failure(.noThread)) } }
  }

  private func began(_ outcome: Result<StartedProber, Errno>) {
    guard case .success(let prober) = outcome, let stream, !isStopped else {
      if case .success(let prober) = outcome {
        close(prober.stream)
        prober.end()
      } else if case .failure(let cause) = outcome {
        ended(because: "no prober could be started: \(cause)")
      }
      return
    }
    self.prober = prober
    // NIO would make this copy itself, and abort the process if no descriptor is free.
    let output: Int32 = fcntl(prober.stream, F_DUPFD_CLOEXEC, 0)
    guard output >= 0 else {
      let cause: Errno = .current
      close(prober.stream)
      return ended(because: "no prober could be started: \(cause)")
    }
    let handler = NIOLoopBound(stream, eventLoop: loop)
    NIOPipeBootstrap(group: loop)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(handler.value) }
      }
      .takingOwnershipOfDescriptors(input: prober.stream, output: output)
      .assumeIsolated().whenFailure { [weak self] error in self?.ended(because: "\(error)") }
  }

  private func ended(because cause: String = "the prober ended") {
    prober.take()?.end()
    (stream, killedAt) = (nil, nil)
    guard !isStopped else { return }
    problem = cause
    for client in clients.values { client.lost(cause) }
    let delay: Duration = backoff.delay(afterLife: .nanoseconds((now - beganAt).nanoseconds))
    loop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { [weak self] in
      guard let self, stream == nil, !isStopped else { return }
      if clients.isEmpty, arbiter == nil { problem = nil } else { begin() }
    }
  }

  private func take(_ message: ProberMessage) {
    startsUntil = min(startsUntil, now)
    (problem, missedPings) = (nil, 0)
    switch message {
    case .result(let number, let result): clients[number]?.take(result)
    case .step(let number, let step): clients[number]?.onStep?(step)
    case .sign(let number, let sign): clients[number]?.onSign?(sign)
    case .arbiterNews(let news): onNews?(news)
    case .arbiterState(let state): onState?(state)
    case .open, .ask, .yield, .makeRoom, .close, .arbitrate, .dismissArbiter, .claim, .ping: break
    }
  }
}

/// A proxy for a probe client that runs in the prober process. Confined to one event loop.
final class RemoteProbeClient: ProbeClient {
  var onStep: ((String) -> Void)?
  fileprivate var onSign: ((Fullness.Sign) -> Void)?
  private let kind: ProbeSpecification.Kind
  private let timeout: TimeAmount
  private let renewal: Duration?
  private let link: ProberLink
  private let report: (ProbeResult) -> Void
  private var number: UInt32 = 0
  /// When the attempt that is under way began.
  private var askedAt: NIODeadline?
  /// When the prober first left an attempt unanswered, or nil if a result has arrived since.
  private var unansweredSince: NIODeadline?

  /// How long a probe of a strict group keeps its verdict without a working prober, so that a restart moves no VIPs.
  private static let grace: TimeAmount = .seconds(5)

  init(
    _ specification: ProbeSpecification,
    by link: ProberLink,
    renewal: Duration? = nil,
    report: @escaping (ProbeResult) -> Void
  ) {
    (kind, timeout, self.link, self.report) = (specification.kind, TimeAmount(specification.timeout), link, report)
    self.renewal = renewal
    number = link.add(self)
  }

  fileprivate func opening(_ number: UInt32) -> ProberMessage {
    .open(number, kind, timeout: .nanoseconds(timeout.nanoseconds), renewal: renewal)
  }

  /// The message that requests the current attempt from the prober, or nil if no attempt is pending.
  fileprivate var question: ProberMessage? { askedAt == nil ? nil : .ask(number, isWatched: onStep != nil) }

  var hasLostProber: Bool { unansweredSince.map { link.now - $0 >= Self.grace } ?? false }

  func ask() {
    // The scheduler repeats a pending request only after twice the timeout, so the answer is overdue.
    if let askedAt { return reportSilence(link.replaceIfHung(askedAt: askedAt)) }
    askedAt = link.now
    if let question { link.send(question) }
  }

  func reportSigns(to take: @escaping (Fullness.Sign) -> Void) { onSign = take }

  func stop() { link.remove(number) }

  /// Tells the prober to release idle connections, unless it is unresponsive, in which case the messages would pile up.
  func yield() { if unansweredSince == nil { link.send(.yield(number)) } }

  func makeRoom() { link.send(.makeRoom(number)) }

  fileprivate func take(_ result: ProbeResult) {
    (askedAt, unansweredSince) = (nil, nil)
    report(result)
  }

  fileprivate func lost(_ cause: String) {
    guard askedAt.take() != nil else { return }
    reportSilence(cause)
  }

  /// Reports an attempt that the prober did not answer.
  private func reportSilence(_ cause: String) {
    unansweredSince = unansweredSince ?? link.now
    report(ProbeResult(outcome: .notAsked(cause)))
  }
}
