// Passing faults on either host that must break no connection and run no hook.

import Testbed

/// A fault of the table `connections`.
package enum Disturbance: String, CaseIterable, Sendable {
  /// See `Hiccup`.
  case stall, blip
  /// The switch drops all frames that the master sends, also those to the clients.
  case masterEgress = "master-egress"
  /// The switch drops all frames to the master.
  case masterIngress = "master-ingress"
  case standbyEgress = "standby-egress"
  case standbyIngress = "standby-ingress"
  /// Downloads fill the master's uplink, which delays and drops its heartbeats.
  case fullQueue = "full-queue"

  /// Brings the fault about, and ends it after some time.
  ///
  /// - Parameter onset: Runs as soon as the fault is in force.
  package func strike(_ cluster: Cluster<ClusterPlan>, for length: Duration, onset: () -> Void = {}) throws(DrillError)
  {
    var downloads: Load?
    defer { downloads?.end() }
    switch self {
    case .stall: try cluster.inject(Hiccup.stall.fault(on: cluster.alpha))
    case .blip: try cluster.inject(Hiccup.blip.fault(on: cluster.alpha))
    case .masterEgress: try Self.drop("iifname \(cluster.alpha.ports[0])", in: cluster.lab)
    case .masterIngress: try Self.drop("oifname \(cluster.alpha.ports[0])", in: cluster.lab)
    case .standbyEgress: try Self.drop("iifname \(cluster.beta.ports[0])", in: cluster.lab)
    case .standbyIngress: try Self.drop("oifname \(cluster.beta.ports[0])", in: cluster.lab)
    case .fullQueue: downloads = try Self.congest(cluster)
    }
    onset()
    MonotonicClock.sleep(for: length)
    switch self {
    case .stall, .blip: try cluster.heal()
    case .masterEgress, .masterIngress, .standbyEgress, .standbyIngress: try cluster.lab.heal()
    case .fullQueue: _ = try cluster.queueDrops()
    }
  }

  private static func drop(_ match: String, in lab: Lab) throws(DrillError) {
    try lab.shell(in: lab.networkSwitch.namespace, "nft add rule bridge faults crossing \(match) drop")
  }

  private static func congest(_ cluster: Cluster<ClusterPlan>) throws(DrillError) -> Load {
    // This is nginx's default root, so it needs no further directive.
    for host in cluster.hosts { _ = try WebRequest.prepare(in: host.directory + "/html") }
    try cluster.shapeUplinks()
    return try Load(.web(.bulk, clients: LoadSituation.uplink.clients), in: cluster)
  }
}
