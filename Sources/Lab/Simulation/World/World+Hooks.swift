// The operator's programs: how long they take, and what they answer.

import Base
import Election
import Settings

extension World {
  /// Runs a hook that is waited for.
  func runHook(_ hook: Hook, _ group: WireID, _ operation: UInt64, _ host: Int) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    let (span, refusal): (Duration, String?) =
      switch hosts[host].hooks {
      case .quick(let span): (min(hosts[host].luck.span(.zero...span), Plan.hookTimeout), nil)
      case .refusing(let span): (min(hosts[host].luck.span(.zero...span), Plan.hookTimeout), "exited with status 1")
      case .restarting: (.milliseconds(5), nil)
      case .hanging: (Plan.hookTimeout, "stopped")
      }
    if hosts[host].hooks == .hanging(isTold: false) { return }
    if hook == .beforePromote {
      schedule(.input(.hookEnded(group: group), host: host, incarnation: incarnation), in: span)
    }
    let answer = Input.hookFinished(group: group, operation: operation, refusal: refusal)
    schedule(.input(answer, host: host, incarnation: incarnation), in: span)
  }

  /// Runs `master`, which takes as long as a hook of its host may.
  func runMasterHook(_ group: WireID, _ host: Int) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    let span: Duration =
      switch hosts[host].hooks {
      case .quick(let span), .refusing(let span): min(span, Plan.hookTimeout)
      case .hanging: Plan.hookTimeout
      case .restarting(let span): queueRestart(of: host, incarnation, for: span)
      }
    schedule(.input(.hookEnded(group: group), host: host, incarnation: incarnation), in: span)
  }

  /// Hooks run one at a time. Returns how long it is until this one has ended.
  private func queueRestart(of host: Int, _ incarnation: Int, for span: Duration) -> Duration {
    let start: Int64 = max(now + Duration.milliseconds(5).nanoseconds, hosts[host].hooksEnd)
    hosts[host].hooksEnd = start + span.nanoseconds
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
    for prober in hosts[host].agent?.probers ?? [] { prober.serviceChanged(self) }
    look()
  }
}
