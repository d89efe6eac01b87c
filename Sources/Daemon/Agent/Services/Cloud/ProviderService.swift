// Runs the providers as the `ProviderScheduler` says: through the helper and on a thread each, like hooks.

import Base
import Cloud
import Election
import NIOCore
import Settings
import Synchronization
import System

/// Runs the providers of all groups. Any thread may call it; the work is done on its loop.
final class ProviderService: Sendable {
  /// This node's part in a group with a provider.
  struct Role: Sendable {
    let group: GroupSettings
    let node: String
    let nodeCount: Int
    let priority: Int
    let isHolding: Bool

    var addresses: [String] { group.resolvedProvider?.addresses.map(\.description) ?? [] }
    var interfaces: [String] { group.virtualAddresses.map(\.interface).uniqued() }
  }

  /// The service's callbacks into the agent. All are called on the service's loop.
  struct Outlets: Sendable {
    let leaseEnd: @Sendable () -> Instant?
    let note: @Sendable (String, ProviderEvent) -> Void
    /// Called with whether the cloud is known to send these VIPs here.
    let confirm: @Sendable ([IPAddress], Bool) -> Void
    let tellNode: @Sendable (HostNews) -> Void
  }

  private struct Entry {
    var role: Role
    /// The VIPs last reported as placed on this host by the cloud.
    var confirmed: [IPAddress] = []
    var isFailing: Bool = false
    var stage: ProviderStage?
  }

  private struct Work {
    var scheduler = ProviderScheduler()
    var commands: [Int: RunningCommand] = [:]
    var timer: Scheduled<Void>?
  }

  private let eventLoop: any EventLoop
  private let outlets: Outlets
  private let entries: NIOLoopBoundBox<[WireID: Entry]>
  private let work: NIOLoopBoundBox<Work>
  private let published = Mutex<[WireID: ProviderStatus]>([:])

  /// How long a stopped run can delay the next: its grace period, plus a margin for uninterruptible sleep.
  private static let hold: TimeAmount = .seconds(2)
  /// Bounds `BATON_ALL_ADDRESSES`, far above what a cloud lets one interface have.
  private static let mostAddresses: Int = 256

  init(on eventLoop: any EventLoop, _ outlets: Outlets) {
    (self.eventLoop, self.outlets) = (eventLoop, outlets)
    entries = .makeBoxSendingValue([:], eventLoop: eventLoop)
    work = .makeBoxSendingValue(Work(), eventLoop: eventLoop)
  }

  var statuses: [WireID: ProviderStatus] { published.withLock { $0 } }

  // MARK: What the election has done

  /// Replaces the set of groups that have a provider and that this node may hold.
  func configure(_ roles: [WireID: Role]) {
    eventLoop.execute { [self] in
      for id in Set(entries.value.keys).union(roles.keys) { take(roles[id], in: id) }
    }
  }

  /// - Parameter role: Nil for a group that is gone or has no provider.
  func follow(_ id: WireID, _ role: Role?) { eventLoop.execute { [self] in take(role, in: id) } }

  /// - Parameter group: The group that may have had another master meanwhile; nil for all groups.
  func noteMeeting(in group: WireID?) {
    eventLoop.execute { [self] in
      for id in group.map({ [$0] }) ?? Array(entries.value.keys) {
        work.value.scheduler.noteMeeting(in: id, at: BootClock.now)
        publish(id)
      }
      advance(in: .zero)
    }
  }

  private func take(_ role: Role?, in id: WireID) {
    guard let role, let settings: ProviderSettings = role.group.resolvedProvider else { return remove(id) }
    entries.value[id, default: Entry(role: role)].role = role
    work.value.scheduler.follow(id, settings, isHolding: role.isHolding, at: BootClock.now)
    publish(id)
    advance(in: .zero)
  }

  private func remove(_ id: WireID) {
    guard let entry: Entry = entries.value.removeValue(forKey: id) else { return }
    for order in work.value.scheduler.remove(id) { carryOut(order) }
    if !entry.confirmed.isEmpty { outlets.confirm(entry.confirmed, false) }
    if entry.isFailing { outlets.tellNode(.providerFails(group: id, false)) }
    outlets.tellNode(.providerStage(group: id, nil))
    published.withLock { $0[id] = nil }
  }

  // MARK: Runs

  /// Runs the scheduler after a delay. Even with a zero delay, queued inputs run first and are handled as one batch.
  private func advance(in delay: Duration) {
    work.value.timer?.cancel()
    work.value.timer = eventLoop.scheduleTask(in: TimeAmount(delay)) { [self] in
      let now: Instant = BootClock.now
      let hasLease: Bool = outlets.leaseEnd().map { now < $0 } ?? false
      let (orders, again) = work.value.scheduler.advance(hasLease: hasLease, at: now)
      work.value.timer = nil
      for order in orders { carryOut(order) }
      if let again { advance(in: again - now) }
    }
  }

  private func carryOut(_ order: ProviderScheduler.Order) {
    switch order {
    case .start(let run, let action, let groups):
      guard let invocation = invocation(of: action, for: groups.compactMap { entries.value[$0]?.role }) else { return }
      work.value.commands[run] = RunningCommand.start(
        invocation,
        ended: { [self] (result: CommandResult) in eventLoop.execute { [self] in ended(run, action, result) } }
      )
      for id in groups { publish(id) }
    case .stop(let run):
      let command: RunningCommand? = work.value.commands[run]
      command?.stop()
      eventLoop.scheduleTask(in: Self.hold) { command?.leave() }
    }
  }

  private func invocation(of action: ProviderAction, for roles: [Role]) -> Invocation? {
    guard let first: Role = roles.first, let settings: ProviderSettings = first.group.delivery.provider else {
      return nil
    }
    var variables: [String: [String]] = [
      "BATON_GROUP": roles.map(\.group.name),
      "BATON_NODE": [first.node],
      "BATON_NODE_COUNT": ["\(first.nodeCount)"],
      "BATON_PROGRAM": [settings.arguments.first ?? ""],
      "BATON_ADDRESSES": roles.flatMap(\.addresses),
      "BATON_INTERFACES": roles.flatMap(\.interfaces).uniqued(),
      "BATON_TIMEOUT": ["\((settings.timeout.nanoseconds + 999_999_999) / 1_000_000_000)"],
    ]
    if action == .check {
      var alike: [Role] = entries.value.values.map(\.role).filter {
        $0.group.delivery.provider?.arguments == settings.arguments && $0.interfaces == first.interfaces
      }
      alike.sort { ($1.priority, $0.group.name) < ($0.priority, $1.group.name) }
      variables["BATON_ALL_ADDRESSES"] = Array(alike.flatMap(\.addresses).prefix(Self.mostAddresses))
    }
    return Invocation(
      arguments: settings.arguments + [action.rawValue],
      user: settings.user,
      environment: variables.mapValues { $0.joined(separator: " ") }
    )
  }

  private func ended(_ run: Int, _ action: ProviderAction, _ result: CommandResult) {
    work.value.commands[run] = nil
    let (line, note): (String?, BatchNote?) = BatchNote.split(result.output.firstLine)
    let answer: ProviderAnswer? = Self.answer(to: action, result, line: line)
    for (id, events) in work.value.scheduler.finish(run, answer, note, jitter: .random(in: 0...1), at: BootClock.now) {
      publish(id)
      guard let name: String = entries.value[id]?.role.group.name else { continue }
      for event in events { outlets.note(name, event) }
    }
    advance(in: .zero)
  }

  private static func answer(to action: ProviderAction, _ result: CommandResult, line: String?) -> ProviderAnswer? {
    switch result.end {
    case .exited(let status):
      ProviderAnswer(to: action, status: status, output: line, error: result.error.firstLine)
    case .killed(let signal): .failed(ProviderFailure(action, .failed, "killed by signal \(signal)"))
    case .notStarted(let cause), .noMeans(let cause): .failed(ProviderFailure(action, .failed, cause))
    case .stopped: nil
    }
  }

  private func publish(_ id: WireID) {
    guard var entry: Entry = entries.value[id], let reconciler: Reconciler = work.value.scheduler.groups[id] else {
      return
    }
    defer { entries.value[id] = entry }
    let status: ProviderStatus = reconciler.status
    published.withLock { $0[id] = status }
    let confirmed: [IPAddress] = reconciler.isConfirmed ? entry.role.group.virtualAddresses.map(\.address) : []
    if confirmed != entry.confirmed {
      if !entry.confirmed.isEmpty { outlets.confirm(entry.confirmed, false) }
      if !confirmed.isEmpty { outlets.confirm(confirmed, true) }
      entry.confirmed = confirmed
    }
    if reconciler.isFailing != entry.isFailing {
      entry.isFailing.toggle()
      outlets.tellNode(.providerFails(group: id, entry.isFailing))
    }
    // The failure is reported before the stage, or a failback could begin between the two reports.
    if reconciler.stage != entry.stage {
      entry.stage = reconciler.stage
      outlets.tellNode(.providerStage(group: id, entry.stage))
    }
  }
}
