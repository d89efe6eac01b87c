// Carries out the decisions of `HandBack` on the node that is to get its groups back.

import Base
import Control

/// The requests that a hand-back makes of the local daemon.
package protocol HandBackDaemon {
  /// Nil while the daemon does not answer, as during a restart.
  func status(of group: String) -> StatusReport?
  /// Returns whether the group has moved.
  func handOver(_ group: String, to node: String) -> Bool
  func resumeFailback(of group: String)
}

/// The arguments of `baton hand-back`, and its work.
package struct HandBackRun: Hashable, Sendable {
  let occasion: HandBack.Occasion
  let groups: [String]
  /// How often the groups are looked at, with a pause of a second before each round.
  let rounds: Int
  /// The node to which a drill has handed the groups; nil after a fault.
  let standby: String?
  /// The groups that the node had by a manual handover before the drill.
  let manual: [String]

  package init(
    after occasion: HandBack.Occasion,
    groups: [String],
    rounds: Int,
    standby: String? = nil,
    manual: [String] = []
  ) {
    (self.occasion, self.groups, self.rounds, self.standby, self.manual) = (occasion, groups, rounds, standby, manual)
  }

  /// A line of bash that carries this out on the node, for the units that undo a step there.
  package var script: String {
    let options: [String] =
      ["--after=\(occasion.rawValue)", "--rounds=\(rounds)"] + (standby.map { ["--from=\($0)"] } ?? [])
      + manual.map { "--manual=\($0)" }
    let words: String = (options + ["--"] + groups).map { shellWord($0) }.joined(separator: " ")
    return
      #"baton hand-back \#(words) 2>/dev/null || echo "baton hand-back has ended with status $?; see \`baton status\`""#
  }

  package func run(on daemon: some HandBackDaemon, pause: () -> Void, say: (String) -> Void) {
    var away: [(group: String, handBack: HandBack)] = groups.map { ($0, HandBack(after: occasion, from: standby)) }
    for round in 0..<max(rounds, 0) where !away.isEmpty {
      // After a handover the node has nothing to recover from, so the first round begins at once.
      if round > 0 || standby == nil { pause() }
      away = away.compactMap { (group: String, earlier: HandBack) in
        var handBack: HandBack = earlier
        guard advance(&handBack, of: group, on: daemon, say: say) else { return (group, handBack) }
        // Asking for a group is a manual handover, and a drill must not leave failback suspended.
        if occasion == .drill, handBack.attempts > 0, !manual.contains(group) { daemon.resumeFailback(of: group) }
        return nil
      }
    }
    for (group, _) in away { say("the hand-back of \(group) has timed out; see `baton status \(group)`") }
  }

  /// Makes one decision and carries it out. Returns whether the group's hand-back is over.
  private func advance(
    _ handBack: inout HandBack,
    of group: String,
    on daemon: some HandBackDaemon,
    say: (String) -> Void
  ) -> Bool {
    guard let status = daemon.status(of: group), let report = status.groups.first(where: { $0.name == group }) else {
      return false
    }
    let decision: HandBack.Decision = handBack.decision(for: report, on: status.node)
    handBack.record(decision, for: report, on: status.node)
    switch decision {
    case .wait: return false
    case .finish: return true
    case .leave:
      say("\(group) has moved on, and is left there")
      return true
    case .ask(let isLastAttempt):
      if daemon.handOver(group, to: status.node) { return true }
      // The command is refused if the group has just returned by itself.
      if occasion == .apply, daemon.status(of: group)?.groups.first(where: { $0.name == group })?.master != status.node
      {
        say("the manual handover of \(group) has ended")
      }
      return isLastAttempt
    }
  }
}
