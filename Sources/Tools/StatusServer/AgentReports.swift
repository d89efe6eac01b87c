// Fetches reports from the agent when a client needs them. A report serves all clients until the next event, and for less
// than a second, so a flood of requests does not reach the agent.

import Control
import Synchronization

final class AgentReports: Sendable {
  private typealias StatusResult = Result<StatusReport, ControlError>

  /// With this lifetime, the page is updated about once a second.
  private static let lifetime: Duration = .milliseconds(900)
  /// The most groups that are fetched one by one within a lifetime. Beyond that, the whole status costs less.
  static let groupLimit: Int = 16
  /// The page of a silent agent leaves out a status that was this old when the agent fell silent.
  private static let oldestShown: Duration = .seconds(60)

  private let watch: AgentWatch
  /// Load balancers act on the status, so it must also come while the agent accepts no connection.
  private let connection = KeptConnection()
  private let whole = SharedFetch<StatusResult>(lifetime: AgentReports.lifetime)
  private let groups = Mutex<(since: ContinuousClock.Instant, byName: [String: SharedFetch<StatusResult>])>((.now, [:]))
  private let services = SharedFetch<Result<ServicesReport, ControlError>>(lifetime: AgentReports.lifetime)
  private let pageUpdate = SharedFetch<Void>(lifetime: AgentReports.lifetime)
  private let page = Mutex<PageData>(PageData())

  init(_ watch: AgentWatch) { self.watch = watch }

  /// Returns what is known now, with the reports that are needed or with the reason why they are missing.
  func view(for need: AgentView.Need) async -> AgentView {
    var view: AgentView = watch.view
    // Do not wait for an agent that is known to be silent.
    view.obstacle = view.problem()
    if view.obstacle == nil {
      do throws(ControlError) {
        try await fetch(need, into: &view)
        view.heard = need == .nothing ? view.heard : .now
      } catch {
        view.obstacle = error
      }
    }
    guard need == .page else { return view }
    let data: PageData = page.withLock { $0 }
    guard view.heard - data.fetched < Self.oldestShown else { return view }
    view.revision += data.revision
    (view.status, view.services) = (data.status, data.services)
    (view.availability, view.changes) = (data.availability, data.changes)
    return view
  }

  private func fetch(_ need: AgentView.Need, into view: inout AgentView) async throws(ControlError) {
    switch need {
    case .nothing: break
    case .status(let group): view.status = try await status(of: group, at: view.revision).get()
    case .services:
      let result: Result<ServicesReport, ControlError> = await services.value(at: view.revision) { [watch] in
        Result { () throws(ControlError) -> ServicesReport in try watch.client.services() }
      }
      view.services = try result.get()
    case .page:
      let status: StatusReport = try await status(of: nil, at: view.revision).get()
      await pageUpdate.value(at: Int(truncatingIfNeeded: status.time.milliseconds)) { [self] in
        var data: PageData = page.withLock { $0 }
        data.update(status, from: watch)
        page.withLock { $0 = data }
      }
    }
  }

  private func status(of group: String?, at revision: Int) async -> StatusResult {
    if let recent = await whole.recent(at: revision) { return recent }
    guard let group, let single = sharedFetch(of: group) else {
      return await whole.value(at: revision) { [self] in askForStatus(of: nil) }
    }
    return await single.value(at: revision) { [self] in askForStatus(of: group) }
  }

  /// Returns nil if too many other groups were asked for lately.
  private func sharedFetch(of group: String) -> SharedFetch<StatusResult>? {
    groups.withLock { (groups) -> SharedFetch<StatusResult>? in
      if .now - groups.since >= Self.lifetime { groups = (.now, [:]) }
      if groups.byName[group] == nil, groups.byName.count < Self.groupLimit {
        groups.byName[group] = SharedFetch(lifetime: Self.lifetime)
      }
      return groups.byName[group]
    }
  }

  private func askForStatus(of group: String?) -> StatusResult {
    // The agent may have fallen silent while this request waited for a thread.
    if let problem = watch.view.problem() { return .failure(problem) }
    return Result { () throws(ControlError) -> StatusReport in
      // Web clients are unprivileged, even if this process runs as root.
      try watch.client.ask(.status(group: group, watch: false), over: connection).statusReport().withoutArguments
    }
  }
}
