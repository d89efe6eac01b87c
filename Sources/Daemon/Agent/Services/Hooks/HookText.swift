// The message passed to a hook, and the report of its result.

import Base
import Control
import Election
import Journal
import Settings
import System

extension HookReport.Run {
  /// Creates the report of a hook's finished run.
  init(_ result: CommandResult, since: Timestamp) {
    let words =
      switch result.end {
      case .exited(0): "passed"
      case .exited(let status): "exited with status \(status)" + (result.words.map { ": \($0)" } ?? "")
      case .killed(let signal): "killed by signal \(signal)"
      case .stopped: "stopped: its result is no longer needed"
      case .notStarted(let cause), .noMeans(let cause): cause
      }
    let milliseconds = result.took.nanoseconds / 1_000_000
    self.init(time: since, succeeded: result.isSuccess, result: words, tookMilliseconds: milliseconds)
  }

  init(overdueAfter timeout: Duration, since: Timestamp) {
    self.init(
      time: since,
      succeeded: false,
      result: "timed out after \(timeout.readable)",
      tookMilliseconds: timeout.nanoseconds / 1_000_000
    )
  }
}

extension HookMessage {
  init(
    _ hook: Hook,
    _ transition: Transition,
    _ time: Timestamp,
    _ group: GroupSettings,
    _ settings: ClusterSettings
  ) {
    self.init(hook, time, group, settings, from: "\(transition.from)", to: "\(transition.to)", "\(transition.reason)")
    term = transition.term
    (failingProbes, addedPriority) = (transition.probes?.failing, transition.probes?.gain)
  }

  /// Creates the message for a hook about a real server that went up or down.
  init(
    _ hook: Hook,
    of server: RealServer,
    _ event: ServiceEvent,
    _ time: Timestamp,
    _ group: GroupSettings,
    _ settings: ClusterSettings
  ) {
    let verdicts = hook == .serverUp ? ["failing", "passing"] : ["passing", "failing"]
    self.init(hook, time, group, settings, from: verdicts[0], to: verdicts[1], event.message)
    (service, self.server) = (event.name.service, server.name)
  }

  /// The fields common to all hooks of a group. Not every change has a term.
  private init(
    _ hook: Hook,
    _ time: Timestamp,
    _ group: GroupSettings,
    _ settings: ClusterSettings,
    from: String,
    to: String,
    _ reason: String
  ) {
    self.init(
      hook: hook.rawValue,
      time: time,
      cluster: settings.cluster,
      node: settings.node.name,
      group: group.name,
      from: from,
      to: to,
      term: 0,
      reason: reason,
      addresses: group.virtualAddresses.map {
        Address(address: "\($0.address)", prefixLength: $0.prefixLength, interface: $0.interface)
      }
    )
  }
}
