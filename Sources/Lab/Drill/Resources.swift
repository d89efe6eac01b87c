// Measures the idle CPU time of the agents, as the scheduler counts it, and their memory.

import Base
import Testbed

/// The CPU and memory use of one agent.
package struct ResourceUse: Encodable, Sendable {
  /// The agent.
  package let agent: String
  /// `master` or `backup`.
  package let role: String
  package let groups: Int
  /// Processor time, in percent of one core.
  package let processorPercent: Double
  /// Memory of all its processes, in MiB (PSS). The lab's hosts share a kernel, so each counts half of the pages that both map.
  package let proportionalMiB: Double
  /// Resident memory of all its processes, in MiB (VmRSS). A shared page counts once for each process.
  package let residentMiB: Double
  /// The part of it that is the agent's alone, in MiB (RssAnon).
  package let anonymousMiB: Double
  package let processes: Int
  /// The most processor time that it may use; nil for an agent that is there for comparison.
  package private(set) var processorBudget: Double?

  /// Whether it used no more than it may.
  package var isWithinBudget: Bool { processorPercent <= processorBudget ?? .infinity }

  /// The numbers of groups to measure, each with the CPU budget for all processes of a daemon together.
  private static let loads = [(groups: 1, processor: 1.0), (groups: 200, processor: 4.0)]

  /// Measures the agents of a drill, each alone in a fresh lab, for the drill's duration.
  package static func measure(
    _ drill: DrillSuite,
    workspace: Workspace,
    narrate: (String) -> Void
  ) throws(DrillError) -> [ResourceUse] {
    var uses: [ResourceUse] = []
    for load in loads {
      for (number, agent) in drill.agents.enumerated() {
        narrate("resources, \(agent.name): \(load.groups) group(s), \(drill.duration.readable)")
        var plan = ClusterPlan(interval: drill.interval)
        plan.groups = load.groups
        plan.probes = false
        let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
        defer { cluster.tearDown() }
        try cluster.settle()
        let isJudged = number == 0 && drill.judgesFirst
        for var use in measure(on: cluster, for: drill.duration) {
          use.processorBudget = isJudged ? load.processor : nil
          uses.append(use)
        }
      }
    }
    return uses
  }

  /// Measures the agents of a cluster that has settled, while nothing happens.
  static func measure(on cluster: Cluster<ClusterPlan>, for duration: Duration) -> [ResourceUse] {
    // Agents announce for a few seconds after a takeover.
    MonotonicClock.sleep(for: .seconds(6))
    let families = cluster.orderedDaemons.map(\.family)
    let began = MonotonicClock.now
    let before = families.map(processorTime)
    MonotonicClock.sleep(for: duration)
    let after = families.map(processorTime)
    let span = (MonotonicClock.now - began).milliseconds * 1_000_000
    return zip(cluster.hosts, families).map { host, family in
      let used = Double(after[host.number] &- before[host.number])
      let memory = family.map { ProcessTable.memory(of: $0.pid) }
      return ResourceUse(
        agent: cluster.agent.name,
        role: host == cluster.alpha ? "master" : "backup",
        groups: cluster.plan.groups,
        processorPercent: used / span * 100,
        proportionalMiB: Double(family.reduce(0) { $0 + ProcessTable.proportionalMemory(of: $1.pid) }) / 1_024,
        residentMiB: Double(memory.reduce(0) { $0 + $1.resident }) / 1_024,
        anonymousMiB: Double(memory.reduce(0) { $0 + $1.anonymous }) / 1_024,
        processes: family.count
      )
    }
  }

  /// Measures the processes of one agent: the share of a core in percent, and the resident memory in MiB.
  static func measure(_ family: [ProcessIdentity], for duration: Duration) -> (share: Double, memory: Double) {
    let (began, before) = (MonotonicClock.now, processorTime(of: family))
    MonotonicClock.sleep(for: duration)
    let used = Double(processorTime(of: family) &- before)
    let memory = family.reduce(0) { $0 + ProcessTable.memory(of: $1.pid).resident }
    return (used / Double((MonotonicClock.now - began).nanoseconds) * 100, Double(memory) / 1_024)
  }

  /// The CPU use of master and backup in each cluster during one common window, in percent of a core.
  static func percentages<Plan>(of clusters: [Cluster<Plan>], during window: Duration) -> [[Double]] {
    let families: [[[ProcessIdentity]]] = clusters.map { $0.orderedDaemons.map(\.family) }
    let began: Instant = MonotonicClock.now
    let before: [[UInt64]] = families.map { $0.map(processorTime) }
    MonotonicClock.sleep(for: window)
    let after: [[UInt64]] = families.map { $0.map(processorTime) }
    let span = Double((MonotonicClock.now - began).nanoseconds)
    return zip(after, before).map { zip($0, $1).map { Double($0 &- $1) / span * 100 } }
  }

  /// The processor time that processes have used, in nanoseconds.
  static func processorTime(of family: [ProcessIdentity]) -> UInt64 {
    family.reduce(0) { $0 + ProcessTable.processorTime(of: $1.pid) }
  }

  /// The uses as a table.
  package static func text(_ uses: [ResourceUse]) -> String {
    var table = TextTable(
      header: [
        "groups", "agent", "role", "% of a core", "PSS MiB", "RSS MiB", "own MiB", "processes", "budget", "verdict",
      ],
      rightAligned: [0, 3, 4, 5, 6, 7]
    )
    for use in uses {
      table.add([
        String(use.groups), use.agent, use.role, hundredths(use.processorPercent), hundredths(use.proportionalMiB),
        hundredths(use.residentMiB), hundredths(use.anonymousMiB), String(use.processes), use.budget,
        use.budget.isEmpty ? "" : use.isWithinBudget ? "pass" : "MISSED",
      ])
    }
    return table.lines.joined(separator: "\n")
  }

  /// The use, as text for a table.
  var measured: String {
    "\(Self.hundredths(processorPercent)) % of a core, \(Self.hundredths(proportionalMiB)) MiB PSS"
  }

  /// The same for machines.
  var figures: [String: Double] { ["processorPercent": processorPercent, "proportionalMiB": proportionalMiB] }

  /// The budget, as text for a table.
  var budget: String { processorBudget.map { "≤ \($0) %" } ?? "" }

  static func hundredths(_ value: Double) -> String {
    let rounded = Int((value * 100).rounded())
    return "\(rounded / 100).\(rounded % 100 < 10 ? "0" : "")\(rounded % 100)"
  }
}
