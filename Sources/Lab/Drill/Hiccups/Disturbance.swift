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
  package func strike(_ cluster: Cluster<ClusterPlan>, for length: Duration) throws(DrillError) {
    switch self {
    case .stall: try cluster.inject(Hiccup.stall.fault(on: cluster.alpha), for: length)
    case .blip: try cluster.inject(Hiccup.blip.fault(on: cluster.alpha), for: length)
    case .masterEgress: try Self.drop("iifname \(cluster.alpha.ports[0])", in: cluster.lab, for: length)
    case .masterIngress: try Self.drop("oifname \(cluster.alpha.ports[0])", in: cluster.lab, for: length)
    case .standbyEgress: try Self.drop("iifname \(cluster.beta.ports[0])", in: cluster.lab, for: length)
    case .standbyIngress: try Self.drop("oifname \(cluster.beta.ports[0])", in: cluster.lab, for: length)
    case .fullQueue: try Self.congest(cluster, for: length)
    }
  }

  private static func drop(_ match: String, in lab: Lab, for length: Duration) throws(DrillError) {
    try lab.shell(in: lab.networkSwitch.namespace, "nft add rule bridge faults crossing \(match) drop")
    MonotonicClock.sleep(for: length)
    try lab.heal()
  }

  private static func congest(_ cluster: Cluster<ClusterPlan>, for length: Duration) throws(DrillError) {
    // This is nginx's default root, so it needs no further directive.
    for host in cluster.hosts { _ = try WebRequest.prepare(in: host.directory + "/html") }
    try cluster.shapeUplinks()
    let downloads = try Load(.web(.bulk, clients: LoadSituation.uplink.clients), in: cluster)
    defer { downloads.end() }
    MonotonicClock.sleep(for: length)
    _ = try cluster.queueDrops()
  }
}
