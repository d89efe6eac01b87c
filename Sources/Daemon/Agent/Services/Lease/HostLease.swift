// Enforces the node's lease in the kernel: the node's decisions become the gate in nf_tables, and the kernel's answers
// become the node's inputs.
//
// Every timeout sent to the kernel is the time left until the end that the node decided on, so a delay, whether a busy
// loop or a night's suspend, only shortens it. A tick is added, because the kernel rounds down twice (Election,
// `Timing.gateTime`).

import Base
import ControlServer
import Election
import Journal
import LinuxNetwork
import Settings
import System

/// Maintains the gate, the nf_tables rules that block the VIPs when the lease expires. Used on the heartbeat loop only.
final class HostLease {
  let state: GateState
  let renewer: LeaseRenewer
  /// Whether the previous agent's gate was still installed. A clean stop removes it, and so does a reboot.
  private(set) var wasLeftBehind = false
  /// Nil if the gate is off or unavailable, and after the node has left.
  private var gate: LeaseGate?
  private var others: OtherGates?
  /// Nil if the gate is on, or if nf_tables is unavailable.
  private var unused: UnusedGates?
  private let journal: JournalService
  private let timePerAddress: Duration
  /// The configured addresses, less the host's own, which the gate must never block.
  private var guarded: GuardedAddresses { configured.without(spared) }
  private var configured = GuardedAddresses([])
  private var spared: Set<VirtualAddress> = []
  /// The VIPs that the gate lets through while the lease is valid.
  private var held: Set<VirtualAddress> = []
  /// The VIPs that were switched to draining, and have not been opened or closed since.
  private var draining: Set<VirtualAddress> = []
  /// Whether the gate has its rules for draining only for a default drain, after which it loses them again.
  private var hasTemporaryDrainRules: Bool = false
  /// When each lease ends, as it was last begun or renewed; nil before that.
  private var ends = PerLease<Instant?>(nil)
  /// When the installed rules may next be compared with the expected ones.
  private var pace: ReviewPace = .gate

  /// Installs the gate, closed, if the configuration enables it and the kernel supports it.
  ///
  /// - Parameters:
  ///   - timePerAddress: How much of the lease must be left for each address in a change of the gate. A slow host takes
  ///     a fifth of the default.
  ///   - open: Opens the kernel's tables.
  init(
    _ settings: ClusterSettings,
    _ journal: JournalService,
    timePerAddress: Duration = .microseconds(50),
    open: ((ClusterSettings) throws(LeaseGateError) -> LeaseGate) = { settings throws(LeaseGateError) in
      try LeaseGate(name: settings.gateName, sendingPackets: settings.isGated)
    }
  ) {
    (self.journal, self.timePerAddress) = (journal, timePerAddress)
    let renewer = LeaseRenewer(journal)
    self.renewer = renewer
    guard settings.isGated else {
      (state, gate) = (.off, nil)
      unused = (try? open(settings)).map { UnusedGates($0, settings) }
      return
    }
    do throws(LeaseGateError) {
      let gate = try open(settings)
      wasLeftBehind = gate.isInstalled
      let addresses: GuardedAddresses = try renewer.install(gate, around: settings.guardedAddresses)
      (state, self.gate, configured) = (.on, gate, addresses)
      others = OtherGates(gate)
    } catch {
      (state, gate) = (.unavailable("\(error)"), nil)
      unused = (try? open(settings)).map { UnusedGates($0, settings) }
      journal.warn("there is no lease gate: \(error); split brain is possible if both agent and guardian hang")
    }
  }

  // MARK: What the node asks for

  /// Begins a node lease with no VIPs open, or a quorum lease for the held VIPs. Returns nil if that succeeded in time.
  func begin(_ kind: LeaseKind = .node, until: Instant) -> LeaseLoss? {
    ends[kind] = nil
    if kind == .node { held = [] }
    return attempt(kind, until: until) { [held] (gate, time) throws(LeaseGateError) in
      try gate.begin(kind, holding: Array(held), for: time)
    }
  }

  /// Renews a lease. Returns nil on success, or how the lease was lost.
  func renew(_ kind: LeaseKind = .node, until: Instant) -> LeaseLoss? {
    attempt(kind, until: until) { (gate, time) throws(LeaseGateError) in try renewer.renew(kind, of: gate, for: time) }
  }

  /// Opens the gate for these VIPs. Returns nil on success, or how the lease was lost.
  func open(_ addresses: [VirtualAddress], until: Instant) -> LeaseLoss? {
    let guarded = guarded
    let new = addresses.filter { guarded.contains($0) && (held.insert($0).inserted || draining.contains($0)) }
    draining.subtract(addresses)
    return attemptOnce(until: until) { (gate, time) throws(LeaseGateError) in
      try gate.open(new, for: time, most: portion(until: until))
    }
  }

  /// Lets only TCP through to these VIPs, even if an expired lease had closed them. Returns nil on success.
  func drain(_ addresses: [VirtualAddress]) -> LeaseLoss? {
    guard gate != nil else { return .refused("a drain needs the lease gate") }
    if !configured.mayDrain, let end = ends.node {
      (configured.mayDrain, hasTemporaryDrainRules) = (true, true)
      if let loss = guardAnew(until: end) { return loss }
    }
    let open: [VirtualAddress] = addresses.filter(guarded.contains)
    held.formUnion(open)
    draining.formUnion(open)
    guard let end = ends.node else { return .expired }
    // If another program has removed the gate, this restores it before the successor gets the VIPs.
    return attemptOnce(until: end) { (gate, _) throws(LeaseGateError) in try gate.drain(open) }
  }

  /// Returns how many addresses one gate update can handle before `end`. `look` handles the rest later.
  private func portion(until end: Instant) -> Int { max(Self.few, Int((end - BootClock.now) / timePerAddress)) }

  /// A gate update with up to this many addresses takes negligible time.
  static let few = 256

  func close(_ addresses: [VirtualAddress]) {
    held.subtract(addresses)
    draining.subtract(addresses)
    guard let gate else { return }
    do throws(LeaseGateError) {
      if held.isEmpty, addresses.count > Self.few { try gate.closeAll() } else { try gate.close(addresses) }
    } catch .notInstalled {
      // This is harmless: the VIPs are being removed, and the next lease operation reinstalls the gate.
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
    if addresses.mayDrain { hasTemporaryDrainRules = false }
    // The renewal timeouts are kept, because they belong to the running lease and only `retime` changes them.
    configured.timeouts = timeouts
    others = gate.map(OtherGates.init)
    unused?.reconfigure(addresses.all)
    return guardAnew(until: until) ?? loss
  }

  /// Adapts the gate's rules for renewal by packets to a new lease length.
  ///
  /// - Parameter until: When the running lease ends; nil when nothing is held.
  func retime(_ timing: Timing, until: Instant?) -> LeaseLoss? {
    guard configured.timeouts != nil else { return nil }
    configured.timeouts = RenewalTimeouts(longest: timing.gateTime, tick: LeaseGate.tick)
    return guardAnew(until: until)
  }

  /// Begins a quorum lease when a reload first requires one for held VIPs, so that they stay open until the node begins
  /// its own. It ends with the node lease, under which those VIPs are open anyway. If a quorum lease is already
  /// required, only a majority may extend it.
  private func beginFirstQuorumLease(for addresses: GuardedAddresses, until: Instant) -> LeaseLoss? {
    guard configured.elected.isEmpty, !addresses.elected.isDisjoint(with: held) else { return nil }
    return begin(.quorum, until: until)
  }

  /// Excludes the host's own addresses from the gate.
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
    // An error is ignored, because rebuilding the nftables sets below would run into it again and report it.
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

  /// Removes the gate if all VIPs are gone from the host. Otherwise the gate stays installed, closed.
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
    unused?.remove(journal)
    if hasTemporaryDrainRules, draining.isEmpty {
      (configured.mayDrain, hasTemporaryDrainRules) = (false, false)
      // If this fails, the rules stay and match nothing.
      _ = try? gate?.amend(guarded, most: portion(until: due), isHeld: held.contains)
    }
    if let gate, gate.isBehind {
      do throws(LeaseGateError) {
        try gate.catchUp(most: portion(until: due), isHeld: held.contains)
        return nil
      } catch .notInstalled {
        // Another program removed the gate, which is reinstalled below.
      } catch {
        guard held.isEmpty else { return .refused("\(error)") }
      }
    }
    guard let gate, !gate.isUndisturbed() else { return nil }
    let begun = BootClock.now
    guard pace.isDue(at: begun), let isIntact = try? gate.isIntact(guarded, holding: Array(held)) else { return nil }
    pace.reviewed(from: begun, to: BootClock.now)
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

  /// Reinstalls the gate with the held VIPs open and the remaining time of the leases.
  private func restore(_ gate: LeaseGate, for time: Duration, due: Instant) throws(LeaseGateError) {
    let quorum: Duration? = ends.quorum.map { Self.time($0 - BootClock.now) }
    try gate.restore(guarded, holding: Array(held), for: time, quorum: quorum, most: portion(until: due))
  }

  /// Whether an update failed only because another program had removed or replaced the gate. That requires a lease that
  /// is still valid, which only the clock can confirm at this point.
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

  /// Runs a gate operation that moves a lease's end to `until`. Returns nil on success, or how the lease was lost.
  private func attempt(
    _ kind: LeaseKind,
    until: Instant,
    _ operation: (LeaseGate, Duration) throws(LeaseGateError) -> Void
  ) -> LeaseLoss? {
    // The previous end matters even without a gate, because the guardian removes the VIPs once it has passed.
    let former: Instant? = ends[kind]
    ends[kind] = until
    let loss = gate.map { change($0, until: until, former, operation) } ?? expired(by: min(until, former ?? until))
    guard let loss else { return nil }
    ends[kind] = min(until, BootClock.now)
    // After the node lease is lost, a restored gate must not reopen any VIP.
    if kind == .node { held = [] }
    return loss.of(kind)
  }

  /// Runs a slow gate operation under the node lease. If the timeout must be set again, a plain renewal does that.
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
    // Another program may remove the gate several times in a row.
    for _ in 0..<Self.repairs {
      do throws(LeaseGateError) {
        return try operation(gate, time)
      } catch {
        guard isUndone(error, gate, former) else { throw error }
        // Restore the gate to its previous state, and then retry the operation.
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

  /// Converts a span to the timeout for the kernel: whole milliseconds, with a tick added.
  private static func time(_ span: Duration) -> Duration {
    .milliseconds((span + Timing.kernelTick).nanoseconds / 1_000_000)
  }
}
