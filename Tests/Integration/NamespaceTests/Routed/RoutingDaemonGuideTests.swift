// Docs/Guide/RoutingDaemons.md: FRR or BIRD on each host exports Baton's addresses. The files are the guide's own, with the lab's
// addresses and paths.

import Drill
import Glibc
import Testbed
import Testing

@Suite("The guide to FRR and BIRD", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RoutingDaemonGuideTests {
  @Test("The routes follow the VIPs through each failure that the guide lists", arguments: RoutingDaemon.Kind.allCases)
  func failures(kind: RoutingDaemon.Kind) throws {
    try Self.inLab(kind, isAnycast: false) { cluster, daemons in
      let (alpha, beta): (Host, Host) = (cluster.alpha, cluster.beta)
      func awaitMaster(_ host: Host, within timeout: Duration = .seconds(20)) throws {
        try cluster.awaitRoutes(to: [host], within: timeout)
        try cluster.awaitService(by: host)
      }
      try cluster.settle()
      #expect(cluster.hosts.map(cluster.lab.routeCount) == [2, 0], "only the VIPs are exported")
      try cluster.expectToLast("refreshed VIPs stay routed", for: .seconds(4)) { cluster.isRouted(to: [alpha]) }

      try cluster.baton(alpha, "maintenance", "on")
      try awaitMaster(beta)
      try cluster.baton(alpha, "maintenance", "off")
      try awaitMaster(alpha)

      // Only the VIPs' lifetime ends these routes.
      try cluster.inject(.kill(alpha))
      try awaitMaster(beta, within: .seconds(8))
      try cluster.start(on: alpha)
      try awaitMaster(alpha)

      daemons[0].end()
      try awaitMaster(beta)

      // Only BFD ends these: the hold time is minutes.
      try cluster.inject(.powerOff(beta))
      try cluster.awaitRoutes(to: [], within: .seconds(5))
    }
  }

  @Test("With anycast, BFD withdraws a node that has lost power", arguments: RoutingDaemon.Kind.allCases)
  func anycast(kind: RoutingDaemon.Kind) throws {
    try Self.inLab(kind, isAnycast: true) { cluster, _ in
      try cluster.awaitSpread(over: cluster.hosts)
      try cluster.baton(cluster.beta, "maintenance", "on")
      try cluster.awaitSpread(over: [cluster.alpha])
      try cluster.baton(cluster.beta, "maintenance", "off")
      try cluster.awaitSpread(over: cluster.hosts)
      try cluster.inject(.powerOff(cluster.beta))
      try cluster.awaitRoutes(to: [cluster.alpha], within: .seconds(5))
      try cluster.awaitSpread(over: [cluster.alpha])
    }
  }

  /// Sets both hosts up as the guide says, and waits for BFD. The router is BIRD.
  private static func inLab(
    _ kind: RoutingDaemon.Kind,
    isAnycast: Bool,
    _ body: (Cluster<RoutedPlan>, [RoutingDaemon]) throws -> Void
  ) throws {
    let guide = try Guide("RoutingDaemons.md")
    var plan = RoutedPlan()
    // The longest interval at which the VIPs still have their shortest lifetime.
    (plan.announces, plan.interval) = (false, .milliseconds(750))
    try Cluster.inRoutedLab(plan, router: nil) { cluster in
      var router: RouterPlan = plan.router(in: cluster.lab)
      for index in router.neighbors.indices { router.neighbors[index].options = ["bfd on"] }
      try cluster.startRouter(.bird, router, adding: "protocol bfd {}")
      let daemons: [RoutingDaemon] = try cluster.hosts.map { try startDaemon(kind, on: $0, cluster, guide) }
      for host in cluster.hosts {
        let file: String = try guide.block(with: "groups:").replacing("/usr/local/bin", with: host.directory)
        var group: String = "groups:" + String(file.split(separator: "groups:")[1])
        if isAnycast { group = group.replacing("priority: { alpha: 200, beta: 100 }", with: "mode: anycast") }
        let head: Substring = plan.text(for: host, in: cluster.lab).split(separator: "groups:")[0]
        try cluster.write(text: head + group, on: host)
      }
      try cluster.wait(for: "BFD with both hosts", atMost: .seconds(40)) {
        ((try? cluster.router?.ask("show bfd sessions")) ?? "").ranges(of: " Up ").count == 2
      }
      try cluster.startDaemons()
      try body(cluster, daemons)
    }
  }

  /// Starts a host's routing daemon, and installs the probe's script.
  private static func startDaemon(
    _ kind: RoutingDaemon.Kind,
    on host: Host,
    _ cluster: Cluster<RoutedPlan>,
    _ guide: Guide
  ) throws -> RoutingDaemon {
    func block(with words: String) throws -> String {
      try guide.block(with: words).replacing("192.0.2.1", with: cluster.lab.gateways(of: host)[0])
    }
    // Another address on `lo`, which the filters must keep back.
    try cluster.lab.shell(on: host, "ip address add 10.99.0.\(host.number + 1)/32 dev lo")
    let sockets: String = "\(host.directory)/\(kind.rawValue)"
    let script: String = try block(with: kind == .bird ? "birdc" : "vtysh")
      .replacing("birdc", with: "birdc -s \(sockets)/control")
      .replacing("vtysh", with: "vtysh --vty_socket \(sockets)")
    try Files.write(script, to: host.directory + "/bgp-established", mode: 0o755)
    let text: String =
      switch kind {
      case .bird: "router id \(host.addresses[0]);\nprotocol device {}\n" + (try block(with: "protocol direct"))
      case .frr: try block(with: "router bgp")
      }
    return try RoutingDaemon(kind, configuration: text, on: host, workspace: cluster.lab.workspace, withBFD: true)
  }
}
