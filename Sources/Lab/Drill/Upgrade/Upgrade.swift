// Hosts that run one release of Baton get another one, and then the first one back, while a client asks all the time. Every
// message between them is between two releases for a while: heartbeats, handovers, and what agent and guardian tell each other.

import Base
import Election
import Glibc
import Settings
import Testbed

/// An upgrade of a cluster and the way back.
package struct Upgrade: Sendable {
  /// The procedure by which hosts change to another release.
  package enum Manner: String, Sendable, CaseIterable {
    /// One host after the other is restarted in order, the master as the last one.
    case standbyFirst = "standby-first"
    /// The same, but the master is restarted first.
    case masterFirst = "master-first"
    /// The master's program file is replaced. Then its guardian is killed, and later its agent.
    case guardianKilled = "guardian-killed"
    /// Likewise, but the agent is killed first.
    case agentKilled = "agent-killed"
    /// The configuration gets a key that only the later release knows: on one host too soon, then on all after the upgrade.
    case newKey = "new-key"

    /// Whether the procedure restarts every host, so that it is worth repeating with three.
    package var isForAll: Bool { self == .standbyFirst || self == .masterFirst }

    /// How the older release is restarted into itself for comparison; nil where a process is killed, which has its own budget.
    var baseline: Manner? {
      switch self {
      case .standbyFirst, .newKey: .standbyFirst
      case .masterFirst: .masterFirst
      case .guardianKilled, .agentKilled: nil
      }
    }
  }

  /// The procedure of this upgrade.
  package private(set) var manner: Manner
  /// The older release.
  package let old: Release
  /// The later release.
  package private(set) var new: Release
  /// How many hosts there are, 2 or 3.
  package var size = 2
  /// A line of the configuration that only the later release understands; for `newKey`.
  package var newLine = ""
  /// The time between two heartbeats.
  package var interval = ClusterSettings.defaultInterval
  /// Receives progress messages.
  package var narrate: (@Sendable (String) -> Void) = { _ in }

  package init(_ manner: Manner, from old: Release, to new: Release) {
    self.manner = manner
    self.old = old
    self.new = new
  }

  /// Upgrades a cluster and takes it back. The client asks once a millisecond, so one slow move says little: as in the drill,
  /// the median of several runs then decides.
  ///
  /// - Returns: What was seen on the way there and on the way back.
  /// - Throws: When the cluster did not come to be, or a daemon does not end.
  package func run(workspace: Workspace) throws(DrillError) -> [UpgradeResult] {
    var runs: [[UpgradeResult]] = [try judgedRun(workspace)]
    while runs.count < Budget.runsForMedian, runs[0].contains(where: \.isOnlySlow) {
      narrate("a move was slow; once more, for the median of \(Budget.runsForMedian) runs")
      runs.append(try judgedRun(workspace))
    }
    return runs[0].indices.compactMap { way in UpgradeResult.deciding(among: runs.map { $0[way] }) }
  }

  /// One run, or another in its place where this machine was too busy to judge.
  private func judgedRun(_ workspace: Workspace) throws(DrillError) -> [UpgradeResult] {
    let baseline: Duration? = try measureBaseline(workspace)
    var passages = try runOnce(workspace, baseline: baseline)
    for _ in 0..<Self.furtherRuns {
      guard passages.contains(where: { if case .notJudged = $0.verdict { true } else { false } }) else { break }
      narrate("not judged yet, because this machine was busy; once more")
      passages = try runOnce(workspace, baseline: baseline)
    }
    return passages
  }

  private static let furtherRuns = 3

  /// The outage when the older release is restarted into itself, which is what this machine takes for a planned move just now.
  /// Of the two ways the faster one counts, so that one slow move does not widen the budget.
  private func measureBaseline(_ workspace: Workspace) throws(DrillError) -> Duration? {
    guard let manner = manner.baseline else { return nil }
    var restart = self
    (restart.manner, restart.new) = (manner, old)
    restart.narrate = { [narrate] in narrate("baseline: \($0)") }
    return try restart.runOnce(workspace, baseline: nil).map(\.outage).min()
  }

  private func runOnce(_ workspace: Workspace, baseline: Duration?) throws(DrillError) -> [UpgradeResult] {
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    let cluster = try Cluster(agent: old.agent, plan: ClusterPlan(interval: interval), size: size, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    let processors = try ProcessorWatch(before: Precedence.hosts)
    defer { _ = try? processors.stop() }
    try cluster.startClient()
    let steps = UpgradeSteps(self, on: cluster)
    let (forth, back) = (try steps.goForth(), try steps.goBack())
    let (client, answers) = try cluster.finish()
    let machine = try processors.stop()
    let results: [UpgradeResult] = [(old, new, forth), (new, old, back)].map { from, to, steps in
      let measurements = steps.map { step in
        var measurement = Measurement(
          client: client.within(step.span),
          answers: answers.within(step.span),
          partition: nil,
          machine: machine
        )
        measurement.problems = step.problems
        return measurement
      }
      return UpgradeResult(
        manner: manner,
        size: size,
        from: from.version,
        to: to.version,
        steps: measurements,
        versions: steps.reduce(into: []) { $0.formUnion($1.versions) },
        baseline: baseline
      )
    }
    if let failed = results.first(where: \.hasFailed) {
      let outages: [String] = failed.steps.map { $0.outage.readable }
      narrate("the outage of each step to \(failed.to): \(outages.joined(separator: ", "))")
      for log in cluster.logTails(lines: 100) { narrate(log) }
    }
    return results
  }
}

/// A release that is built.
package struct Release: Sendable {
  /// Its daemon, to be installed on hosts.
  let agent: Baton
  package let version: String

  /// - Parameter directory: Where `batond` and `baton` are.
  package init(directory: String) throws(DrillError) {
    agent = try Baton(directory: directory, isInstalled: true)
    version = try agent.version()
  }
}
