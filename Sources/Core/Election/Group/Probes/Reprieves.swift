// Probe failures that do not count yet, because a hook may have caused them or `debounce` has not run out. When that
// time is over, the probe runs at once and its result decides, since the service may have returned meanwhile.

import Base
import Health
import Settings

/// The failures of a group's probes that do not count yet, because of a hook's grace period or `debounce`.
struct Reprieves: Hashable, Codable, Sendable {
  private struct Reprieve: Hashable, Codable {
    var grace: HookGrace?
    var extendedUntil: Instant?
    /// The end of the wait for which the probe has already been rerun, so that each end causes only one rerun.
    var confirmed: Instant?
  }

  private var probes: [String: Reprieve] = [:]
  /// The period in which failures that peers report are ignored because of a hook; nil if none is being ignored.
  private var reported: Report?
  var extended = GraceExtension()
  /// The extension that each probe's latest failure has got, if a hook may have caused it and it has not counted yet.
  private var grants: [String: GraceExtension.Grant] = [:]

  private struct Report: Hashable, Codable {
    let since: Instant
    let grant: GraceExtension.Grant?
    var until: Instant?
  }

  /// Whether a probe fails on this node, although the failure does not count towards its verdict yet.
  var isActive: Bool { !probes.isEmpty }
  var awaitsHooks: Bool { isActive || reported != nil }

  mutating func reconfigure(_ settings: GroupSettings) {
    extended.reconfigure(settings)
    grants = grants.filter { name, _ in settings.probes.contains { $0.name == name } }
  }

  /// Records a failed attempt of a passing probe, before its verdict is updated. Returns `.pending` while the failure
  /// is in a hook's grace period.
  mutating func note(_ outcome: ProbeOutcome, of probe: GroupHealth.Probe, at now: Instant, _ hooks: HookWindow)
    -> Wait
  {
    let specification: ProbeSpecification = probe.specification
    if probe.judgement.streak == 0, specification.kind.testsService, specification.consequence != .ignore {
      let wait: Duration = if case .timeout = outcome { specification.timeout } else { specification.kind.debounce }
      begin(failureOf: probe, since: now - wait, hooks)
    }
    probes[specification.name]?.grace?.noteFailure(at: now, hooks)
    return graceEnd(of: specification, hooks).map { now < $0 } == true ? .pending : .over
  }

  private mutating func begin(failureOf probe: GroupHealth.Probe, since: Instant, _ hooks: HookWindow) {
    let name: String = probe.specification.name
    // A probe with a long interval may first see a hook's effect long after the hook.
    let isFirstAttempt: Bool = probe.judgement.passedAt.map { hooks.hasEnded(after: $0) } ?? false
    grants[name] = hooks.hasRun(since: since) || isFirstAttempt ? extended.grant(since: since) : nil
    let reprieve = Reprieve(grace: HookGrace(since: since, hooks), extendedUntil: grants[name]?.end)
    probes[name] = reprieve.grace == nil && reprieve.extendedUntil == nil ? nil : reprieve
  }

  private func graceEnd(of probe: ProbeSpecification, _ hooks: HookWindow) -> Instant? {
    guard let reprieve = probes[probe.name] else { return nil }
    return [reprieve.grace?.end(fall: probe.fall, hooks), reprieve.extendedUntil].compactMap(\.self).max()
  }

  /// Updates a probe's entry after a result has been counted: adds one for `debounce`, or removes one that is over.
  mutating func follow(_ probe: GroupHealth.Probe, at now: Instant) {
    let name: String = probe.specification.name
    if probe.judgement.state == .failing, let grant = grants.removeValue(forKey: name) {
      extended.noteOverrun(of: grant, by: name, at: now)
    }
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
    guard probe.kind.testsService else { return .over }
    let report: Report = reported ?? beginReport(on: probe, lag: lag, context)
    let usual: Instant? = graceEnd(ofReportOn: probe, since: report.since, lag: lag, context)
    let end: Instant? = [usual, report.grant?.end].compactMap(\.self).max()
    if let end { reported = Report(since: report.since, grant: report.grant, until: min(end, report.until ?? end)) }
    if let end, context.now < end { return .pending }
    // With `both`, a report does nothing unless this node's own probe has outlasted the grace too.
    if let grant = report.grant, probe.peers == .either, probe.consequence != .ignore {
      extended.noteOverrun(of: grant, by: probe.name, at: context.now)
    }
    return .over
  }

  private func beginReport(on probe: ProbeSpecification, lag: Duration, _ context: Context) -> Report {
    let isAfterHook: Bool = context.hooks.hasRun(since: context.now - lag) || probes[probe.name]?.extendedUntil != nil
    return Report(since: context.now, grant: isAfterHook ? extended.grant(since: context.now) : nil)
  }

  /// The end of a report's grace period without an extension; nil if nothing explains the failure any more.
  private func graceEnd(ofReportOn probe: ProbeSpecification, since: Instant, lag: Duration, _ context: Context)
    -> Instant?
  {
    guard context.hooks.explains(context.now - lag) || probes[probe.name] != nil else { return nil }
    let latest: Instant = since + HookGrace.longest
    let afterHook: Instant? =
      context.hooks.isRunning ? nil : context.hooks.lastSuccess.map { $0 + HookWindow.aftermath + lag }
    return min(afterHook.flatMap { $0 > context.now ? $0 : nil } ?? latest, latest)
  }

  /// The grace period or the `debounce` of a probe's failure, whichever ends later.
  func excuse(of probe: GroupHealth.Probe, _ hooks: HookWindow) -> Excuse? {
    let debounce: Instant? = probe.judgement.debounceEnds.map { Instant(nanoseconds: $0.nanoseconds) }
    let grace: Instant? = graceEnd(of: probe.specification, hooks)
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
