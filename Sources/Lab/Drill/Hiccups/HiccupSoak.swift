// The hiccups that a busy machine causes by itself. Nothing is injected, and the hosts have no precedence over other programs.

import Base
import Settings
import Testbed

/// Keeps connections to a default pair open for a long time.
package struct HiccupSoak: Sendable {
  /// With a program file of its own on each host, since a build may replace the original meanwhile.
  private let agent: Baton
  private let duration: Duration
  package var interval: Duration = ClusterSettings.defaultInterval

  /// The time between two looks at the logs.
  private static let period: Duration = .seconds(10)
  /// Some clients still write every 50 ms, so even the shortest takeover meets one.
  private static let turns: Int = 10

  /// - Parameter directory: Where `batond` is.
  package init(directory: String, duration: Duration) throws(DrillError) {
    agent = try Baton(directory: directory, isInstalled: true)
    self.duration = duration
  }

  /// Runs for the whole time, and narrates each hiccup.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var plan = ClusterPlan(interval: interval)
    plan.probes = false
    let lab = try HiccupLab(agent: agent, plan: plan, turns: Self.turns, workspace: workspace)
    defer { lab.tearDown() }
    let (bench, connections): (Bench, OpenConnections) = (lab.bench, lab.connections)
    // The bystander would keep every one of its questions.
    _ = try bench.finish()
    let changes: Int = agent.stateChanges(on: bench.beta)
    narrate("hiccups: \(connections.count) connections stay open for \(duration.readable)")
    let end: Instant = MonotonicClock.now + duration
    var (told, broken): (Set<Substring>, Int) = ([], 0)
    while MonotonicClock.now < end {
      MonotonicClock.sleep(until: min(MonotonicClock.now + Self.period, end))
      for event in lab.rideThroughEvents.map(\.line) where told.insert(event).inserted { narrate("hiccups: \(event)") }
      guard connections.ends.count > broken else { continue }
      broken = connections.ends.count
      narrate((["hiccups: \(broken) connections are broken"] + bench.logTails(lines: 40)).joined(separator: "\n"))
    }
    let ends: [OpenConnections.End] = connections.finish()
    let terms: Int = agent.stateChanges(on: bench.beta) - changes
    let finding = Finding(
      subject: "open for \(duration.readable)",
      measured: "\(ends.summary(of: connections.count)); hiccups ridden through: \(lab.returns), "
        + "final failovers: \(lab.finalMoves), new terms: \(terms)",
      budget: "all finish",
      passed: ends.finished == connections.count,
      figures: [
        "finished": Double(ends.finished), "broken": Double(connections.count - ends.finished),
        "riddenThrough": Double(lab.returns), "final": Double(lab.finalMoves), "terms": Double(terms),
      ]
    )
    return [finding]
  }
}
