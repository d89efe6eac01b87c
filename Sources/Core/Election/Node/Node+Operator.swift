// Handles the operator's commands: manual handovers, maintenance and stopping. Reloads are in
// Node+Reconfiguration.swift.

import Base
import Settings

extension Node {
  /// Hands a group over because an operator asks for it.
  mutating func hand(_ id: WireID, over target: String?, _ request: UInt64, isForced: Bool, _ turn: inout Turn) {
    guard index(of: id) != nil else {
      turn.outbox.effects.append(.answer(request: request, .refused("there is no such group")))
      return
    }
    let names = settingsIndex.members.names
    let node = target.flatMap { names.firstIndex(of: $0) }
    if let target, node == nil {
      let refusal = "there is no node \(target); the nodes are \(names.joined(separator: ", "))"
      turn.outbox.effects.append(.answer(request: request, .refused(refusal)))
      return
    }
    update(id, &turn) { group, pass in
      if group.takeAnsweringVIPs(id: request, to: node, isForced: isForced, &pass) == .handled { return }
      if isForced { return group.forcedHandover(id: request, to: node, &pass) }
      group.operatorHandover(id: request, to: node, &pass)
    }
  }

  mutating func setMaintenance(_ on: Bool, until: Instant?, _ turn: inout Turn) {
    if maintenance.isOn != on { turn.outbox.journal(.maintenance(on: on)) }
    maintenance = Maintenance(isOn: on, until: until)
    turn.outbox.effects.append(.keepMaintenance(on: on, until: maintenance.until))
    updateAll(&turn) { $1.tellPeers() }
  }

  /// A drill ends the default drain, before its client connects.
  mutating func noteDrill(until end: Instant?, _ turn: inout Turn) {
    health.noteDrill(until: end, at: turn.now)
    update(groups.indices.filter { groups[$0].isDraining }, &turn)
  }

  // MARK: Leaving

  mutating func leave(isHurried: Bool, _ turn: inout Turn) {
    guard !isLeaving || isHurried && !shutdown.isHurried else { return }
    let timeout = groups.map(\.settings.hookTimeout).max() ?? .zero
    let planned: Duration = settings.groups.map(Pacer.plannedPrice).reduce(.zero, +)
    let pacing: Duration = Pacer.delay(of: .handover, settings.groups.map(\.safety)) + planned
    let drain: Duration = isHurried ? .zero : settings.groups.compactMap(\.delivery.drainOrOverlap).max() ?? .zero
    let deadline: Instant = turn.now + Self.leaveTime + timeout + pacing + drain
    shutdown = .under(deadline: min(deadline, stopDeadline ?? deadline), isHurried: isHurried)
    updateAll(&turn)
  }

  /// Completes a shutdown once the node holds no group and all its handovers have finished, or the deadline has passed.
  mutating func reviewShutdown(_ turn: inout Turn) {
    guard let deadline = stopDeadline else { return }
    guard !counters.contains(.isOwed) || turn.now >= deadline else { return }
    shutdown = .done
    // Retry removing the VIPs that are still held, before the shutdown notice goes out.
    let context: Context = context(at: turn.now)
    for index in groups.indices where groups[index].isMaster {
      groups[index].withPass(context, &turn.outbox) { _ = $0.withdraw($0.settings.virtualAddresses, &$1) }
    }
    for index in groups.indices { groups[index].withPass(context, &turn.outbox) { $0.endDrain(.deadline, &$1) } }
    // The shutdown notice is sent three times, because the agent exits and cannot repeat a lost one later.
    for _ in 0..<3 {
      for index in sessions.indices { sendAll(to: index, flags: .leaving, &turn) }
    }
    turn.outbox.effects.append(.left)
  }

  /// The longest that a shutdown may take, not counting the hooks and drains that it waits for.
  static let leaveTime: Duration = .seconds(3)
}
