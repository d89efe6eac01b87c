// A column of a drill's table: the product that goes through the cases, and its configuration.

import Testbed

struct Contender {
  let agent: any FailoverAgent
  let plan: ClusterPlan
  /// The report prints this before a case's summary.
  var title: String?
  var features: Set<Case.Feature> = []
  /// Whether the budgets apply. Otherwise it is there for comparison.
  var isJudged: Bool = true

  func canRun(_ row: Case) -> Bool { row.needs.map(features.contains) ?? true }

  func subject(of row: Case) -> String { title.map { "\($0): \(row.summary)" } ?? row.summary }

  /// Builds a lab with this contender, and waits until alpha is master. The caller tears it down.
  func settledCluster(in workspace: Workspace) throws(DrillError) -> Cluster<ClusterPlan> {
    let cluster = try Cluster(agent: agent, plan: plan, size: plan.hasWitness ? 3 : 2, workspace: workspace).settled()
    // The first master starts with a lease from etcd, and returns it once both hosts have agreed for two seconds.
    if plan.etcd != nil { MonotonicClock.sleep(for: .seconds(4)) }
    return cluster
  }
}
