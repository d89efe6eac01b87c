// The hiccups that a busy machine causes by itself. Nothing is injected, and the hosts have no precedence over other programs.

import Base
import Control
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
  private static let turns = 10

  /// - Parameter directory: Where `batond` is.
  package init(directory: String, duration: Duration) throws(DrillError) {
    agent = try Baton(directory: directory, isInstalled: true)
    self.duration = duration
  }

  /// Runs for the whole time, and narrates each hiccup and each change of a timeout.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var plan = ClusterPlan(interval: interval)
    plan.probes = false
    let (cluster, connections) = try Hiccup.loadedCluster(
      agent: agent,
      plan: plan,
      turns: Self.turns,
      workspace: workspace
    )
    defer { cluster.tearDown() }
    defer { connections.end() }
    // The ARP observer is stopped, because its log would grow for hours.
    _ = try cluster.finish()
    let changes: Int = agent.stateChanges(on: cluster.beta)
    narrate("hiccups: \(connections.count) connections stay open for \(duration.readable)")
    let end: Instant = MonotonicClock.now + duration
    var told: Set<Substring> = []
    var broken = 0
    var timeouts: [TimeoutReport] = []
    while MonotonicClock.now < end {
      MonotonicClock.sleep(until: min(MonotonicClock.now + Self.period, end))
      if let timeout = (try? agent.client(of: cluster.alpha).status())?.timeout { timeouts.append(timeout) }
      let events: [LoggedEvent] = cluster.rideThroughEvents + cluster.hosts.flatMap { timeoutEvents(on: $0) }
      for event in events.map(\.line) where told.insert(event).inserted { narrate("hiccups: \(event)") }
      guard connections.ends.count > broken else { continue }
      broken = connections.ends.count
      narrate((["hiccups: \(broken) connections are broken"] + cluster.logTails(lines: 40)).joined(separator: "\n"))
    }
    let ends: [Load.End] = connections.finish()
    let terms: Int = agent.stateChanges(on: cluster.beta) - changes
    let finding = Finding(
      subject: "open for \(duration.readable)",
      measured: "\(ends.summary(of: connections.count)); hiccups ridden through: \(cluster.returns), "
        + "final failovers: \(cluster.finalMoves), new terms: \(terms)",
      budget: "all finish",
      passed: ends.finished == connections.count,
      figures: [
        "finished": Double(ends.finished), "broken": Double(connections.count - ends.finished),
        "riddenThrough": Double(cluster.returns), "final": Double(cluster.finalMoves), "terms": Double(terms),
      ]
    )
    return [finding] + adaptation(timeouts, changes: timeoutEvents(on: cluster.alpha))
  }

  private func timeoutEvents(on host: Host) -> [LoggedEvent] { agent.loggedEvents(on: host).matching(.timeout) }

  /// Reports how often and how far alpha's timeout was lengthened, which would have delayed a failover.
  private func adaptation(_ samples: [TimeoutReport], changes: [LoggedEvent]) -> [Finding] {
    guard let shortest: Int64 = samples.first?.shortestMilliseconds else { return [] }
    let percent: Int = samples.count(where: { $0.milliseconds > shortest }) * 100 / samples.count
    let lengths: [Int64] = changes.compactMap { $0["timeoutMilliseconds"] }.compactMap { Int64($0) }
    let longest: Int64 = lengths.max() ?? shortest
    let finding = Finding(
      subject: "alpha's timeout",
      measured:
        "longer than \(shortest) ms for \(percent) % of the time, at most \(longest) ms; changes: \(changes.count)",
      budget: "",
      passed: nil,
      figures: ["longerPercent": Double(percent), "longest": Double(longest), "changes": Double(changes.count)]
    )
    return [finding]
  }
}
