// The way out when a changed probe fails on a host. Forcing a probe that can never pass would leave no node eligible.

import Health

/// - Parameter lines: The output of `baton probe`, which has the command and its first line of output.
func remedy(forProbe kind: ProbeSpecification.Kind?, said lines: [String], hasPassedElsewhere: Bool) -> String {
  let force: String = "if the service is meant to be down there, pass --force"
  guard !hasPassedElsewhere, case .exec(let probe)? = kind, probe.user != "root", !probe.user.hasPrefix("0:") else {
    return force
  }
  let text: String = (probe.arguments + lines).joined(separator: " ").lowercased()
  // Only its owner and root may signal a process, and `killall -q` and `pkill` need not say so.
  let needsRoot: Bool = ["not permitted", "permission denied", "killall", "pkill", "kill -0"].contains {
    text.contains($0)
  }
  let start: String = "the probe runs as `\(printable(probe.user))`"
  return needsRoot
    ? "\(start), who lacks the permission; set `user: root` in the probe"
    : "\(start); if it needs root, set `user: root`, or \(force)"
}
