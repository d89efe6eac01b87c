// Manages the node lease. It begins when the node takes its first group and is renewed with each heartbeat. A node that
// loses the lease releases all its groups.

import Base
import Settings

extension Node {
  /// Begins the node lease when the first group needs it, and ends it when no group does.
  mutating func reviewLease(_ turn: inout Turn) {
    let isNeeded = counters.contains(.needsLease)
    guard isNeeded != lease.isRunning else { return }
    if isNeeded {
      lease.begin(at: turn.now, leaseTiming)
      turn.outbox.effects.append(.beginLease(.node, until: lease.ends ?? turn.now))
    } else {
      lease.end(.node)
    }
  }

  /// Opens the gate for the groups that were taken in this turn and cannot wait for the kernel's answer. Their VIPs are
  /// added after that, since another thread adds them while this one may be preempted.
  mutating func openGatesEarly(_ turn: inout Turn) {
    guard let ends = lease.runningEnd else { return }
    for place in turn.outbox.effects.indices.reversed() {
      guard case .addAddresses(let id, _, _) = turn.outbox.effects[place], let position = index(of: id),
        groups.ask(position, { $0.opensGateEarly })
      else { continue }
      let addition: Effect = turn.outbox.effects.remove(at: place)
      turn.outbox.effects += [.openGate(groups[position].settings.virtualAddresses, until: ends), addition]
    }
  }

  /// Sends an early heartbeat to renew a lease with less than two kernel ticks left, before the lease is installed or
  /// the gate is opened under it. The kernel counts whole ticks, and might otherwise end the lease before the next
  /// heartbeat. This happens only at the shortest intervals.
  mutating func lengthenLease(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard let ends = lease.ends, turn.now < ends, ends - turn.now < Timing.kernelTick * 2,
      counters.contains(.needsLease)
    else {
      return
    }
    sendHeartbeat(&turn, using: &generator)
  }

  /// Renews the node lease, in the kernel too, and refreshes the VIPs' lifetimes when due. The lease counts from when
  /// the regular heartbeat was built, but is renewed only after that heartbeat was sent to all peers. If the agent
  /// hangs in between, both its peers and its kernel count from the previous heartbeat.
  mutating func renewLease(_ turn: inout Turn) {
    // The end advances even while no lease is running, because a newly taken group begins its lease with that end.
    lease.renew(.node, until: turn.now + Timing(interval: rhythm).heldLease)
    guard lease.isRunning else { return }
    turn.outbox.effects.append(.renewLease(.node, until: lease.ends ?? turn.now))
    let lifetime: AddressLifetime = addressLifetime
    guard lease.isRefreshDue(at: turn.now, every: lifetime.refresh) else { return }
    let held = groups.indices.flatMap { groups.ask($0) { $0.isHolding ? $0.servable : $0.drained } }
    let next = lease.takeRefresh(of: held.count, atOnce: lifetime.atOnce, at: turn.now)
    if !next.isEmpty { turn.outbox.effects.append(.refreshAddresses(Array(held[next]))) }
  }

  /// Refreshes the lifetimes of all held VIPs at once if new settings make refreshes too rare for the `former`
  /// lifetime. This must precede adding new addresses, which may keep the kernel busy for seconds.
  func refreshAddresses(given former: AddressLifetime, _ turn: inout Turn) {
    guard lease.isRunning, former.isTooShort(forPaceOf: addressLifetime) else { return }
    let addresses: [VirtualAddress] = (held + draining).flatMap { $0.addresses }
    if !addresses.isEmpty { turn.outbox.effects.append(.refreshAddresses(addresses)) }
  }

  /// Releases the groups that depended on the lost lease, since the node may no longer serve their VIPs.
  mutating func leaseLost(_ loss: LeaseLoss, _ turn: inout Turn) {
    guard lease.isRunning else {
      // A backup hung within its last turn. An old master may have taken back a group whose release is still queued.
      guard loss == .expired else { return }
      if !health.isNoted { turn.outbox.journal(.late(turn.now - (health.lastTurn ?? turn.now))) }
      return holdDown(&turn)
    }
    // The votes arrived after the kernel had closed the gate, so only the groups that need a majority are released.
    if loss == .quorumExpired { return stepDownWithoutMajority(&turn) }
    turn.outbox.journal(.leaseLost(loss))
    switch loss {
    case .quorumExpired: break
    case .expired:
      if counters.contains(.needsLease) { health.leaseLosses.note(at: turn.now) }
      holdDown(&turn) { $0.stepDown(because: .leaseExpired, &$1) }
    case .refused(let cause):
      updateAll(&turn) { $0.leaseRefused(cause, &$1) }
      // That evaluation may have taken another group, for which the kernel must be asked anew.
      lease.end(.node)
      lease.end(.quorum)
    }
  }

  // MARK: The guardian

  /// Orders the turn's effects so that an agent that is killed, stopped or late between any two of them leaves neither
  /// the kernel, the guardian nor a peer with too long a lease:
  ///
  /// 1. Effects decided under a lease are void once it has expired, unless they announce that everything is released.
  /// 2. The guardian gets the death notices for the heartbeats that follow, together with the old lease.
  /// 3. The heartbeats are sent, and then the kernel's lease is renewed.
  /// 4. The guardian learns of the new lease last. If the old one is over by then, a backup too counts as late.
  mutating func seal(_ turn: inout Turn) {
    turn.outbox.effects.joinGateChanges()
    var limit: [Effect] = []
    // An end that had passed before this turn was handled by `noticeLateness`, unless the lease still runs.
    if let ends = turn.former.ends, turn.now < ends || turn.former.isRunning && lease.isRunning {
      limit = [.limit(until: ends)]
    }
    if lease.ends != turn.former.ends, let ends = lease.ends {
      if !lease.isRunning { turn.outbox.effects += limit }
      turn.outbox.effects.append(.beat(until: ends, isHolding: lease.isRunning))
    }
    if let first = turn.outbox.effects.firstIndex(where: \.isSending) {
      var before = obituaries(for: turn)
      if !before.isEmpty, let ends = turn.former.ends ?? lease.ends {
        before.append(.beat(until: ends, isHolding: lease.isRunning))
      }
      if lease.isRunning { before += limit }
      turn.outbox.effects.insert(contentsOf: before, at: first)
    }
    if lease != turn.former {
      turn.outbox.effects.insert(.allowAddresses(until: lease.isRunning ? lease.ends : nil), at: 0)
    }
  }

  /// Returns a death notice for each path on which group records are about to be sent. If the agent dies while sending,
  /// the guardian thus has a notice that no peer rejects as outdated. A notice that is newer than the last heartbeat
  /// sent does no harm, because it reports the guardian's cleanup and not the agent's state.
  private func obituaries(for turn: Turn) -> [Effect] {
    guard !hasLeft else { return [] }
    var spoken: Set<PeerPath> = []
    for case .send(let heartbeat, let peer) in turn.outbox.effects where !heartbeat.groups.isEmpty {
      spoken.insert(PeerPath(peer: peer, path: Int(heartbeat.path)))
    }
    return sessions.filter { $0.bootID != nil }.flatMap { session in
      session.paths.indices.filter { spoken.contains(PeerPath(peer: session.node, path: $0)) }.map { path in
        var heartbeat = blankHeartbeat
        session.stampObituary(&heartbeat, path: path, at: schedule.stamp(at: turn.now))
        return .obituary(heartbeat, to: session.node)
      }
    }
  }
}

extension Effect {
  fileprivate var isSending: Bool {
    switch self {
    case .send, .advertise: true
    default: false
    }
  }
}
