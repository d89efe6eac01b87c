// Probe failures that do not count yet, because a hook may have caused them or `debounce` has not run out. When that
// time is over, the probe runs at once and its result decides, since the service may have returned meanwhile.

import Base
import Health

/// The failures of a group's probes that do not count yet, because of a hook's grace period or `debounce`.
struct Reprieves: Hashable, Codable, Sendable {
  private struct Reprieve: Hashable, Codable {
    var grace: HookGrace?
    /// The end of the wait for which the probe has already been rerun, so that each end causes only one rerun.
    var confirmed: Instant?
  }

  private var probes: [String: Reprieve] = [:]
  /// The period in which failures that peers report are ignored because of a hook; nil if none is being ignored.
  private var reported: Report?

  private struct Report: Hashable, Codable {
    let since: Instant
    var until: Instant?
  }

  /// Whether a probe fails on this node, although the failure does not count towards its verdict yet.
  var isActive: Bool { !probes.isEmpty }
  var awaitsHooks: Bool { isActive || reported != nil }

  /// Records a failed attempt of a passing probe, before its verdict is updated. Returns `.pending` while the failure
  /// is in a hook's grace period.
  mutating func note(_ outcome: ProbeOutcome, of probe: GroupHealth.Probe, at now: Instant, _ hooks: HookWindow)
    -> Wait
  {
    let specification: ProbeSpecification = probe.specification
    if probe.judgement.streak == 0, specification.kind.testsService, specification.consequence != .ignore {
      let wait: Duration = if case .timeout = outcome { specification.timeout } else { specification.kind.debounce }
      probes[specification.name] = HookGrace(since: now - wait, hooks).map { Reprieve(grace: $0) }
    }
    probes[specification.name]?.grace?.noteFailure(at: now, hooks)
    guard let grace = probes[specification.name]?.grace else { return .over }
    return now < grace.end(fall: specification.fall, hooks) ? .pending : .over
  }

  /// Updates a probe's entry after a result has been counted: adds one for `debounce`, or removes one that is over.
  mutating func follow(_ probe: GroupHealth.Probe) {
    let name: String = probe.specification.name
    if probe.judgement.state != .passing || probe.judgement.streak == 0 {
      probes[name] = nil
    } else if probe.judgement.debounceEnds != nil, probes[name] == nil {
      probes[name] = Reprieve()
    }
  }

  /// Records that a peer reports this node's service as failing. Returns `.pending` while a hook excuses the failure,
  /// and a little longer, because the peer needs `rise` attempts to see the service return.
  mutating func noteReport(on probe: ProbeSpecification, _ context: Context) -> Wait {
    let lag: Duration = probe.interval.scaled(by: 1 + ProbeSchedule.jitter) * probe.rise + context.timing.interval
    guard probe.kind.testsService, context.hooks.explains(context.now - lag) || probes[probe.name] != nil else {
      return .over
    }
    let since: Instant = reported?.since ?? context.now
    let afterHook: Instant? =
      context.hooks.isRunning ? nil : context.hooks.lastSuccess.map { $0 + HookWindow.aftermath + lag }
    let end: Instant = min(
      afterHook.flatMap { $0 > context.now ? $0 : nil } ?? since + HookGrace.longest,
      since + HookGrace.longest
    )
    reported = Report(since: since, until: min(end, reported?.until ?? end))
    return context.now < end ? .pending : .over
  }

  /// The grace period or the `debounce` of a probe's failure, whichever ends later.
  func excuse(of probe: GroupHealth.Probe, _ hooks: HookWindow) -> Excuse? {
    let debounce: Instant? = probe.judgement.debounceEnds.map { Instant(nanoseconds: $0.nanoseconds) }
    let grace: Instant? = probes[probe.specification.name]?.grace?.end(fall: probe.specification.fall, hooks)
    return [debounce, grace].compactMap(\.self).max().map { Excuse($0 == grace ? .hook : .debounce, until: $0) }
  }

  /// Reruns the probes whose grace period or `debounce` has ended, and sets a timer for the others. Runs after each
  /// evaluation of the group.
  mutating func review(of group: WireID, _ health: GroupHealth, _ pass: inout Pass) {
    if let end = reported?.until.take() { pass.wait(for: .reprieve, until: end) } else { reported = nil }
    for name in probes.keys.sorted() {
      guard let index = health.index(of: name) else {
        probes[name] = nil
        continue
      }
      guard let end = excuse(of: health.probes[index], pass.context.hooks)?.until,
        pass.wait(for: .reprieve, until: end) == .over, probes[name]?.confirmed != end
      else { continue }
      probes[name]?.confirmed = end
      pass.emit(.probeAfresh(group: group, [name]))
    }
  }
}
