// Turns individual probe results into a verdict on which a failover can be based.
//
// A verdict changes only after `fall` failures or `rise` successes in a row, as in HAProxy and keepalived. There are
// three exceptions:
//
// - A decisive failure: a healthy persistent connection broke and the service refused a new one, or the connection
//   timed out and a new one got no answer either. Packet loss or a slow moment does not look like this, so the probe
//   fails at once, or as soon as the failure has outlasted `debounce`.
// - A database denies having the required role (ProbeRole).
// - At startup the first result is the verdict, because a service that was never seen healthy must not attract the
//   VIPs. Probes of a peer's service do count to `fall`, because their first failure could take the VIPs away.
//
// A flapping service must also stay healthy for a while before it passes again (HoldDown).

/// The verdict of one probe, with the `rise` and `fall` counters that change it.
package struct RiseFall: Hashable, Codable, Sendable {
  package enum State: Hashable, Codable, Sendable {
    /// No result yet.
    case unknown
    case passing
    case failing
  }

  /// A change of the verdict, with the result that caused it.
  package struct Change: Hashable, Sendable {
    package let from: State
    package let to: State
    package let result: ProbeResult
  }

  /// How many successes in a row turn failing into passing; at least 1.
  package private(set) var rise: Int
  /// How many failures in a row turn passing into failing; at least 1.
  package private(set) var fall: Int
  package private(set) var state: State
  /// The number of consecutive results that contradict the verdict. It can exceed `rise` or `fall` while a change is
  /// delayed.
  package private(set) var streak = 0
  /// The time of a decisive failure that has not changed the verdict yet. The failure must last for `debounce` to do
  /// so.
  private var crashedAt: Duration?
  private var debounce: Duration = .zero
  /// Whether a decisive failure made the probe fail, without counting to `fall`.
  package private(set) var hasBypassedFall: Bool = false
  /// How many failures came in a row, up to `fall`. A failing probe that has reached `fall` stays there.
  private var failures: Int = 0
  /// Whether even the first failing verdict needs `fall` failures. Set for probes of a peer, which could cost it its
  /// VIPs.
  package let isPatient: Bool
  /// Whether the probe checks a database's role.
  private var asksRole: Bool = false
  /// The limits of flap damping, or nil if it is off.
  package private(set) var holdDownLimits: HoldDown.Limits?
  /// The state of flap damping.
  package private(set) var holdDown = HoldDown()
  /// The outcome of the latest attempt, or nil before the first.
  package private(set) var lastOutcome: ProbeOutcome?
  /// The outcome of the latest failed attempt, or nil if none has failed.
  package private(set) var lastFailure: ProbeOutcome?
  /// When an attempt last succeeded.
  package private(set) var passedAt: Duration?
  /// When the latest attempt ended, if a stall has excused it.
  package private(set) var stalledAt: Duration?
  /// Whether a stall has excused an attempt since the last success.
  package private(set) var hasExcusedStall: Bool = false
  /// The warning, if any, of the latest attempt that succeeded or found a role.
  package private(set) var warning: String?

  /// Creates the state of a probe without results. A `rise` or `fall` below 1 is treated as 1.
  ///
  /// - Parameters:
  ///   - presumed: The initial verdict: `unknown` at startup, or `passing` for a probe that is added to a group in
  ///     service, which then needs `fall` failures to fail.
  ///   - isPatient: Whether the verdict stays unknown at startup until `fall` attempts have failed or one has passed.
  package init(
    rise: Int,
    fall: Int,
    holdDown limits: HoldDown.Limits? = nil,
    presumed: State = .unknown,
    isPatient: Bool = false
  ) {
    self.isPatient = isPatient
    self.rise = max(rise, 1)
    self.fall = max(fall, 1)
    holdDownLimits = limits
    state = presumed
  }

  /// Records one result, and returns the change of the verdict if it causes one. An attempt that could not be made is
  /// only stored as `lastOutcome`; it neither extends nor ends a streak.
  ///
  /// - Parameters:
  ///   - now: A monotonic time with any origin.
  ///   - isExcused: Whether a failure is counted but may not change the verdict yet.
  package mutating func record(_ result: ProbeResult, at now: Duration, isExcused: Bool = false) -> Change? {
    lastOutcome = result.outcome
    stalledAt = nil
    guard result.outcome.isEvidence else { return nil }
    let succeeded = result.outcome.isSuccess
    if succeeded || result.evidence != nil { warning = result.warning }
    if succeeded {
      passedAt = now
      hasExcusedStall = false
    } else {
      lastFailure = result.outcome
    }
    holdDown.note(isSuccess: succeeded, at: now)

    let isDecisive: Bool = result.isDecisive || asksRole && result.outcome.deniesRole
    if state != .failing || failures < fall { failures = succeeded ? 0 : failures + 1 }
    crashedAt = succeeded || state != .passing ? nil : crashedAt ?? (isDecisive ? now : nil)
    let needed: Int
    switch state {
    case .unknown: needed = isPatient && !succeeded && !isDecisive ? fall : 1
    case .passing where succeeded, .failing where !succeeded:
      streak = 0
      return nil
    // The debounce allows for a restart, so it does not apply to a database that is up and reports another role.
    case .passing where isExcused || result.evidence == nil && debounceEnds.map({ now < $0 }) == true: needed = .max
    case .passing: needed = crashedAt == nil ? fall : 1
    case .failing: needed = rise
    }
    streak += 1
    guard streak >= needed, !succeeded || holdDown.remaining(holdDownLimits, at: now) == .zero else { return nil }
    let old = state
    state = succeeded ? .passing : .failing
    (streak, hasBypassedFall) = (0, crashedAt.take() != nil)
    if succeeded { failures = 0 }
    // A service that fails before its first verdict is starting, not flapping.
    if old != .unknown || succeeded { holdDown.changed(to: succeeded, holdDownLimits, at: now) }
    return Change(from: old, to: state, result: result)
  }

  /// Discards a failure that a stall overlapped, and returns true. It does so only once between two successes, since a
  /// host that keeps stalling would otherwise never fail.
  package mutating func excuseStall(_ outcome: ProbeOutcome, at now: Duration) -> Bool {
    guard !hasExcusedStall else { return false }
    hasExcusedStall = true
    stalledAt = now
    lastOutcome = outcome
    return true
  }

  /// Notes an attempt that a full service has turned away. It is seen to serve its clients, which counts as a success
  /// against earlier attempts that got no answer, and says nothing against a wrong answer.
  package mutating func excuseFull(_ result: ProbeResult, at now: Duration) -> Change? {
    defer { lastOutcome = result.outcome }
    stalledAt = nil
    let isInDoubt: Bool = state == .failing || streak > 0
    if isInDoubt, let lastFailure, !lastFailure.isTooManyConnections,
      ![.timeout, .reset, .closed, .refused].contains(ProbeVerdict(lastFailure))
    {
      return nil
    }
    return record(ProbeResult(outcome: .passed(.zero), warning: warning), at: now)
  }

  /// When the pending decisive failure will have outlasted `debounce`, or nil if none is pending.
  package var debounceEnds: Duration? { crashedAt.map { $0 + debounce } }

  /// Whether the probe is failing because of a decisive failure, and has not yet had `fall` failures in a row.
  package var awaitsFall: Bool { hasBypassedFall && failures < fall }

  /// Applies new settings and keeps the verdict. The current streak restarts if `rise` or `fall` changed.
  package mutating func reconfigure(rise: Int, fall: Int, holdDown limits: HoldDown.Limits? = nil) {
    holdDownLimits = limits
    guard (rise, fall) != (self.rise, self.fall) else { return }
    self.rise = max(rise, 1)
    self.fall = max(fall, 1)
    streak = 0
  }

  /// Creates the state of a probe without results, using the specification's `rise`, `fall` and hold-down.
  package init(_ specification: ProbeSpecification, presumed: State = .unknown, isPatient: Bool = false) {
    self.init(
      rise: specification.rise,
      fall: specification.fall,
      holdDown: specification.holdDown,
      presumed: presumed,
      isPatient: isPatient
    )
    (asksRole, debounce) = (specification.kind.asksRole, specification.verdictDebounce)
  }

  /// Applies the specification's `rise`, `fall`, hold-down and debounce, and keeps the verdict.
  package mutating func reconfigure(_ specification: ProbeSpecification) {
    reconfigure(rise: specification.rise, fall: specification.fall, holdDown: specification.holdDown)
    (asksRole, debounce) = (specification.kind.asksRole, specification.verdictDebounce)
  }

  /// Returns how much longer flap damping keeps the probe failing although it has reached `rise`, or nil if it does
  /// not.
  package func heldDown(at now: Duration) -> Duration? {
    guard state == .failing, streak >= rise else { return nil }
    let remaining = holdDown.remaining(holdDownLimits, at: now)
    return remaining > .zero ? remaining : nil
  }

  /// The verdict as a heartbeat carries it. A failing probe reports its latest failure, even while it is recovering.
  package var verdict: ProbeVerdict {
    switch state {
    case .unknown: .unknown
    case .passing: lastOutcome == nil ? .unknown : .passed
    case .failing: lastFailure.map(ProbeVerdict.init) ?? .unknown
    }
  }
}

extension RiseFall.State: CustomStringConvertible {
  package var description: String {
    switch self {
    case .unknown: "unknown"
    case .passing: "passing"
    case .failing: "failing"
    }
  }
}
