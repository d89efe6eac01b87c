// Compares the CPU use of agents with a thousand passing probes to that of agents without any.

import Base
import Election
import Settings
import Testbed

package struct ProbeMeasurement: Sendable {
  package let agent: any FailoverAgent
  /// How many probes each agent has.
  package var probes = 1_000
  /// The time between two heartbeats.
  package var interval = ClusterSettings.defaultInterval
  /// How long the use of resources is measured.
  package var duration: Duration = .seconds(60)

  /// The most processor time that a thousand probes may take at one attempt each in a second, in percent of one core.
  /// It includes the messages between the agent and the unprivileged prober.
  private static let budgetForThousand = 20.0

  package init(agent: any FailoverAgent) {
    self.agent = agent
  }

  /// Measures each kind of probe, and a cluster without probes. The budget applies to the difference.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    var bare: [String: Double] = [:]
    for kind in [nil] + ClusterPlan.ManyProbes.Kind.allCases.map(Optional.some) {
      var plan = ClusterPlan(interval: interval)
      plan.probes = false
      // The same groups each time, so that what differs is the probes alone.
      plan.groups = (probes + ClusterPlan.ManyProbes.perGroup - 1) / ClusterPlan.ManyProbes.perGroup
      plan.manyProbes = kind.map { ClusterPlan.ManyProbes(kind: $0, count: probes) }
      let title = kind.map { "\(probes) \($0.rawValue) probes" } ?? "no probes"
      narrate("probes: \(title) in \(plan.groups) groups, \(duration.readable)")
      let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
      defer { cluster.tearDown() }
      try cluster.settle()
      for use in ResourceUse.measure(on: cluster, for: duration) {
        if kind == nil { bare[use.role] = use.processorPercent }
        let added = use.processorPercent - bare[use.role, default: 0]
        let budget = Self.budgetForThousand * Double(probes) / 1_000
        let share = kind == nil ? "" : ", \(ResourceUse.hundredths(added)) % by the probes"
        findings.append(
          Finding(
            subject: "\(title), \(use.role)",
            measured: use.measured + share,
            budget: kind == nil ? "" : "≤ \(ResourceUse.hundredths(budget)) % by the probes",
            passed: kind == nil ? nil : added <= budget,
            figures: use.figures
          )
        )
      }
    }
    return findings
  }
}
