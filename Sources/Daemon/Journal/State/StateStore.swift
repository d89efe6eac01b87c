// State for the agent's next incarnation, written soon after each change.

import Base
import Control
import Election
import Heartbeats
import NIOCore
import Settings

/// Keeps the state file. Any thread may call it; the work is done on its loop.
package final class StateStore: Sendable {
  /// Writes the file without holding up the caller, and then says whether it is written.
  package typealias Write = @Sendable (StateFile, _ completion: @escaping @Sendable (Bool) -> Void) -> Void

  private struct State {
    var file: StateFile
    var lastServed: LastServed
    var isChanged = false
    /// The names of all groups, including removed ones, since a term may be reported after its group was removed.
    var groups: [WireID: String] = [:]
    /// The callers that wait for the next write to succeed.
    var waiting: [@Sendable () -> Void] = []
  }

  private let eventLoop: any EventLoop
  private let state: NIOLoopBoundBox<State>
  private let write: Write
  /// Many terms change together when many groups move; they are written once.
  private let debouncer: Debouncer
  private static let delay: TimeAmount = .milliseconds(50)
  /// Delays a write by a millisecond for each group, since encoding a large file would compete with their move.
  private let moveDebouncer: Debouncer
  private static let longestDelay: TimeAmount = .seconds(2)
  /// Repeats a failed write, since a full disk may have room again later.
  private let retry: Debouncer
  static let retryDelay: TimeAmount = .seconds(5)

  /// - Parameter file: What an earlier incarnation left.
  package init(_ file: StateFile, on eventLoop: any EventLoop, write: @escaping Write) {
    self.eventLoop = eventLoop
    self.write = write
    state = .makeBoxSendingValue(
      State(file: file, lastServed: LastServed(file.lastServed ?? [:])),
      eventLoop: eventLoop
    )
    debouncer = Debouncer(Self.delay, on: eventLoop)
    moveDebouncer = Debouncer(Self.delay, on: eventLoop)
    retry = Debouncer(Self.retryDelay, on: eventLoop)
  }

  /// Applies a configuration. Its addresses, routes and rules are written at once, because they may soon be installed.
  package func configure(_ settings: ClusterSettings) {
    change(at: .now) { state in
      let former = state.file
      for group in settings.groups { state.groups[WireID(name: group.name)] = group.name }
      state.file.addresses = settings.groups.flatMap(\.virtualAddresses).map { StateFile.Address($0) }
      // The roles of removed groups are dropped, since a later group of the same name may follow another database.
      let names = Set(settings.groups.map(\.name))
      state.file.roles = state.file.roles?.filter { names.contains($0.key) }
      state.file.handoverOnly = state.file.handoverOnly?.filter { names.contains($0.key) }
      for name in state.file.ownedGroups.subtracting(names) { state.file[ownerOf: name] = OwnerRecord() }
      state.file.sharedFailures = state.file.sharedFailures?.filter { names.contains($0.key) }
      state.file.routing = settings.resources.map(\.description)
      state.lastServed.configure(
        local: settings.node.name,
        nodes: Set(settings.nodes.map(\.name)),
        groups: Set(settings.groups.filter { !$0.delivery.isAnycast }.map(\.name))
      )
      return state.file != former
    }
  }

  /// Keeps the highest term known of a group.
  package func keepTerm(_ term: UInt64, of group: WireID) {
    change(at: .afterMoves) { state in
      guard let name = state.groups[group], term > state.file.terms[name] ?? 0 else { return false }
      state.file.terms[name] = term
      return true
    }
  }

  package func keepOwner(_ record: OwnerRecord, of group: WireID) {
    change(at: .afterMoves) { state in
      guard let name = state.groups[group] else { return false }
      return exchange(&state.file[ownerOf: name], with: record) != record
    }
  }

  /// Stores the names of a group's probes whose failure all nodes share; an empty list removes the record.
  package func keepSharedFailures(_ probes: [String], of group: WireID) {
    keep(probes.isEmpty ? nil : probes, of: group, in: \.sharedFailures, at: .afterMoves)
  }

  /// Stores the change of master that a journal record describes, if any.
  package func keepMasters(from record: EventRecord) { change(at: .afterMoves) { $0.lastServed.take(record) } }

  /// When a node was last master of a group. To be called on the store's loop.
  package func lastServed(_ group: String, by node: String) -> Timestamp? {
    state.value.lastServed.entries[group]?.times[node]
  }

  /// Stores the role history of a group's database. It is written at once, so that a crash cannot lose a promotion.
  package func keepRole(_ memory: RoleMemory, of group: WireID) {
    keep(memory == RoleMemory() ? nil : StoredRole(memory), of: group, in: \.roles, at: .now)
  }

  /// Stores the `handover-only` list that is in force for a group.
  package func keepHandoverOnly(_ record: HandoverOnlyRecord?, of group: WireID) {
    keep(record.map { StoredHandoverOnlyList($0) }, of: group, in: \.handoverOnly, at: .afterMoves)
  }

  /// Stores the longest heartbeat interval of any node, and calls `didSave` on some thread when it is on the disk. It is
  /// written at once, because that node's lease is about to grow.
  package func keepInterval(_ interval: Duration, didSave: @escaping @Sendable () -> Void) {
    change(at: .now) { state in
      state.file.longestIntervalMicroseconds = interval.nanoseconds / 1000
      state.waiting.append(didSave)
      return true
    }
  }

  /// Stores which configurations this node has replaced, and whether its own is outdated.
  package func keepFiles(_ history: FileHistory) {
    change(at: .now) { exchange(&$0.file.configurations, with: history) != history }
  }

  /// Keeps the names of the nodes on which all agree.
  package func keepVoters(_ names: [String]) {
    change(at: .soon) { state in
      guard names != state.file.voters else { return false }
      state.file.voters = names
      return true
    }
  }

  /// Keeps whether the node is in maintenance, and until when.
  package func keepMaintenance(_ on: Bool, until: Timestamp?) {
    change(at: .now) { state in
      state.file.isInMaintenance = on
      state.file.maintenanceUntil = until
      state.file.maintenanceMilliseconds = until.map { ($0 - .now).nanoseconds / 1_000_000 }
      return true
    }
  }

  /// Stores the incarnation of the running agent and the host's boot ID.
  package func keepAgent(_ incarnation: UInt64) {
    change(at: .now) { state in
      state.file.agent = StateFile.Agent(incarnation: incarnation, hostBoot: AliveMark.presentBoot)
      return true
    }
  }

  /// Keeps which servers are to get no new connections.
  package func keepDrainedServers(_ drains: [DrainedServer]) {
    change(at: .now) { state in
      guard drains != state.file.drains else { return false }
      state.file.drains = drains
      return true
    }
  }

  /// Writes any pending change, and then calls `completion`.
  package func close(completion: @escaping @Sendable () -> Void) {
    eventLoop.execute { [self] in
      writeIfChanged()
      completion()
    }
  }

  private enum Moment { case now, soon, afterMoves }

  /// Sets a group's entry in one of the file's tables, or removes it if `value` is nil.
  private func keep<Value: Equatable & Sendable>(
    _ value: Value?,
    of group: WireID,
    in table: any WritableKeyPath<StateFile, [String: Value]?> & Sendable,
    at moment: Moment
  ) {
    change(at: moment) { state in
      guard let name = state.groups[group] else { return false }
      var all: [String: Value] = state.file[keyPath: table] ?? [:]
      all[name] = value
      return exchange(&state.file[keyPath: table], with: all) != all
    }
  }

  /// - Parameter change: Modifies the state, and returns whether anything has changed.
  private func change(at moment: Moment, _ change: @escaping @Sendable (inout State) -> Bool) {
    eventLoop.execute { [self] in
      guard change(&state.value) else { return }
      state.value.isChanged = true
      switch moment {
      case .now: writeIfChanged()
      case .soon: debouncer.schedule { [self] in writeIfChanged() }
      case .afterMoves:
        let delay: TimeAmount = min(.milliseconds(Int64(state.value.groups.count)), Self.longestDelay)
        moveDebouncer.schedule(atLeast: delay) { [self] in writeIfChanged() }
      }
    }
  }

  private func writeIfChanged() {
    guard state.value.isChanged else { return }
    state.value.isChanged = false
    let entries: [String: LastServed.Entry] = state.value.lastServed.entries
    state.value.file.lastServed = entries.isEmpty ? nil : entries
    let waiting: [@Sendable () -> Void] = exchange(&state.value.waiting, with: [])
    write(state.value.file) { [self] isWritten in
      for didSave in waiting where isWritten { didSave() }
      guard !isWritten else { return }
      eventLoop.execute { [self] in
        state.value.waiting += waiting
        state.value.isChanged = true
        retry.schedule { [self] in writeIfChanged() }
      }
    }
  }
}

extension StateFile {
  /// The stored state in the form with which a node starts.
  ///
  /// - Parameter now: The present moment by the node's clock, which does not outlive the host's boot.
  package func memory(at now: Instant) -> Node.Memory {
    var memory = Node.Memory(
      terms: Dictionary(terms.map { (WireID(name: $0.key), $0.value) }, uniquingKeysWith: max),
      maintenance: Maintenance(isOn: isInMaintenance, until: maintenanceLeft.map { now + $0 }),
      interval: longestIntervalMicroseconds.map { .microseconds($0) },
      voters: voters.map(Set.init)
    )
    memory.files = configurations ?? FileHistory()
    for group in ownedGroups { memory.owners[WireID(name: group)] = self[ownerOf: group] }
    for (group, probes) in sharedFailures ?? [:] { memory.sharedFailures[WireID(name: group)] = probes }
    for (group, role) in roles ?? [:] { memory.roles[WireID(name: group)] = role.memory }
    for (group, list) in handoverOnly ?? [:] { memory.handoverOnly[WireID(name: group)] = list.record }
    return memory
  }

  /// Remaining maintenance by the wall clock, capped at its value when written; nil if indefinite.
  private var maintenanceLeft: Duration? {
    let left = [maintenanceUntil.map { $0 - .now }, maintenanceMilliseconds.map { .milliseconds($0) }].compactMap { $0 }
    return left.min().map { min(max($0, .zero), .seconds(ControlProtocol.maximumMaintenance)) }
  }
}
