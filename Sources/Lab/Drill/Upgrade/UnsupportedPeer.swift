// A pair in which one host runs a release that is too old to upgrade from. Such a pair gets two promises only: the current
// node says so, and a split brain ends.

import Base
import Control
import Settings
import Testbed

package struct UnsupportedPeer: Sendable {
  private let old: Release
  private let current: Release

  /// The promise has no time limit. This one is far above what a busy machine needs.
  private static let patience: Duration = .seconds(1)

  package init(old: Release, current: Release) { (self.old, self.current) = (old, current) }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    let runner = CaseRunner(workspace: workspace, rest: Self.patience * 2, overlap: Self.patience)
    var findings: [Finding] = []
    for preempt in [true, false] {
      var plan = ClusterPlan(interval: ClusterSettings.defaultInterval)
      (plan.preempt, plan.probes) = (preempt, false)
      // After the handover, the old node would keep the VIP by its rank, and the current one by the operator's choice.
      for (oldHost, handsOver) in [(0, false), (1, false), (0, true)] {
        let pair = MixedPair(old: old, current: current, oldHost: oldHost)
        let contender = Contender(agent: pair, plan: plan, title: "\(pair.name), preempt: \(preempt)")
        findings.append(try runner.run(Self.splitBrain(of: pair, handsOver), on: contender, narrate: narrate).finding)
      }
    }
    return findings
  }

  private static func splitBrain(of pair: MixedPair, _ handsOver: Bool) -> Case {
    let split: Case.Steps = { cluster in
      let handover: [Case.Step] = [.handOver(from: cluster.alpha, to: cluster.beta), .expect([cluster.beta])]
      // The partition outlasts the ride-through, after which neither master gives way as a stand-in.
      let length: Duration = GroupSettings.defaultRideThrough + .seconds(1)
      let partition: [Case.Step] = [.inject(.partition), .wait(length), .expect(cluster.hosts)]
      return [.run(pair.expectWarning)] + (handsOver ? handover : []) + partition
    }
    let summary: String = "a partition heals" + (handsOver ? ", after a handover to beta" : "")
    return Case("partition", summary, ends: .onOneHost, within: patience, after: split) { _ in [.heal] }
  }
}

/// Two releases of Baton. Only the old release's own command line speaks to its daemon.
private struct MixedPair: FailoverAgent {
  let old: Release
  let current: Release
  /// The number of the host with the old release.
  let oldHost: Int

  var name: String { "\(old.version) on \(Lab.hostNames[oldHost])" }
  var meanIntervalShare: Double { current.agent.meanIntervalShare }
  var guardian: String? { current.agent.guardian }

  private func agent(on host: Host) -> Baton { (host.number == oldHost ? old : current).agent }

  func obstacle(to scenario: Scenario) -> String? { nil }

  func start(on host: Host, in lab: Lab, plan: ClusterPlan) throws(DrillError) -> ChildProcess {
    try agent(on: host).start(on: host, in: lab, plan: plan)
  }

  func hasSettled(master: Host, backups: [Host], plan: ClusterPlan) -> Bool {
    guard let status = try? current.agent.client(of: ([master] + backups)[1 - oldHost]).status() else { return false }
    return status.nodes.allSatisfy { $0.state == .alive } && status.groups.first?.master == master.name
  }

  func stateChanges(on host: Host) -> Int { 0 }

  func handOver(from: Host, to: Host) throws(DrillError) {
    try Tool.run(command(["handover", ClusterPlan.groupName(0), "--to", to.name], on: from))
  }

  /// Expects `baton status` on the current node to name its peer with the old release, and not to say "Healthy".
  func expectWarning(_ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    let status: [String] = command(["status"], on: cluster.hosts[1 - oldHost])
    let text: String = try Tool.run(["sh", "-c", #""$@" || true"#, "sh"] + status)
    let peer: String = cluster.hosts[oldHost].name
    cluster.expect("the status to name \(peer) with \(old.version)", within: .zero) {
      text.split(separator: "\n").contains { $0.contains(peer) && $0.contains(old.version) }
    }
    cluster.expect("a status other than Healthy", within: .zero) { !text.contains("Healthy") }
  }

  private func command(_ arguments: [String], on host: Host) -> [String] {
    [agent(on: host).tool] + arguments + ["--runtime-directory", agent(on: host).runtimeDirectory(of: host)]
  }
}
