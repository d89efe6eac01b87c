// Runs the providers as each group's `Reconciler` says: through the helper and on a thread each, like hooks.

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
    let isHolding: Bool
  }

  /// What it needs of the agent. All are called on the service's loop.
  struct Outlets: Sendable {
    let leaseEnd: @Sendable () -> Instant?
    let note: @Sendable (String, ProviderEvent) -> Void
    /// Called with whether the cloud is known to send these VIPs here.
    let confirm: @Sendable ([IPAddress], Bool) -> Void
    let tellNode: @Sendable (HostNews) -> Void
  }

  private struct Entry {
    var role: Role
    var reconciler: Reconciler
    var command: RunningCommand?
    /// When that was started, which tells it from a former one.
    var startedAt: Instant?
    var timer: Scheduled<Void>?
    /// What the outlets were last told.
    var confirmed: [IPAddress] = []
    var isFailing: Bool = false
    var stage: ProviderStage?
  }

  private let eventLoop: any EventLoop
  private let outlets: Outlets
  private let entries: NIOLoopBoundBox<[WireID: Entry]>
  private let published = Mutex<[WireID: ProviderStatus]>([:])

  /// How long a stopped run can delay the next: its grace period, plus a margin for uninterruptible sleep.
  private static let hold: TimeAmount = .seconds(2)

  init(on eventLoop: any EventLoop, _ outlets: Outlets) {
    (self.eventLoop, self.outlets) = (eventLoop, outlets)
    entries = .makeBoxSendingValue([:], eventLoop: eventLoop)
  }

  var statuses: [WireID: ProviderStatus] { published.withLock { $0 } }

  // MARK: What the election has done

  /// Takes all groups with a provider that this node may hold.
  func configure(_ roles: [WireID: Role]) {
    eventLoop.execute { [self] in
      for id in Set(entries.value.keys).union(roles.keys) { take(roles[id], in: id) }
    }
  }

  /// - Parameter role: Nil for a group that is gone or has no provider.
  func follow(_ id: WireID, _ role: Role?) { eventLoop.execute { [self] in take(role, in: id) } }

  /// - Parameter group: Nil for all.
  func noteMeeting(in group: WireID?) {
    eventLoop.execute { [self] in
      for id in group.map({ [$0] }) ?? Array(entries.value.keys) {
        entries.value[id]?.reconciler.noteMeeting(at: BootClock.now)
        advance(id)
      }
    }
  }

  private func take(_ role: Role?, in id: WireID) {
    guard let role, let settings: ProviderSettings = role.group.resolvedProvider else { return remove(id) }
    var entry: Entry = entries.value[id] ?? Entry(role: role, reconciler: Reconciler(settings))
    entry.role = role
    entry.reconciler.configure(settings, at: BootClock.now)
    entry.reconciler.follow(isHolding: role.isHolding, at: BootClock.now)
    entries.value[id] = entry
    advance(id)
  }

  private func remove(_ id: WireID) {
    guard let entry: Entry = entries.value.removeValue(forKey: id) else { return }
    entry.timer?.cancel()
    entry.command?.abandon()
    if !entry.confirmed.isEmpty { outlets.confirm(entry.confirmed, false) }
    if entry.isFailing { outlets.tellNode(.providerFails(group: id, false)) }
    outlets.tellNode(.providerStage(group: id, nil))
    published.withLock { $0[id] = nil }
  }

  // MARK: Runs

  private func advance(_ id: WireID) {
    guard var entry: Entry = entries.value[id] else { return }
    let now: Instant = BootClock.now
    let (order, again) = entry.reconciler.advance(hasLease: outlets.leaseEnd().map { now < $0 } ?? false, at: now)
    switch order {
    case .start(let action)?: (entry.command, entry.startedAt) = (start(action, entry, id, at: now), now)
    case .stop?:
      entry.command?.stop()
      eventLoop.scheduleTask(in: Self.hold) { [command = entry.command] in command?.leave() }
    case nil: break
    }
    entry.timer?.cancel()
    entry.timer = again.map { eventLoop.scheduleTask(in: TimeAmount($0 - now)) { [self] in advance(id) } }
    publish(&entry, id)
    entries.value[id] = entry
  }

  private func start(_ action: ProviderAction, _ entry: Entry, _ id: WireID, at now: Instant) -> RunningCommand {
    let settings: ProviderSettings = entry.reconciler.settings
    let invocation = Invocation(
      arguments: settings.arguments + [action.rawValue],
      user: settings.user,
      environment: [
        "BATON_GROUP": entry.role.group.name,
        "BATON_NODE": entry.role.node,
        "BATON_ADDRESSES": settings.addresses.map(\.description).joined(separator: " "),
        "BATON_INTERFACES": entry.role.group.virtualAddresses.map(\.interface).uniqued().joined(separator: " "),
        "BATON_TIMEOUT": "\((settings.timeout.nanoseconds + 999_999_999) / 1_000_000_000)",
      ]
    )
    return RunningCommand.start(
      invocation,
      ended: { [self] (result: CommandResult) in
        eventLoop.execute { [self] in ended(Self.answer(to: action, result), in: id, startedAt: now) }
      }
    )
  }

  private func ended(_ answer: ProviderAnswer?, in id: WireID, startedAt: Instant) {
    // A group that was removed and has come back may have another run by now.
    guard var entry: Entry = entries.value[id], entry.startedAt == startedAt else { return }
    entry.command = nil
    let events: [ProviderEvent] = entry.reconciler.finish(answer, jitter: .random(in: 0...1), at: BootClock.now)
    entries.value[id] = entry
    advance(id)
    for event in events { outlets.note(entry.role.group.name, event) }
  }

  private static func answer(to action: ProviderAction, _ result: CommandResult) -> ProviderAnswer? {
    switch result.end {
    case .exited(let status):
      ProviderAnswer(to: action, status: status, output: result.output.firstLine, error: result.error.firstLine)
    case .killed(let signal): .failed(ProviderFailure(action, .failed, "killed by signal \(signal)"))
    case .notStarted(let cause), .noMeans(let cause): .failed(ProviderFailure(action, .failed, cause))
    case .stopped: nil
    }
  }

  private func publish(_ entry: inout Entry, _ id: WireID) {
    let status: ProviderStatus = entry.reconciler.status
    published.withLock { $0[id] = status }
    let confirmed: [IPAddress] = entry.reconciler.isConfirmed ? entry.role.group.virtualAddresses.map(\.address) : []
    if confirmed != entry.confirmed {
      if !entry.confirmed.isEmpty { outlets.confirm(entry.confirmed, false) }
      if !confirmed.isEmpty { outlets.confirm(confirmed, true) }
      entry.confirmed = confirmed
    }
    if entry.reconciler.isFailing != entry.isFailing {
      entry.isFailing.toggle()
      outlets.tellNode(.providerFails(group: id, entry.isFailing))
    }
    // The failure goes first, or a failback could slip in between the two.
    if entry.reconciler.stage != entry.stage {
      entry.stage = entry.reconciler.stage
      outlets.tellNode(.providerStage(group: id, entry.stage))
    }
  }
}
