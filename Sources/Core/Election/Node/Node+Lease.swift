// The lease of the whole node: it begins with the first group that is taken, is renewed with each heartbeat, and its
// loss makes the node let go of everything.

import Base
import Settings

extension Node {
  /// Begins or ends the lease as groups have come or gone.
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

  /// Opens the gate for the groups that were taken in this turn and cannot wait for the kernel's answer.
  func openGatesEarly(_ turn: inout Turn) {
    guard let ends = lease.runningEnd else { return }
    for case .addAddresses(let id, _, _) in turn.outbox.effects {
      guard let position = index(of: id), groups[position].opensGateEarly else { continue }
      turn.outbox.effects.append(.openGate(groups[position].settings.virtualAddresses, until: ends))
    }
  }

  /// Speaks to all, before a lease is begun or something is opened under it, when so little is left of what the last
  /// heartbeat gave that the kernel, which counts in whole ticks, might end it before the next: only at the shortest
  /// intervals.
  mutating func lengthenLease(_ turn: inout Turn, using generator: inout some RandomNumberGenerator) {
    guard let ends = lease.ends, turn.now < ends, ends - turn.now < Timing.kernelTick * 2,
      counters.contains(.needsLease)
    else {
      return
    }
    sendHeartbeat(&turn, using: &generator)
  }

  /// Renews the lease, and with it what the kernel knows of it: with a regular heartbeat, counted from the moment at
  /// which that was written, but only once everybody was sent it. An agent that hangs on the way leaves peers that
  /// count from the heartbeat before, and so does its kernel then.
  mutating func renewLease(_ turn: inout Turn) {
    // A group that was just taken begins a lease of its own.
    lease.renew(.node, until: turn.now + Timing(interval: rhythm).heldLease)
    guard lease.isRunning else { return }
    turn.outbox.effects.append(.renewLease(.node, until: lease.ends ?? turn.now))
    let lifetime: AddressLifetime = addressLifetime
    guard lease.isRefreshDue(at: turn.now, every: lifetime.refresh) else { return }
    let held = groups.indices.flatMap { groups.ask($0) { $0.isHolding ? $0.servable : $0.drained } }
    let next = lease.takeRefresh(of: held.count, atOnce: lifetime.atOnce, at: turn.now)
    if !next.isEmpty { turn.outbox.effects.append(.refreshAddresses(Array(held[next]))) }
  }

  /// Gives what is held the new lifetime at once, when new settings have made refreshes too rare for the former one.
  /// That comes before any new addresses, which may keep the kernel busy for seconds.
  func refreshAddresses(given former: AddressLifetime, _ turn: inout Turn) {
    guard lease.isRunning, former.isTooShort(forPaceOf: addressLifetime) else { return }
    let addresses: [VirtualAddress] = (held + draining).flatMap { $0.addresses }
    if !addresses.isEmpty { turn.outbox.effects.append(.refreshAddresses(addresses)) }
  }

  /// Lets go of everything: nothing may be answered for any more.
  mutating func leaseLost(_ loss: LeaseLoss, _ turn: inout Turn) {
    guard lease.isRunning else { return }
    // The kernel had closed the gate when the answers came.
    if loss == .quorumExpired { return stepDownWithoutMajority(&turn) }
    turn.outbox.journal(.leaseLost(loss))
    switch loss {
    case .quorumExpired: break
    case .expired:
      // It may have been noticed already.
      if !health.isNoted { holdDown(at: turn.now) }
      if counters.contains(.needsLease) { health.leaseLosses.note(at: turn.now) }
      updateAll(&turn) { $0.stepDown(because: .leaseExpired, &$1) }
    case .refused(let cause):
      updateAll(&turn) { $0.leaseRefused(cause, &$1) }
    }
  }

  // MARK: The guardian

  /// Orders the updates to the lease, the guardian and the peers, so that an agent that is killed, stopped or late in
  /// between leaves none of them with too long a lease:
  ///
  /// 1. what was decided under a lease is void once that has run out, unless it says that all is given up,
  /// 2. the guardian has the obituaries, written in advance for the heartbeats that follow, by the lease as it stood,
  /// 3. the peers hear from this node, and the kernel's lease is renewed after that,
  /// 4. the guardian hears of the new lease last.
  mutating func seal(_ turn: inout Turn) {
    turn.outbox.effects.joinGateChanges()
    if lease.ends != turn.former.ends, let ends = lease.ends {
      turn.outbox.effects.append(.beat(until: ends, isHolding: lease.isRunning))
    }
    if let first = turn.outbox.effects.firstIndex(where: \.isSending) {
      var before = obituaries(for: turn)
      if !before.isEmpty, let ends = turn.former.ends ?? lease.ends {
        before.append(.beat(until: ends, isHolding: lease.isRunning))
      }
      if turn.former.isRunning, lease.isRunning, let ends = turn.former.ends { before.append(.limit(until: ends)) }
      turn.outbox.effects.insert(contentsOf: before, at: first)
    }
    if lease != turn.former {
      turn.outbox.effects.insert(.allowAddresses(until: lease.isRunning ? lease.ends : nil), at: 0)
    }
  }

  /// The obituaries for every path on which something is about to be said of groups. An agent that dies in the middle
  /// of that leaves one that no peer takes for outdated. That it is newer than what was sent does no harm, since it
  /// speaks of the guardian's deed and not of the agent's.
  private func obituaries(for turn: Turn) -> [Effect] {
    guard !hasLeft else { return [] }
    var spoken: Set<PeerPath> = []
    for case .send(let heartbeat, let peer) in turn.outbox.effects where !heartbeat.groups.isEmpty {
      spoken.insert(PeerPath(peer: peer, path: heartbeat.path))
    }
    return sessions.filter { $0.bootID != nil }.flatMap { session in
      session.paths.indices.filter { spoken.contains(PeerPath(peer: session.node, path: UInt8($0))) }.map { path in
        var heartbeat = blankHeartbeat
        session.stampObituary(&heartbeat, path: path, at: schedule.stamp(at: turn.now))
        return .obituary(heartbeat, to: session.node)
      }
    }
  }

  private struct PeerPath: Hashable {
    let peer: Int
    let path: UInt8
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
