// Keeps the node's claims in etcd. `Claimant` decides the requests; this client tries the members in turn.

import Base
import Etcd
import Health
import NIOCore
import NIOPosix
import System

/// The health of the etcd arbiter, for the status display.
package struct ArbiterState: Codable, Hashable, Sendable {
  /// The etcd endpoint in use.
  package var endpoint: String
  /// The latency of etcd's last response, or nil before the first.
  package var latency: Duration?
  /// The reason why requests to etcd are failing, or nil if they succeed. `failsSince` is by this host's clock.
  package var fault: String?
  package var failsSince: Instant?
  /// A warning about etcd's TLS certificate, such as that it expires soon.
  package var warning: String?
  /// A message naming the endpoints that belong to a different etcd cluster than the one in use, or nil if none does.
  package var strayEndpoints: String?

  package init(endpoint: String, latency: Duration? = nil, fault: String? = nil) {
    (self.endpoint, self.latency, self.fault) = (endpoint, latency, fault)
  }
}

/// Runs an `ArbiterClient` on a dedicated thread. Its methods may be called from any thread.
final class ArbiterThread: Sendable {
  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  private let client: NIOLoopBoundBox<ArbiterClient?>

  init(
    _ identity: Claimant.Identity,
    _ settings: EtcdSettings,
    report: @escaping @Sendable ([ArbiterNews]) -> Void,
    state: @escaping @Sendable (ArbiterState) -> Void
  ) {
    let loop = group.next()
    client = .makeBoxSendingValue(nil, eventLoop: loop)
    loop.execute { [client] in
      client.value = ArbiterClient(identity, settings, on: loop, report: report, state: state)
      client.value?.goOn()
      client.value?.surveyEndpoints()
    }
  }

  func claim(_ claims: [LockRequest]) { client.eventLoop.execute { [client] in client.value?.claim(claims) } }

  func stop() {
    client.eventLoop.execute { [client, group] in
      client.value?.stop()
      client.value = nil
      group.shutdownGracefully { _ in }
    }
  }
}

/// Sends a node's requests to the etcd arbiter. Confined to one event loop.
final class ArbiterClient {
  private var claimant: Claimant
  private let settings: EtcdSettings
  private let loop: any EventLoop
  private let report: ([ArbiterNews]) -> Void
  private let reportState: (ArbiterState) -> Void
  private let prefix: String
  private var session: EtcdSession?
  private var renewedAt: Instant?
  private var survey: EndpointSurvey
  /// The connections that periodically check each endpoint's cluster id, keyed by endpoint index.
  private var surveyors: [Int: EtcdSession] = [:]
  private var surveyTimer: Scheduled<Void>?
  private var toldStore: ArbiterNews?
  private var member = 0
  private var state: ArbiterState
  private var reportedAt: Instant?
  private var timer: Scheduled<Void>?
  private var isStopped = false

  init(
    _ identity: Claimant.Identity,
    _ settings: EtcdSettings,
    on loop: any EventLoop,
    report: @escaping ([ArbiterNews]) -> Void,
    state reportState: @escaping (ArbiterState) -> Void
  ) {
    claimant = Claimant(identity)
    prefix = identity.prefix
    survey = EndpointSurvey(span: settings.span)
    (self.settings, self.loop, self.report, self.reportState) = (settings, loop, report, reportState)
    state = ArbiterState(endpoint: "\(settings.endpoints[0])")
  }

  /// The request timeout: a quarter of the lease, which leaves time to try another member before the lease expires.
  private var timeout: TimeAmount { TimeAmount(settings.span / 4) }
  /// How long etcd's gRPC proxy may delay a lease renewal. It forwards renewals twice a second.
  private static let proxyDelay: Duration = .milliseconds(600)
  /// The minimum pause after a lease renewal. etcd's gRPC proxy merges a renewal that follows sooner with the previous
  /// one, and then forwards it a cycle late.
  private static let renewalGap: Duration = .milliseconds(50)

  func claim(_ claims: [LockRequest]) {
    claimant.claim(claims)
    goOn()
  }

  func stop() {
    isStopped = true
    timer?.cancel()
    surveyTimer?.cancel()
    session?.close(because: EtcdFault(text: "given up"))
    for surveyor in surveyors.values { surveyor.close(because: EtcdFault(text: "given up")) }
  }

  /// Sends the etcd requests that are due, and sets the timer for the next ones.
  func goOn() {
    guard !isStopped else { return }
    let (orders, news) = claimant.advance(to: BootClock.now)
    if !news.isEmpty { report(news) }
    for order in orders { ask(order) }
    timer?.cancel()
    guard let deadline = claimant.nextDeadline else { return }
    let delay = TimeAmount(max(deadline - BootClock.now, .zero))
    timer = loop.assumeIsolated().scheduleTask(in: delay) { [weak self] in self?.goOn() }
  }

  private func ask(_ order: Claimant.Order) {
    guard order.request.isRenewal, let renewedAt, BootClock.now - renewedAt < Self.renewalGap else {
      return send(order)
    }
    loop.assumeIsolated().scheduleTask(in: TimeAmount(Self.renewalGap)) { [weak self] in self?.send(order) }
  }

  private func send(_ order: Claimant.Order) {
    guard !isStopped else { return }
    let session: EtcdSession = usableSession
    let start: Instant = BootClock.now
    let timers: [Scheduled<Void>] = limitTime(of: order.request, on: session)
    session.ask(order.request) { [weak self] result in
      for timer in timers { timer.cancel() }
      guard let self, !isStopped else { return }
      let now: Instant = BootClock.now
      switch result {
      case .success(let answer):
        if session === self.session, let store = session.store { survey.note(store, at: member, now: now) }
        if order.request.isRenewal { renewedAt = now }
        state.warning = session.warning
        // etcd renews leases even when it refuses everything else, and takeovers do not wait for renewals. So renewals
        // do not count for the latency, and only a write clears the fault.
        note(
          latency: order.request.isRenewal ? nil : now - start,
          fault: order.request.triesToWrite ? nil : state.fault
        )
        claimant.take(answer, to: order.number, at: now)
      case .failure(let fault):
        note(latency: nil, fault: fault.text)
        claimant.take(.failed, to: order.number, at: now)
        // Unless the error is a permanent refusal, another etcd member may succeed.
        if !fault.isRefusal { fail(session, fault) }
      }
      goOn()
    }
  }

  /// Returns timers that close the etcd connection, failing all its requests, unless the response cancels them. A lease
  /// renewal gets more time if the endpoint answers another request meanwhile.
  private func limitTime(of request: StoreRequest, on session: EtcdSession) -> [Scheduled<Void>] {
    var isAlive: Bool = false
    let fault = EtcdFault(text: "no answer within \(Duration(timeout).readable)")
    let end: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: timeout) { [weak self] in
      if !isAlive { self?.fail(session, fault) }
    }
    guard request.isRenewal else { return [end] }
    let check: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: TimeAmount(settings.span / 8)) {
      session.identify { result in
        if case .success = result { isAlive = true }
      }
    }
    let longest: Duration = settings.span / 4 + Self.proxyDelay
    let last: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: TimeAmount(longest)) { [weak self] in
      self?.fail(session, EtcdFault(text: "the lease was not renewed within \(longest.readable)"))
    }
    return [end, check, last]
  }

  private var usableSession: EtcdSession {
    if let session, session.isUsable { return session }
    let new: EtcdSession = connect(to: member)
    session = new
    new.begin { [weak self] store in self?.objection(to: store) }
    return new
  }

  private func connect(to index: Int) -> EtcdSession {
    EtcdSession(to: settings.endpoints[index], settings.tls, prefix: prefix, on: loop, timeout: timeout)
  }

  // MARK: Which cluster

  /// Returns an error if the current endpoint belongs to the wrong etcd cluster, or nil if it may be used.
  private func objection(to store: StoreIdentity) -> EtcdFault? {
    let former: StoreIdentity? = survey.chosen
    let isAdmitted: Bool = survey.admit(store, at: member, now: BootClock.now)
    if former != nil, survey.chosen != former { claimant.startOver() }
    tellSurvey()
    return isAdmitted ? nil : EtcdFault(text: "\(settings.endpoints[member]) belongs to another etcd cluster")
  }

  /// Periodically checks each endpoint's cluster id, so that a stray endpoint is found before it is needed.
  func surveyEndpoints() {
    guard !isStopped else { return }
    for index in settings.endpoints.indices {
      let surveyor: EtcdSession = surveyors[index].flatMap { $0.isUsable ? $0 : nil } ?? connect(to: index)
      surveyors[index] = surveyor
      let end: Scheduled<Void> = loop.assumeIsolated().scheduleTask(in: .seconds(2)) {
        surveyor.close(because: EtcdFault(text: "no answer"))
      }
      surveyor.identify { [weak self] result in
        end.cancel()
        if case .success(let store) = result { self?.found(store, at: index) }
      }
    }
    surveyTimer = loop.assumeIsolated().scheduleTask(in: .seconds(3)) { [weak self] in self?.surveyEndpoints() }
  }

  private func found(_ store: StoreIdentity, at index: Int) {
    guard !isStopped else { return }
    survey.note(store, at: index, now: BootClock.now)
    if index == member, let session, let known = session.store, known != store {
      fail(session, EtcdFault(text: "the endpoint answers for another etcd cluster than before"))
    }
    tellSurvey()
  }

  /// Tells the election which etcd cluster the configured endpoints belong to, and the status which of them belong to
  /// another one. Only changes are reported.
  private func tellSurvey() {
    guard let chosen = survey.chosen else { return }
    let news: ArbiterNews = .store(chosen, isUnanimous: survey.isUnanimous)
    if news != toldStore { report([news]) }
    toldStore = news
    let strays: [String] = survey.found.filter { $0.value != chosen }
      .map { "\(settings.endpoints[$0.key]) last answered for \($0.value)" }.sorted()
    let text: String? =
      strays.isEmpty
      ? nil
      : "the etcd endpoints belong to different clusters: this host uses \(chosen), but \(strays.joined(separator: " and ")); "
        + "list members of one cluster only, and reload"
    guard text != state.strayEndpoints else { return }
    state.strayEndpoints = text
    reportState(state)
  }

  // MARK: Failures

  /// Closes a failed connection, and switches to the next etcd endpoint.
  private func fail(_ failed: EtcdSession, _ fault: EtcdFault) {
    guard failed === session, !isStopped else { return }
    session = nil
    member = (member + 1) % settings.endpoints.count
    note(latency: nil, fault: fault.text)
    state.endpoint = "\(settings.endpoints[member])"
    failed.close(because: fault)
  }

  /// Updates the arbiter's state. A changed fault is reported at once, and other changes at most once a second.
  private func note(latency: Duration?, fault: String?) {
    let isNew = state.fault != fault
    state.failsSince = fault == nil ? nil : state.failsSince ?? BootClock.now
    state.fault = fault
    state.latency = latency ?? state.latency
    guard isNew || reportedAt.map({ BootClock.now - $0 >= .seconds(1) }) ?? true else { return }
    reportedAt = BootClock.now
    reportState(state)
  }
}
