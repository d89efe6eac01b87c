// Failures that do not count yet, because a hook may have caused them or `debounce` has not run out. When that time is
// over, the probe runs at once, and its result decides: the service may have returned since the last attempt.

import Base
import Health

/// The failures of a group's probes that are being waited out.
struct Reprieves: Hashable, Codable, Sendable {
  private struct Reprieve: Hashable, Codable {
    var grace: HookGrace?
    /// The end for which the probe was last run afresh.
    var confirmed: Instant?
  }

  private var probes: [String: Reprieve] = [:]
  /// Since when the peers' reports of a failure are left unread, and when that is to be reviewed.
  private var reported: Report?

  private struct Report: Hashable, Codable {
    let since: Instant
    var until: Instant?
  }

  /// Whether a service here is down, though no verdict says so.
  var isActive: Bool { !probes.isEmpty }
  var awaitsHooks: Bool { isActive || reported != nil }

  /// Takes a failure of a probe that passes, before it is judged. The wait lasts while a hook excuses it.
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

  /// Follows the judgement of a result.
  mutating func follow(_ probe: GroupHealth.Probe) {
    let name: String = probe.specification.name
    if probe.judgement.state != .passing || probe.judgement.streak == 0 {
      probes[name] = nil
    } else if probe.judgement.debounceEnds != nil, probes[name] == nil {
      probes[name] = Reprieve()
    }
  }

  /// Takes a failure that a peer reports. The wait lasts while a hook excuses it, and a little longer: that peer
  /// needs `rise` attempts to see the service return.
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

  /// Ends an evaluation: runs the probes whose time is over, and sets the alarm for the others.
  mutating func review(of group: WireID, _ health: GroupHealth, _ pass: inout Pass) {
    if let end = reported?.until.take() { pass.wait(for: .reprieve, until: end) } else { reported = nil }
    for name in probes.keys.sorted() {
      guard let index = health.index(of: name) else {
        probes[name] = nil
        continue
      }
      let debounce: Instant? = health.probes[index].judgement.debounceEnds.map { Instant(nanoseconds: $0.nanoseconds) }
      let grace: Instant? = probes[name]?.grace?.end(fall: health.probes[index].specification.fall, pass.context.hooks)
      guard let end = [debounce, grace].compactMap(\.self).max(), pass.wait(for: .reprieve, until: end) == .over,
        probes[name]?.confirmed != end
      else { continue }
      probes[name]?.confirmed = end
      pass.emit(.probeAfresh(group: group, [name]))
    }
  }
}
