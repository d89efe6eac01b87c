// Keeps the node's claims in etcd. `Claimant` decides the requests; this client tries the members in turn.

import Base
import Etcd
import Health
import NIOCore
import NIOPosix
import System

/// How the arbiter does, for people.
package struct ArbiterState: Codable, Hashable, Sendable {
  /// The member that is asked.
  package var endpoint: String
  /// How long its last answer took; nil before the first.
  package var latency: Duration?
  /// Why it has not answered of late, and since when, by this host's clock; nil when it has.
  package var fault: String?
  package var failsSince: Instant?
  /// What is not wrong yet, and will be.
  package var warning: String?
  /// Which endpoints belong to another cluster than the one that is asked; nil when none does.
  package var strayEndpoints: String?

  package init(endpoint: String, latency: Duration? = nil, fault: String? = nil) {
    (self.endpoint, self.latency, self.fault) = (endpoint, latency, fault)
  }
}

/// A client on a thread of its own. Any thread may use it.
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

/// Speaks with etcd for a node. Lives on one event loop.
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
  /// The sessions by which the endpoints are surveyed, by their positions.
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

  /// How long an answer may take: there is time for another member then before a lease is over.
  private var timeout: TimeAmount { TimeAmount(settings.span / 4) }
  /// How long etcd's gRPC proxy may hold a renewal: it passes them on twice a second.
  private static let proxyDelay: Duration = .milliseconds(600)
  /// The proxy takes a renewal that comes before it has put the last one away for part of that, and lets it miss a
  /// turn.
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

  /// Asks what is to be asked now.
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
        // A lease is renewed also by an etcd that refuses all else, and no takeover waits for that.
        note(
          latency: order.request.isRenewal ? nil : now - start,
          fault: order.request.triesToWrite ? nil : state.fault
        )
        claimant.take(answer, to: order.number, at: now)
      case .failure(let fault):
        note(latency: nil, fault: fault.text)
        claimant.take(.failed, to: order.number, at: now)
        // Another member may be better.
        if !fault.isRefusal { fail(session, fault) }
      }
      goOn()
    }
  }

  /// Gives a session up, with all that was asked of it, unless the timers are cancelled by an answer. A renewal gets
  /// more time from an endpoint that answers something else meanwhile.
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

  /// Why the member that is asked may not be; nil when it may.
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

  /// Tells the node and people what has changed about the clusters behind the endpoints.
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

  // MARK: Trouble

  /// Gives a connection up, and goes to the next member.
  private func fail(_ failed: EtcdSession, _ fault: EtcdFault) {
    guard failed === session, !isStopped else { return }
    session = nil
    member = (member + 1) % settings.endpoints.count
    note(latency: nil, fault: fault.text)
    state.endpoint = "\(settings.endpoints[member])"
    failed.close(because: fault)
  }

  /// Tells how etcd does: at once what has changed, and else once in a while.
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
