// Measures the idle cost of renewing the lease, and whether renewal survives another program's large ruleset.

import Base
import Control
import Election
import Settings
import Testbed

package struct RenewalMeasurement: Sendable {
  package let agent: Baton
  /// Another build of Baton, to compare the idle cost with.
  package var baseline: Baton?
  /// keepalived, where it is installed.
  package var keepalived: Keepalived?
  package var interval: Duration = ClusterSettings.defaultInterval
  /// How long each idle agent is measured.
  package var duration: Duration = .seconds(60)

  private static let addresses = 60_000
  private static let rounds = 5

  package init(agent: Baton) {
    self.agent = agent
  }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    narrate("renewal: a set of \(Self.addresses) addresses is loaded and listed \(Self.rounds) times")
    var findings: [Finding] = [try largeRuleset(workspace)]
    var others: [(name: String, agent: any FailoverAgent, interval: Duration)] = []
    if let baseline { others.append(("baseline", baseline, interval)) }
    // keepalived waits for more than three advertisements, so half the interval gives it the same detection time.
    if let keepalived { others.append(("keepalived", keepalived, interval / 2)) }
    findings.append(try idle("baton", agent, interval, workspace, narrate))
    for other in others { findings.append(try idle(other.name, other.agent, other.interval, workspace, narrate)) }
    return findings
  }

  private func largeRuleset(_ workspace: Workspace) throws(DrillError) -> Finding {
    let path: String = workspace.directory + "/blocklist.nft"
    let elements: [String] = (0..<Self.addresses).map { (number: Int) -> String in
      "\(IPAddress(v4: 0x6440_0000 + UInt32(number) * 2))"
    }
    try Files.write(
      """
      add table ip blocklist
      delete table ip blocklist
      table ip blocklist { set blocked { type ipv4_addr; elements = { \(elements.joined(separator: ", ")) }; }; }

      """,
      to: path
    )
    var plan = ClusterPlan(interval: interval)
    plan.fixTimeout()
    let cluster: Cluster<ClusterPlan> = try settledCluster(agent, plan, workspace)
    defer { cluster.tearDown() }
    let nft: [String] = ["ip", "netns", "exec", cluster.alpha.namespace, "timeout", "20", "nft"]
    let before: Int = lostLeases(cluster)
    var listed = 0
    for _ in 0..<Self.rounds {
      try Tool.run(nft + ["-f", path])
      if (try? Tool.run(nft + ["list", "ruleset"])) != nil { listed += 1 }
    }
    MonotonicClock.sleep(for: interval * 3)
    let lost: Int = lostLeases(cluster) - before
    return Finding(
      subject: "another table with \(Self.addresses) addresses",
      measured: "\(lost) leases lost, \(listed) of \(Self.rounds) listings ended",
      budget: "none lost, all end",
      passed: lost == 0 && listed == Self.rounds,
      figures: ["lostLeases": Double(lost), "listings": Double(listed)]
    )
  }

  private func lostLeases(_ cluster: Cluster<ClusterPlan>) -> Int {
    agent.loggedEvents(on: cluster.alpha).count { $0.transition?.from == .master }
  }

  private func idle(
    _ name: String,
    _ agent: any FailoverAgent,
    _ interval: Duration,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> Finding {
    narrate("renewal: \(name) is idle for \(duration.readable)")
    let cluster: Cluster<ClusterPlan> = try settledCluster(agent, ClusterPlan(interval: interval), workspace)
    defer { cluster.tearDown() }
    let uses: [ResourceUse] = ResourceUse.measure(on: cluster, for: duration)
    let parts: [String] = uses.map { "\($0.role) \(ResourceUse.hundredths($0.processorPercent)) %" }
    return Finding(
      subject: "idle, \(name) at \(interval.readable)",
      measured: parts.joined(separator: ", ") + " of a core",
      budget: "",
      passed: nil,
      figures: Dictionary(uses.map { ($0.role + "Percent", $0.processorPercent) }) { first, _ in first }
    )
  }

  private func settledCluster(_ agent: any FailoverAgent, _ plan: ClusterPlan, _ workspace: Workspace)
    throws(DrillError)
    -> Cluster<ClusterPlan>
  {
    var plan: ClusterPlan = plan
    plan.probes = false
    return try Cluster(agent: agent, plan: plan, workspace: workspace).settled()
  }
}
