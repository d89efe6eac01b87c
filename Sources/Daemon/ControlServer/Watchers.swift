// Serves `status --watch` and `events --follow`. Clients with the same scope share one lookup and one encoding.

import Control
import Journal
import NIOCore

/// The clients that watch. Used on the control loop only.
package final class Watchers: Sendable {
  package typealias Send = @Sendable (EncodedResponse) -> Void

  private enum Scope: Hashable {
    /// Nothing yet, while what is past is looked for.
    case nothing
    case events(EventFilter)
    /// One group, or all when it is nil.
    case status(group: String?, withArguments: Bool)

    var isStatus: Bool { if case .status = self { true } else { false } }
  }

  private struct Watcher {
    let scope: Scope
    let send: Send
  }

  private struct State {
    var watchers: [UInt64: Watcher] = [:]
    var lastNumber: UInt64 = 0
  }

  private let status: StatusService
  private let journal: JournalService
  private let eventLoop: any EventLoop
  private let encode: @Sendable (Response) -> EncodedResponse
  private let state: NIOLoopBoundBox<State>
  /// Several events of one moment make one report.
  private let debouncer: Debouncer
  /// Has watchers see what changes without an event, such as round-trip times. It rests while there are none.
  private let refresh: Debouncer

  /// - Parameter encode: Makes bytes of an answer.
  package init(
    _ status: StatusService,
    _ journal: JournalService,
    on eventLoop: any EventLoop,
    encode: @escaping @Sendable (Response) -> EncodedResponse = { EncodedResponse($0) }
  ) {
    self.status = status
    self.journal = journal
    self.eventLoop = eventLoop
    self.encode = encode
    state = .makeBoxSendingValue(State(), eventLoop: eventLoop)
    debouncer = Debouncer(.milliseconds(20), on: eventLoop)
    refresh = Debouncer(.seconds(1), on: eventLoop)
  }

  /// Adds a client, and shows it how things stand now.
  ///
  /// - Parameter withArguments: Whether it may see the arguments of `exec` probes and hooks.
  /// - Returns: What takes it away again.
  func add(_ command: Command, withArguments: Bool, _ send: @escaping Send) -> @Sendable () -> Void {
    state.value.lastNumber += 1
    let number = state.value.lastNumber
    switch command {
    case .liveness: return showLiveness(send)
    case .events(let since, let limit, _, let filter):
      state.value.watchers[number] = Watcher(scope: .nothing, send: send)
      journal.find(limit, after: since, matching: filter) { [self] past in
        guard state.value.watchers[number] != nil else { return }
        state.value.watchers[number] = Watcher(scope: .events(filter), send: send)
        send(encode(.events(past)))
      }
    case .status(let group, _):
      state.value.watchers[number] = Watcher(scope: .status(group: group, withArguments: withArguments), send: send)
      status.look { [self] in show($0, to: state.value.watchers[number].map { [$0] } ?? []) }
    case .why, .served, .stats, .handover, .maintenance, .probes, .probe, .record, .services, .drain, .reload,
      .drillMark,
      .resumeFailback, .checkVIPs:
      break
    }
    return { [eventLoop, state] in eventLoop.execute { state.value.watchers[number] = nil } }
  }

  /// Sends a sign of life each second, at a cost that does not depend on the configuration.
  private func showLiveness(_ send: @escaping Send) -> @Sendable () -> Void {
    let node: any NodeAccess
    do throws(Failure) {
      node = try status.node()
    } catch {
      send(encode(.failure(error)))
      return {}
    }
    let line: EncodedResponse = encode(.events([]))
    let task: RepeatedTask = eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(1)) { _ in
      node.ping { send(line) }
    }
    return { task.cancel() }
  }

  /// Shows a record of the journal, and soon what has become of the status by then.
  package func publish(_ record: EventRecord) {
    guard !state.value.watchers.isEmpty else { return }
    let followers = state.value.watchers.values.filter {
      if case .events(let filter) = $0.scope { filter.admits(record) } else { false }
    }
    if !followers.isEmpty {
      let line = encode(.events([record]))
      for follower in followers { follower.send(line) }
    }
    debouncer.schedule { [self] in showStatus() }
  }

  /// Shows everybody who watches it how things stand now.
  func showStatus() {
    guard state.value.watchers.values.contains(where: \.scope.isStatus) else { return }
    status.look { [self] in show($0, to: Array(state.value.watchers.values)) }
  }

  private func show(_ look: Result<Snapshot, Failure>, to watchers: [Watcher]) {
    refresh.schedule { [self] in showStatus() }
    for (scope, watchers) in Dictionary(grouping: watchers, by: \.scope) {
      guard case .status(let group, let withArguments) = scope else { continue }
      let whole: Response = response(look, only: group)
      let line = encode(withArguments ? whole : whole.withoutArguments)
      for watcher in watchers { watcher.send(line) }
    }
  }

  private func response(_ look: Result<Snapshot, Failure>, only group: String?) -> Response {
    do throws(Failure) {
      return .status(try status.report(try look.get(), only: group))
    } catch {
      return .failure(error)
    }
  }
}
