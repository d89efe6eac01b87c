// The one reader of the control socket. It follows two streams for as long as the program lives, and everything that is
// served comes from what it heard last. So a hundred viewers cost the agent as much as one, and no request waits for
// it.

import Control
import Glibc
import Synchronization
import System

/// What is known of the agent at a moment.
struct AgentView: Sendable {
  /// How old the last report may be and still count as how things stand. The agent sends one each second, and at once
  /// when something happens.
  static let patience = Duration.seconds(2)

  /// The socket that was asked.
  var path: String
  /// The last report; nil before the first.
  var status: StatusReport?
  /// When the last report came, or the first was asked for.
  var heard = ContinuousClock.now
  /// What the agent's journal remembers, oldest first.
  var events: [EventRecord] = []
  /// The last events of this agent and of those before it, oldest first.
  var history: [EventRecord] = []
  /// The last failover, and the last change of master after it.
  var changes: [MasterChange] = []
  /// For how much of the last 30 days each group was answered for.
  var availability: [AvailabilityReport] = []
  /// How the virtual services stand; nil before that is known.
  var services: ServicesReport?
  /// Why there are no answers; nil while they come, or are awaited.
  var obstacle: ControlError?
  /// Rises with each change.
  var revision = 0

  /// How long ago the agent was last heard.
  func age(at now: ContinuousClock.Instant) -> Duration { now - heard }

  /// Why the last report may not be taken for how things stand; nil when it may.
  func problem(at now: ContinuousClock.Instant = .now) -> ControlError? {
    if let obstacle { return obstacle }
    let age = age(at: now)
    return status == nil || age >= Self.patience ? .timeout(path: path, after: age) : nil
  }

  /// How things stand.
  ///
  /// - Throws: Why that is not known.
  func current(at now: ContinuousClock.Instant = .now) throws(ControlError) -> StatusReport {
    if let problem = problem(at: now) { throw problem }
    guard let status else { throw .timeout(path: path, after: age(at: now)) }
    return status
  }
}

final class AgentWatch: Sendable {
  /// How many events are kept.
  static let eventLimit = 1000
  static let historyLimit: Int = 100
  /// The most groups whose availability is shown. Thousands of them would say nothing, and weigh much.
  private static let availabilityLimit: Int = 50
  /// What is looked at for availability, and how often that is made anew while nothing happens.
  static let availabilitySpan = Duration.seconds(30 * 86_400)
  private static let availabilityPace = Duration.seconds(60)
  /// How often the agent is asked for virtual services, in seconds.
  private static let servicesPace: UInt32 = 1

  private let client: ControlClient
  private let state: Mutex<AgentView>
  /// What the agent has noted of who answered, on disk, too.
  private let serviceRecords = Mutex<[EventRecord]>([])
  /// Whether they reach back to before their stream began.
  private let hasEarlierRecords = Mutex<Bool>(false)

  /// - Parameter path: The control socket.
  init(path: String, hidesOutput: Bool) {
    var client = ControlClient(path: path)
    client.hidesOutput = hidesOutput
    client.patience = AgentView.patience
    self.client = client
    state = Mutex(AgentView(path: path))
  }

  /// What is known now.
  var view: AgentView { state.withLock { $0 } }

  /// Begins to follow the agent, on threads of its own. They end some time after the last reference to this object.
  func begin() {
    keepFollowing(.status(group: nil, watch: true)) { (view, response, _) throws(ControlError) in
      // Web clients are unprivileged, even if this process runs as root.
      view.status = try response.statusReport().withoutArguments
      view.heard = .now
      view.obstacle = nil
    }
    keepFollowing(.events(since: nil, limit: Self.eventLimit, follow: true)) {
      (view, response, isFirst) throws(ControlError) in
      // Another agent counts its events anew, and remembers what it wants to.
      if isFirst { view.events = [] }
      view.events = (view.events + (try response.eventRecords())).suffix(Self.eventLimit)
    }
    // A filter with a time reaches into the journal on disk.
    keepFollowing(
      .events(since: nil, limit: Self.historyLimit, follow: true, matching: EventFilter(until: .distantFuture))
    ) {
      (view, response, isFirst) throws(ControlError) in
      view.history = ((isFirst ? [] : view.history) + (try response.eventRecords())).suffix(Self.historyLimit)
    }
    keepFollowing(.events(since: nil, limit: Self.historyLimit, follow: true, matching: .ofService)) {
      [weak self] (_, response, isFirst) throws(ControlError) in
      let news = try response.eventRecords()
      self?.serviceRecords.withLock { $0 = ((isFirst ? [] : $0) + news).suffix(ControlProtocol.maximumEventLimit) }
      if isFirst { self?.hasEarlierRecords.withLock { $0 = false } }
    }
    SideThread.insist { [weak self] in
      var reviewed: (last: EventRecord?, at: ContinuousClock.Instant)?
      while self != nil {
        sleep(1)
        if self?.readEarlierRecords() == true { reviewed = nil }
        let last: EventRecord? = self?.serviceRecords.withLock { $0.last }
        // In a journal of minutes, one more shows.
        let isShort: Bool = self?.serviceRecords.withLock { $0.count < Self.historyLimit } ?? false
        let pace: Duration = isShort ? .seconds(5) : Self.availabilityPace
        if let reviewed, reviewed.last == last, .now - reviewed.at < pace { continue }
        if self?.reviewAvailability() == true { reviewed = (last, .now) }
      }
    }
    SideThread.insist { [weak self] in
      // The configuration in which there were none.
      var without: String?
      while self != nil {
        self?.reviewServices(&without)
        sleep(Self.servicesPace)
      }
    }
  }

  /// Asks how the virtual services stand. Where there are none, only another configuration can bring some.
  private func reviewServices(_ without: inout String?) {
    guard let status = try? view.current(), status.configuration != without else { return }
    let report = try? client.services()
    without = report?.groups.allSatisfy(\.services.isEmpty) ?? false ? status.configuration : nil
    change { $0.services = report }
  }

  /// Adds the records from before the stream began, in pages: all at once would cost the agent megabytes.
  ///
  /// - Returns: Whether it has read them now.
  private func readEarlierRecords() -> Bool {
    guard !hasEarlierRecords.withLock({ $0 }), let first = serviceRecords.withLock({ $0.first }) else { return false }
    var filter: EventFilter = .ofService
    filter.before = first.position
    let limit: Int = ControlProtocol.maximumEventLimit
    guard let earlier = try? client.journal(matching: filter, limit: limit) else { return false }
    return serviceRecords.withLock { records in
      // Another agent may have begun meanwhile.
      guard records.first == first else { return false }
      records = (earlier + records).suffix(limit)
      hasEarlierRecords.withLock { $0 = true }
      return true
    }
  }

  /// Adds up for how much of the time groups were answered for, and finds the last failover.
  ///
  /// - Returns: Whether enough is known for it.
  private func reviewAvailability() -> Bool {
    let records = serviceRecords.withLock { $0 }
    guard let status = view.status, let last = records.last else { return false }
    let from = status.time + (.zero - Self.availabilitySpan)
    // The headline needs the outages, however many groups there are.
    let isFew: Bool = status.groups.count <= Self.availabilityLimit
    let groups = Array(status.groups.filter { isFew || $0.mayBeDown }.prefix(Self.availabilityLimit))
    // The status may be older than the last record.
    let until: Timestamp = max(status.time, last.time + .milliseconds(1))
    let reports = AvailabilityReport.all(groups, [records], from: from, until: until)
    let changes: [MasterChange] = MasterChange.latest(in: records, of: status, reports)
    change { ($0.availability, $0.changes) = (reports, changes) }
    return true
  }

  private func keepFollowing(
    _ command: Command,
    _ take: @escaping @Sendable (inout AgentView, Response, _ isFirst: Bool) throws(ControlError) -> Void
  ) {
    let client = client
    SideThread.insist { [weak self] in
      while self != nil {
        var isFirst = true
        do throws(ControlError) {
          try client.follow(command) { (response) throws(ControlError) in
            guard let watch = self else { return false }
            try watch.change { (view) throws(ControlError) in try take(&view, response, isFirst) }
            isFirst = false
            return true
          }
        } catch {
          // How things stand is what the agent's status says; the events only tell what led there.
          if case .status = command { self?.change { $0.obstacle = error } }
        }
        usleep(100_000)
      }
    }
  }

  private func change<Failure>(_ body: (inout AgentView) throws(Failure) -> Void) throws(Failure) {
    try state.withLock { (view) throws(Failure) in
      try body(&view)
      view.revision += 1
    }
  }
}
