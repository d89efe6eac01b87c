// The lease as this host's kernel keeps it: what the node decides becomes a gate in nf_tables, and what the kernel
// answers becomes the node's input.
//
// Every time that goes to the kernel is what is left until the end that the node decided on, so that whatever came in
// between, a busy loop or a night's suspend, only makes it shorter. A tick is added, because the kernel rounds down
// twice (Election, `Timing.gateTime`).

import Base
import ControlServer
import Election
import Journal
import LinuxNetwork
import Settings
import System

/// Keeps the gate. Used on the heartbeat loop only.
final class HostLease {
  let state: GateState
  let renewer: LeaseRenewer
  /// Whether the last agent's gate still stood. A clean stop removes it, and so does a reboot.
  private(set) var wasLeftBehind = false
  /// Nil where there is none, and once the node has left.
  private var gate: LeaseGate?
  private var others: OtherGates?
  private let journal: JournalService
  private let timePerAddress: Duration
  /// The configured addresses, less the host's own, which the gate must never block.
  private var guarded: GuardedAddresses { configured.without(spared) }
  private var configured = GuardedAddresses([])
  private var spared: Set<VirtualAddress> = []
  /// What is open while the lease lives.
  private var held: Set<VirtualAddress> = []
  /// What was switched to draining, and has not been opened or closed since.
  private var draining: Set<VirtualAddress> = []
  /// When each lease ends, as it was last begun or renewed; nil before that.
  private var ends = PerLease<Instant?>(nil)
  /// When the gate may be compared again with what it should be.
  private var nextComparison = Instant(nanoseconds: .min)

  /// Puts the gate up, closed, if the configuration wants one and the kernel has it.
  ///
  /// - Parameters:
  ///   - timePerAddress: How much of the lease must be left for each address in a change of the gate. A slow host takes
  ///     a fifth of the default.
  ///   - open: Opens the kernel's tables.
  init(
    _ settings: ClusterSettings,
    _ journal: JournalService,
    timePerAddress: Duration = .microseconds(50),
    open: ((String) throws(LeaseGateError) -> LeaseGate) = { name throws(LeaseGateError) in
      try LeaseGate(name: name, sendingPackets: true)
    }
  ) {
    (self.journal, self.timePerAddress) = (journal, timePerAddress)
    let renewer = LeaseRenewer(journal)
    self.renewer = renewer
    guard settings.isGated else {
      (state, gate) = (.off, nil)
      return
    }
    do throws(LeaseGateError) {
      let gate = try open(settings.gateName)
      wasLeftBehind = gate.isInstalled
      let addresses: GuardedAddresses = try renewer.install(gate, around: settings.guardedAddresses)
      (state, self.gate, configured) = (.on, gate, addresses)
      others = OtherGates(gate)
    } catch {
      (state, gate) = (.unavailable("\(error)"), nil)
      journal.warn("there is no lease gate: \(error); split brain is possible if both agent and guardian hang")
    }
  }

  // MARK: What the node asks for

  /// Begins a node lease with nothing held, or a quorum lease for what is held; nil when that was done in time.
  func begin(_ kind: LeaseKind = .node, until: Instant) -> LeaseLoss? {
    ends[kind] = nil
    if kind == .node { held = [] }
    return attempt(kind, until: until) { [held] (gate, time) throws(LeaseGateError) in
      try gate.begin(kind, holding: Array(held), for: time)
    }
  }

  /// Renews a lease; nil when it was still alive.
  func renew(_ kind: LeaseKind = .node, until: Instant) -> LeaseLoss? {
    attempt(kind, until: until) { (gate, time) throws(LeaseGateError) in try renewer.renew(kind, of: gate, for: time) }
  }

  /// Opens the gate; nil when the lease was still alive.
  func open(_ addresses: [VirtualAddress], until: Instant) -> LeaseLoss? {
    let guarded = guarded
    let new = addresses.filter { guarded.contains($0) && (held.insert($0).inserted || draining.contains($0)) }
    draining.subtract(addresses)
    return attemptOnce(until: until) { (gate, time) throws(LeaseGateError) in
      try gate.open(new, for: time, most: portion(until: until))
    }
  }

  /// Lets only TCP through, also for addresses that a lapse has closed; nil when that was done.
  func drain(_ addresses: [VirtualAddress]) -> LeaseLoss? {
    guard gate != nil else { return .refused("a drain needs the lease gate") }
    let open: [VirtualAddress] = addresses.filter(guarded.contains)
    held.formUnion(open)
    draining.formUnion(open)
    guard let end = ends.node else { return .expired }
    // A gate that another program has removed stops nothing, so it is put back before the successor gets the addresses.
    return attemptOnce(until: end) { (gate, _) throws(LeaseGateError) in try gate.drain(open) }
  }

  /// How many addresses a change of the gate has time for. The others are left to `look`.
  private func portion(until end: Instant) -> Int { max(Self.few, Int((end - BootClock.now) / timePerAddress)) }

  /// So many addresses take the kernel no time to speak of.
  static let few = 256

  func close(_ addresses: [VirtualAddress]) {
    held.subtract(addresses)
    draining.subtract(addresses)
    guard let gate else { return }
    do throws(LeaseGateError) {
      if held.isEmpty, addresses.count > Self.few { try gate.closeAll() } else { try gate.close(addresses) }
    } catch .notInstalled {
      // The addresses go, and the next renewal or beginning puts the gate up again.
    } catch {
      journal.warn("\(error)")
    }
  }

  /// Guards the addresses of a new configuration.
  ///
  /// - Parameter until: When the running lease ends; nil when nothing is held.
  func reconfigure(_ addresses: GuardedAddresses, until: Instant?) -> LeaseLoss? {
    let loss: LeaseLoss? = until.flatMap { beginFirstQuorumLease(for: addresses, until: $0) }
    let timeouts: RenewalTimeouts? = configured.timeouts
    // A drain may be under way, or about to begin, under the former configuration.
    let mayDrain: Bool = configured.mayDrain || addresses.mayDrain
    configured = addresses
    configured.mayDrain = mayDrain
    // They follow the lease in force, which `retime` tells.
    configured.timeouts = timeouts
    others = gate.map(OtherGates.init)
    return guardAnew(until: until) ?? loss
  }

  /// Has packets renew a lease of another length.
  ///
  /// - Parameter until: When the running lease ends; nil when nothing is held.
  func retime(_ timing: Timing, until: Instant?) -> LeaseLoss? {
    guard configured.timeouts != nil else { return nil }
    configured.timeouts = RenewalTimeouts(longest: timing.gateTime, tick: LeaseGate.tick)
    return guardAnew(until: until)
  }

  /// Keeps what is held open between the new rules, which ask for a quorum lease, and the node's beginning one. It ends
  /// with the node lease, under which those addresses are open anyway. Where anything needs one already, only a
  /// majority may lengthen it.
  private func beginFirstQuorumLease(for addresses: GuardedAddresses, until: Instant) -> LeaseLoss? {
    guard configured.elected.isEmpty, !addresses.elected.isDisjoint(with: held) else { return nil }
    return begin(.quorum, until: until)
  }

  /// Leaves addresses alone that the host has by itself.
  ///
  /// - Parameter until: When the running lease ends; nil when nothing is held.
  func spare(_ addresses: Set<VirtualAddress>, until: Instant?) -> LeaseLoss? {
    guard addresses != spared else { return nil }
    spared = addresses
    return guardAnew(until: until)
  }

  private func guardAnew(until: Instant?) -> LeaseLoss? {
    let guarded = guarded
    held = until == nil ? [] : held.filter(guarded.contains)
    let most = until.map(portion) ?? .max
    // Whatever keeps it from that is met again when the sets are made anew.
    let isAmended = (try? gate?.amend(guarded, most: most, isHeld: held.contains)) == true
    if let until {
      guard !isAmended else { return nil }
      return attemptOnce(until: until) { [held] (gate, time) throws(LeaseGateError) in
        try gate.update(guarded, holding: Array(held), for: time, most: most)
      }
    }
    do throws(LeaseGateError) {
      if isAmended {
        try gate?.end()
        try gate?.closeAll()
      } else {
        try gate?.install(guarded)
      }
      return nil
    } catch {
      return .refused("\(error)")
    }
  }

  /// Takes the gate away when nothing of the addresses is left behind it; else it stays, closed.
  func leave(isClean: Bool) {
    // A later heartbeat would otherwise restore the gate, and leave the addresses blocked for their next user.
    defer { gate = nil }
    do throws(LeaseGateError) {
      if isClean { try gate?.remove() } else { try gate?.end() }
    } catch {
      journal.warn("\(error)")
    }
  }

  // MARK: What others do to the gate

  /// Reconciles the gate: continues a change too large for one step, or reverts external changes. Call it with each
  /// heartbeat; it costs almost nothing while the ruleset is unchanged.
  ///
  /// - Parameter due: By when the next heartbeat must have been sent.
  func look(due: Instant) -> LeaseLoss? {
    if let gate, gate.isBehind {
      do throws(LeaseGateError) {
        try gate.catchUp(most: portion(until: due), isHeld: held.contains)
        return nil
      } catch .notInstalled {
        // It is put back below.
      } catch {
        guard held.isEmpty else { return .refused("\(error)") }
      }
    }
    guard let gate, !gate.isUndisturbed() else { return nil }
    let begun = BootClock.now
    guard begun >= nextComparison,
      let isIntact = try? gate.isIntact(guarded, holding: Array(held))
    else { return nil }
    // However often others change their own rules, to compare takes a fiftieth of the time at most.
    nextComparison = BootClock.now + (BootClock.now - begun) * 50
    others?.removeStale(around: guarded.all, journal)
    guard !isIntact else { return nil }
    guard let end = ends.node, BootClock.now < end else { return putBackClosed(gate, due: due) }
    journal.note(.gateRestored)
    return attemptOnce(until: end) { [self] (gate, time) throws(LeaseGateError) in
      try restore(gate, for: time, due: due)
    }
  }

  private func putBackClosed(_ gate: LeaseGate, due: Instant) -> LeaseLoss? {
    do throws(LeaseGateError) {
      try gate.install(guarded, most: portion(until: due))
      journal.note(.gateRestored)
    } catch {
      journal.warn("\(error)")
    }
    return nil
  }

  /// Puts the gate up again as it stood.
  private func restore(_ gate: LeaseGate, for time: Duration, due: Instant) throws(LeaseGateError) {
    let quorum: Duration? = ends.quorum.map { Self.time($0 - BootClock.now) }
    try gate.restore(guarded, holding: Array(held), for: time, quorum: quorum, most: portion(until: due))
  }

  /// Whether a change failed only because another program had removed or replaced the gate. The lease must have been
  /// alive, and the clock is all that vouches for that now.
  private func isUndone(_ error: LeaseGateError, _ gate: LeaseGate, _ former: Instant?) -> Bool {
    let rest = former.map { $0 - BootClock.now }
    switch error {
    case .notInstalled: return rest.map { $0 > .zero } ?? true
    case .expired:
      return GateChange.wasEndedByOthers(
        rest: rest ?? .zero,
        tick: LeaseGate.tick,
        isUndisturbed: gate.isUndisturbed(),
        isIntact: (try? gate.isIntact(guarded, holding: Array(held))) ?? true
      )
    case .unavailable, .refused: return false
    }
  }

  // MARK: The kernel's answers

  /// Moves the end of a lease.
  private func attempt(
    _ kind: LeaseKind,
    until: Instant,
    _ operation: (LeaseGate, Duration) throws(LeaseGateError) -> Void
  ) -> LeaseLoss? {
    // The guardian has taken the addresses away when the former end came, with a gate or without.
    let former: Instant? = ends[kind]
    ends[kind] = until
    let loss = gate.map { change($0, until: until, former, operation) } ?? expired(by: min(until, former ?? until))
    guard let loss else { return nil }
    ends[kind] = min(until, BootClock.now)
    // Nothing of it may be put back.
    if kind == .node { held = [] }
    return loss.of(kind)
  }

  /// The same for a change that takes its time. Where the kernel has to be asked again, a renewal will do.
  private func attemptOnce(until: Instant, _ operation: (LeaseGate, Duration) throws(LeaseGateError) -> Void)
    -> LeaseLoss?
  {
    var isDone = false
    return attempt(.node, until: until) { (gate, time) throws(LeaseGateError) in
      if isDone { try gate.renew(for: time) } else { try operation(gate, time) }
      isDone = true
    }
  }

  private func change(
    _ gate: LeaseGate,
    until: Instant,
    _ former: Instant?,
    _ operation: (LeaseGate, Duration) throws(LeaseGateError) -> Void
  ) -> LeaseLoss? {
    var change = GateChange(until: until)
    do throws(LeaseGateError) {
      while true {
        switch change.next(at: BootClock.now) {
        case .ask(let span):
          try ask(gate, Self.time(span), former, operation)
          change.answered(at: BootClock.now)
        case .close: try gate.end()
        case .done(let loss): return loss
        }
      }
    } catch .refused(let operation, let cause) {
      return .refused("\(LeaseGateError.refused(operation, cause))")
    } catch {
      return .expired
    }
  }

  private func ask(
    _ gate: LeaseGate,
    _ time: Duration,
    _ former: Instant?,
    _ operation: (LeaseGate, Duration) throws(LeaseGateError) -> Void
  ) throws(LeaseGateError) {
    // Another program may remove it several times in a row.
    for _ in 0..<Self.repairs {
      do throws(LeaseGateError) {
        return try operation(gate, time)
      } catch {
        guard isUndone(error, gate, former) else { throw error }
        // It stands again as it was before what is wanted of it.
        try restore(
          gate,
          for: ends.node.map { Self.time($0 - BootClock.now) } ?? time,
          due: former ?? BootClock.now + time
        )
        journal.note(.gateRestored)
      }
    }
    try operation(gate, time)
  }

  private static let repairs = 3

  private func expired(by end: Instant) -> LeaseLoss? { BootClock.now < end ? nil : .expired }

  /// What the kernel is asked for, in whole milliseconds and with a tick added.
  private static func time(_ span: Duration) -> Duration {
    .milliseconds((span + Timing.kernelTick).nanoseconds / 1_000_000)
  }
}
