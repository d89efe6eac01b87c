// One move of a group from the first rack of a fresh fabric to the second.

import Base
import Testbed

/// An event and a setting, as the clients behind each leaf see them.
struct FabricRun {
  enum Event: String, CaseIterable {
    case freeze = "master frozen"
    case drain = "drained handover"
  }

  enum Outbid: String, CaseIterable {
    case asPath = "outbid: as-path"
    case standard = "default"
  }

  /// The flows of one client.
  struct Result {
    /// The longest of any flow.
    let outage: Reading
    /// From the successor's UPDATE to the last change of the route that it causes on this client's path.
    let delay: Duration
    let lost: Int
    let sent: Int
  }

  let event: Event
  let outbid: Outbid
  let agent: Baton
  let interval: Duration

  /// Longer than the default hold time, after which a dead master's route is gone and a new master has prepended its AS.
  private static let settlingTime: Duration = .seconds(12)
  /// A later change of a route is the work of a timer, such as the hold timer, and must not count as the routers' delay.
  private static let longestDelay: Duration = .seconds(1)

  /// - Parameter phase: Spreads the runs over the time between two heartbeats.
  /// - Returns: A result for each rack.
  func measure(after phase: Duration, workspace: Workspace) throws(DrillError) -> [Result] {
    let topology = try Topology(workspace: workspace)
    defer { topology.tearDown() }
    let fabric = try Fabric(in: topology)
    let cluster = try Cluster(of: fabric.hosts, in: topology, plan: SharedFile(file), agent: agent)
    try cluster.startDaemons()
    try cluster.settle()
    try awaitRoutes(toRack: 0, fabric, cluster)
    MonotonicClock.sleep(for: outbid == .asPath ? Self.settlingTime : RoutedRow.drainTime)

    var flows: [Flows] = []
    var routers: [Host: RouterWatch] = [:]
    let processors = try ProcessorWatch(before: Precedence.hosts)
    defer {
      for client in flows { _ = try? client.stop() }
      for router in routers.values { try? router.stop() }
      _ = try? processors.stop()
    }
    for client in fabric.clients { flows.append(try Flows(from: client, in: topology)) }
    for router in fabric.leaves + [fabric.spine] { routers[router] = try RouterWatch(on: router) }
    // The first packets wait for ARP and neighbour discovery.
    let begin: Instant = MonotonicClock.now + .seconds(1)
    MonotonicClock.sleep(until: begin + .milliseconds(300) + phase)
    switch event {
    case .freeze: try cluster.inject(.powerOff(cluster.alpha))
    case .drain: try agent.handOver(from: fabric.hosts[0], to: fabric.hosts[1])
    }
    MonotonicClock.sleep(for: Self.settlingTime)
    let window: Range<Instant> = begin..<MonotonicClock.now
    try awaitRoutes(toRack: 1, fabric, cluster)

    let machine: Lateness = try processors.stop()
    var results: [Result] = []
    // The routers that must change their next hop for each client. The third leaf's is the spine throughout.
    let (old, new): (Host, Host) = (fabric.leaves[0], fabric.leaves[1])
    let paths: [[Host]] = [[new, fabric.spine, old], [new], [new, fabric.spine]]
    for (path, client) in zip(paths, flows) {
      let logs: [ClientLog] = try client.stop().map { $0.within(window) }
      guard !logs.isEmpty, logs.allSatisfy({ $0.attempts.first?.succeeded == true }) else {
        throw DrillError("ping", "the VIPs", "a flow had no answer before the event")
      }
      results.append(
        Result(
          outage: Reading(longestOf: logs.flatMap(\.outages), lateness: machine),
          delay: Self.delay(along: path.compactMap { routers[$0] }, from: fabric.hosts[1]),
          lost: logs.reduce(0) { $0 + $1.lost },
          sent: logs.reduce(0) { $0 + $1.attempts.count }
        )
      )
    }
    return results
  }

  private func awaitRoutes(toRack rack: Int, _ fabric: Fabric, _ cluster: Cluster<SharedFile>) throws(DrillError) {
    try cluster.require("all routes to lead to \(fabric.hosts[rack].name)") {
      RoutedLab.virtualAddresses.allSatisfy { fabric.routes($0, toRack: rack) }
    }
  }

  /// - Parameter path: The successor's own leaf comes first.
  private static func delay(along path: [RouterWatch], from successor: Host) -> Duration {
    var delays: [Duration] = []
    for address in RoutedLab.virtualAddresses.compactMap({ IPAddress($0) }) {
      guard let update: Instant = path.first?.announcement(of: address, by: successor) else { continue }
      delays += path.flatMap { $0.routeChanges(of: address) }.map { (change: Instant) -> Duration in change - update }
    }
    return delays.filter { $0 > .zero && $0 < longestDelay }.max() ?? .zero
  }

  private var file: String {
    """
    cluster: fabric
    key-file: key
    heartbeat: { interval: \(Int(interval.milliseconds))ms }
    bgp: { as: 65001\(outbid == .asPath ? ", " + outbid.rawValue : "") }
    nodes:
      alpha: { address: 10.1.0.11, bgp: { peers: [{ address: 10.1.0.1, as: 65101 }] } }
      beta: { address: 10.2.0.11, bgp: { peers: [{ address: 10.2.0.1, as: 65102 }] } }
    groups:
      web:
        virtual-addresses: [\(RoutedLab.virtualAddresses[0])/32 on lo, "\(RoutedLab.virtualAddresses[1])/128 on lo"]
        priority: { alpha: 200, beta: 100 }
        preempt: false
        bgp: true
        drain: \(RoutedRow.drainTime.components.seconds)s

    """
  }
}
