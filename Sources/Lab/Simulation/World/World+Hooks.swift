// The operator's programs: how long they take, and what they answer.

import Base
import Election
import Settings

extension World {
  /// Runs a hook that is waited for.
  func runHook(_ hook: Hook, _ group: WireID, _ operation: UInt64, _ host: Int) {
    note("\(name(of: group)): runs \(hook.rawValue)", of: host)
    judge.history?.hookStarts.append(now)
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    let (span, refusal): (Duration, String?) =
      switch hosts[host].hooks {
      case .quick(let span): (min(hosts[host].luck.span(.zero...span), Plan.hookTimeout), nil)
      case .refusing(let span): (min(hosts[host].luck.span(.zero...span), Plan.hookTimeout), "exited with status 1")
      case .restarting, .launching: (.milliseconds(5), nil)
      case .hanging: (Plan.hookTimeout, "stopped")
      }
    reportProgress(ofHookOf: group, lasting: span, succeeds: refusal == nil, host)
    if hosts[host].hooks == .hanging(isTold: false) { return }
    if hook == .beforePromote {
      schedule(.input(.hookEnded(group: group), host: host, incarnation: incarnation), in: span)
    }
    let answer = Input.hookFinished(group: group, operation: operation, refusal: refusal)
    schedule(.input(answer, host: host, incarnation: incarnation), in: span)
  }

  /// Runs a hook that nobody waits for. It takes as long as a hook of its host may.
  func notifyHook(of change: Transition, _ group: WireID, _ host: Int) {
    note("\(name(of: group)): notifies the hook of \(change.from) → \(change.to)", of: host)
    judge.history?.hookStarts.append(now)
    guard let incarnation = hosts[host].agent?.incarnation, let hook = change.hook, hook != .conflict else { return }
    let span: Duration =
      switch hosts[host].hooks {
      case .quick(let span), .refusing(let span): min(span, Plan.hookTimeout)
      case .hanging: Plan.hookTimeout
      case .restarting(let span): queueRestart(of: host, incarnation, for: span, waiting: span)
      case .launching(let span): queueRestart(of: host, incarnation, for: span, waiting: .milliseconds(50))
      }
    let succeeds: Bool = hosts[host].hooks.isQuick || hosts[host].hooks.restartTime > .zero
    reportProgress(ofHookOf: group, lasting: span, succeeds: succeeds, host)
    if hook == .master { schedule(.input(.hookEnded(group: group), host: host, incarnation: incarnation), in: span) }
  }

  /// How long a host's service may fail after a hook without consequence.
  func hookGrace(of index: Int, on host: Int) -> Duration {
    let extended: Duration? = group(index, on: hosts[host])?.extendedGrace(at: hosts[host].clock.time(at: now))
    return max(Plan.hookGrace, extended ?? .zero)
  }

  /// Only where there are probes, so that other histories have no more inputs than they need.
  private func reportProgress(ofHookOf group: WireID, lasting span: Duration, succeeds: Bool, _ host: Int) {
    guard plan.hasProbes, let incarnation = hosts[host].agent?.incarnation else { return }
    judge.hooks.append((host, now...now + span.nanoseconds))
    for (progress, delay) in [(HookProgress.began, Duration.zero), (succeeds ? .succeeded : .failed, span)] {
      schedule(.input(.hookProgress(group: group, progress), host: host, incarnation: incarnation), in: delay)
    }
  }

  /// Hooks run one at a time. Returns how long it is until this one has ended.
  private func queueRestart(of host: Int, _ incarnation: Int, for span: Duration, waiting: Duration) -> Duration {
    // A `master` hook that has not begun is skipped when the node lets go, so the new one takes its place.
    if !plan.hasHooks, !plan.hasFinalHooks, plan.groups == 1, hosts[host].hooksEnd > now + waiting.nanoseconds {
      return .nanoseconds(hosts[host].hooksEnd - now)
    }
    let start: Int64 = max(now + Duration.milliseconds(5).nanoseconds, hosts[host].hooksEnd)
    hosts[host].hooksEnd = start + waiting.nanoseconds
    queue.schedule(.serviceRestarts(host: host, incarnation: incarnation, span), at: start)
    return .nanoseconds(hosts[host].hooksEnd - now)
  }

  /// The service manager completes a restart, whatever becomes of the hook that asked for it.
  func restartServices(of host: Int, _ incarnation: Int, for span: Duration) {
    guard hosts[host].agent?.incarnation == incarnation else { return }
    note("the hook restarts the service", of: host)
    hosts[host].restartEnds = now + span.nanoseconds
    schedule(.serviceReturns(host: host), in: span)
    for group in 0..<plan.groups { judge.history?.abortConnections(of: group, on: host, self) }
    hookChangedServices(of: host)
  }

  func hookChangedServices(of host: Int) {
    // The checks must know of it, and must not take it for a failure whose cost is to be measured.
    checks.willApply(.probe(host, group: 0, name: "http", .erratic, by: host), self)
    servicesChanged(on: host)
    look()
  }
}
