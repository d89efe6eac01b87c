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
      }
    schedule(.input(.hookEnded(group: group), host: host, incarnation: incarnation), in: span)
  }
}
