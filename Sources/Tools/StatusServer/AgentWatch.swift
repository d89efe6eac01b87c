// Follows the agent's signs of life and its events for as long as the program lives. Neither grows with the configuration,
// and together they tell without a request whether the agent responds, and whether a fetched report is outdated.

import Control
import Glibc
import Synchronization
import System

final class AgentWatch: Sendable {
  /// How many events are kept.
  static let eventLimit: Int = 1000
  static let historyLimit: Int = 100

  let client: ControlClient
  private let state: Mutex<AgentView>
  /// The records of who served the groups, and whether they reach back to before their stream began.
  private let journal = Mutex<(records: [EventRecord], isWhole: Bool)>(([], false))

  /// - Parameter path: The control socket.
  init(path: String, hidesOutput: Bool) {
    var client = ControlClient(path: path)
    client.hidesOutput = hidesOutput
    client.patience = AgentView.patience
    self.client = client
    state = Mutex(AgentView(path: path))
  }

  /// The current view, without any report.
  var view: AgentView { state.withLock { $0 } }

  /// The records that availability is computed from, also those on disk.
  var serviceRecords: [EventRecord] { journal.withLock { $0.records } }

  /// Begins to follow the agent, on threads of its own. They end some time after the last reference to this object.
  func begin() {
    keepFollowing(.liveness) { (watch, response, isFirst) throws(ControlError) in
      if case .failure(let failure) = response { throw .refused(failure) }
      watch.state.withLock { (view: inout AgentView) in
        (view.heard, view.hasResponded, view.obstacle) = (.now, true, nil)
        // This may be another agent.
        if isFirst { view.revision += 1 }
      }
    }
    keepFollowing(.events(since: nil, limit: Self.eventLimit, follow: true)) {
      (watch, response, isFirst) throws(ControlError) in
      let news: [EventRecord] = try response.eventRecords()
      // Another agent counts its events anew, and remembers what it wants to.
      watch.change { $0.events = ((isFirst ? [] : $0.events) + news).suffix(Self.eventLimit) }
    }
    // A filter with a time reaches into the journal on disk.
    keepFollowing(
      .events(since: nil, limit: Self.historyLimit, follow: true, matching: EventFilter(until: .distantFuture))
    ) { (watch, response, isFirst) throws(ControlError) in
      let news: [EventRecord] = try response.eventRecords()
      watch.change { $0.history = ((isFirst ? [] : $0.history) + news).suffix(Self.historyLimit) }
    }
    keepFollowing(.events(since: nil, limit: Self.historyLimit, follow: true, matching: .ofService)) {
      (watch, response, isFirst) throws(ControlError) in
      let news: [EventRecord] = try response.eventRecords()
      watch.journal.withLock { journal in
        if isFirst { journal = ([], false) }
        journal.records = (journal.records + news).suffix(ControlProtocol.maximumEventLimit)
      }
    }
    SideThread.insist { [weak self] in
      while self != nil {
        sleep(1)
        self?.readEarlierRecords()
      }
    }
  }

  /// Adds the records from before the stream began, in pages: all at once would cost the agent megabytes.
  private func readEarlierRecords() {
    guard let first: EventRecord = journal.withLock({ $0.isWhole ? nil : $0.records.first }) else { return }
    var filter: EventFilter = .ofService
    filter.before = first.position
    let limit: Int = ControlProtocol.maximumEventLimit
    guard let earlier = try? client.journal(matching: filter, limit: limit) else { return }
    journal.withLock { journal in
      // Another agent may have begun meanwhile.
      guard journal.records.first == first else { return }
      journal = (Array((earlier + journal.records).suffix(limit)), true)
    }
  }

  private func keepFollowing(
    _ command: Command,
    _ take: @escaping @Sendable (AgentWatch, Response, _ isFirst: Bool) throws(ControlError) -> Void
  ) {
    let client: ControlClient = client
    SideThread.insist { [weak self] in
      while self != nil {
        var isFirst: Bool = true
        do throws(ControlError) {
          try client.follow(command) { (response) throws(ControlError) in
            guard let watch = self else { return false }
            try take(watch, response, isFirst)
            isFirst = false
            return true
          }
        } catch {
          // Only the signs of life say whether the agent responds; the events also depend on its disk.
          if command == .liveness, self?.view.obstacle != error { self?.change { $0.obstacle = error } }
        }
        usleep(100_000)
      }
    }
  }

  private func change(_ body: (inout AgentView) -> Void) {
    state.withLock { (view: inout AgentView) in
      body(&view)
      view.revision += 1
    }
  }
}
