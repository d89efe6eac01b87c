// Short interruptions of a master that has open connections to a VIP of each address family.

import Base
import Control
import Testbed

/// A short interruption of the master.
package enum Hiccup: String, CaseIterable, Sendable {
  /// The processes of the failover daemon stop.
  case stall
  /// All processes of the host stop, and its frames are dropped: a virtual machine during a snapshot.
  case pause
  /// The frames of the host are dropped.
  case blip

  /// The VIPs of a cluster that goes through hiccups.
  package static let addresses: [String] = [Lab.virtualAddress, Lab.virtualAddress6]

  package func fault(on host: Host) -> Fault {
    switch self {
    case .stall: .freeze(host)
    case .pause: .pause(host)
    case .blip: .powerOff(host)
    }
  }

  /// Builds a settled cluster with IPv6, whatever the plan says, and opens checked connections to both VIPs.
  ///
  /// - Parameter turns: See `Load.Pattern.checked`.
  package static func loadedCluster(agent: any FailoverAgent, plan: ClusterPlan, turns: Int = 1, workspace: Workspace)
    throws(DrillError) -> (Cluster<ClusterPlan>, Load)
  {
    // The drill's own web server has no IPv6.
    guard Tool.find("nginx") != nil else { throw DrillError("find", "nginx", "not installed") }
    var plan: ClusterPlan = plan
    plan.hasIPv6 = true
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace).settled()
    return try cluster.setUp { () throws(DrillError) in
      (cluster, try Load(.checked(to: addresses, turns: turns), in: cluster))
    }
  }
}

extension Cluster where Plan == ClusterPlan {
  /// Waits until beta knows the connections, and so could reset them.
  package func awaitReplication(of loads: Load...) {
    guard agent.resetsConnections else { return }
    let count: Int = loads.map(\.count).reduce(0, +)
    expect("beta to list the connections", every: .milliseconds(50)) { agent.listedConnections(on: beta) >= count }
  }

  /// Waits until alpha alone serves the group, and beta stands ready.
  package func awaitReturn() {
    expect("alpha to be master again", every: .milliseconds(50)) { isAnswered(by: [alpha]) && isSettled }
  }

  /// How often the state hook has run, on all hosts together.
  package var hookRuns: Int { hosts.flatMap { StateHook.runs(on: $0) }.count }

  /// The hiccups that the successors have logged as ridden through.
  package var returns: Int { rideThroughEvents.count { $0.rideThrough?.took != nil } }

  /// The provisional takeovers that have become final.
  package var finalMoves: Int { rideThroughEvents.count { $0.rideThrough?.phase == .final } }

  /// The lines of both agents' logs about ride-through.
  var rideThroughEvents: [LoggedEvent] { hosts.flatMap(loggedEvents).matching(.rideThrough) }
}
