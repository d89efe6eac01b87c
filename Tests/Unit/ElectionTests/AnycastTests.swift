// Which nodes serve an anycast group, and in which order a node leaves it.

import Base
import ConfigFile
import Election
import Health
import Settings
import Simulation
import Testing

extension Plan {
  fileprivate static func routed(anycast: Bool = true, _ change: (inout Plan) -> Void = { _ in }) -> Plan {
    var plan = Plan()
    (plan.nodes, plan.isRouted, plan.isAnycast) = (3, true, anycast)
    change(&plan)
    return plan
  }
}

extension SmallCluster {
  fileprivate static func started(
    _ plan: Plan = .routed(),
    _ change: (inout GroupSettings) -> Void = { _ in }
  ) throws -> SmallCluster {
    var cluster = try SmallCluster(plan, change)
    for host in cluster.hosts.indices {
      cluster.tell(host, .bgpSessions([.v4]))
      if plan.hasProbes { cluster.probe(on: host, .passed(.milliseconds(1))) }
    }
    cluster.run(for: .milliseconds(500))
    cluster.forgetEffects()
    return cluster
  }

  fileprivate mutating func probe(on host: Int, _ outcome: ProbeOutcome) {
    for name in ["http", "load", "http", "load"] {
      tell(host, .probe(group: Self.group, name: name, result: ProbeResult(outcome: outcome)))
    }
  }

  fileprivate mutating func reload(_ host: Int, anycast: Bool) throws {
    tell(host, .reconfigure(try Plan.routed(anycast: anycast).configuration(of: host).settings))
    run(for: .milliseconds(300))
  }

  fileprivate var announcers: [Int] { hosts.indices.filter { status(of: $0)?.announced.isEmpty == false } }

  fileprivate var sawRival: Bool {
    hosts.flatMap(\.events).contains { if case .group(_, .rivalSeen) = $0 { true } else { false } }
  }
}

extension SmallCluster.Host {
  /// What it has done to routes, addresses and hooks, in order.
  fileprivate var steps: [String] {
    effects.compactMap { effect in
      switch effect {
      case .announceRoutes(_, _, let term, _): term == nil ? "announce" : "announce with a term"
      case .withdrawRoutes: "withdraw"
      case .addAddresses: "add"
      case .removeAddresses: "remove"
      case .runHook(_, _, let hook, _): hook.rawValue
      case .notifyHook(_, let transition): transition.hook?.rawValue
      default: nil
      }
    }.uniqued()
  }
}

@Suite("Anycast")
struct AnycastTests {
  @Test func `all nodes serve, and a death changes nothing on the others`() throws {
    var cluster: SmallCluster = try .started(.routed { $0.hasHooks = true })
    #expect(cluster.masters == [0, 1, 2] && cluster.announcers == [0, 1, 2])
    #expect(!cluster[0].group.settings.isResetting)
    (cluster[0].isDown, cluster[1].isDown) = (true, true)
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [2] && cluster[2].steps == [] && !cluster.sawRival)
  }

  @Test(arguments: [nil, .seconds(2)] as [Duration?])
  func `a node withdraws, answers while the routers follow, and lets go`(drain: Duration?) throws {
    var cluster: SmallCluster = try .started(.routed { $0.hasHooks = true }) {
      $0.delivery = .anycast(.init(), overlap: drain)
    }
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: (drain ?? .seconds(1)) - .milliseconds(10))
    #expect(cluster[0].steps == ["withdraw"] && cluster.masters == [0, 1, 2])
    #expect(cluster.status(of: 0)?.drain != nil && cluster[0].node.isMoving)
    cluster.run(for: .milliseconds(20))
    #expect(cluster[0].steps == ["withdraw", "before-release", "remove", "backup"])
    #expect(cluster.status(of: 0)?.drain == nil && cluster[0].group.isServedElsewhere)
    cluster.forgetEffects()
    cluster.tell(0, .maintenance(on: false, until: nil))
    #expect(cluster[0].steps == ["before-promote", "add", "master", "announce"] && cluster[0].group.reason == .joined)
    #expect(cluster[1].steps == [])
  }

  @Test func `without bgp the VIPs go at once`() throws {
    var cluster: SmallCluster = try .started { $0.delivery = .anycast(nil, overlap: nil) }
    cluster.tell(0, .maintenance(on: true, until: nil))
    #expect(cluster.masters == [1, 2] && cluster[0].steps == ["remove"])
  }

  @Test func `a probe that recovers in time costs only the route`() throws {
    var cluster: SmallCluster = try .started(.routed { ($0.hasProbes, $0.whenAllFail) = (true, .drop) })
    cluster.probe(on: 1, .refused)
    #expect(cluster.announcers == [0, 2])
    cluster.probe(on: 1, .passed(.milliseconds(1)))
    cluster.run(for: .milliseconds(1500))
    #expect(cluster[1].steps == ["withdraw", "announce"] && cluster.masters == [0, 1, 2])
  }

  @Test func `when all are unhealthy nobody serves, and the first to recover does`() throws {
    var cluster: SmallCluster = try .started(.routed { ($0.hasProbes, $0.whenAllFail) = (true, .drop) })
    for host in 0..<3 { cluster.probe(on: host, .refused) }
    #expect(cluster.announcers == [] && !cluster[2].group.isServedElsewhere)
    cluster.run(for: .milliseconds(2100))
    #expect(cluster.masters == [] && cluster[0].events.contains(.group("web", .vacant(for: .seconds(1)))))
    cluster.probe(on: 1, .passed(.milliseconds(1)))
    #expect(cluster.announcers == [1] && cluster[1].group.reason == .noMaster)
  }

  @Test func `maintenance has not settled while an unhealthy node asks whether its peers serve on`() throws {
    var cluster = try SmallCluster.started(.routed { $0.hasProbes = true }) { $0.whenAllFail = .keep }
    for host in 0..<3 { cluster.probe(on: host, .refused) }
    cluster.run(for: .seconds(3))
    try #require(cluster.announcers == [0, 1, 2] && !cluster[0].node.isMoving)
    cluster[1].isDown = true
    cluster.run(for: .milliseconds(5))
    cluster.tell(0, .maintenance(on: true, until: nil))
    #expect(cluster.announcers.contains(0) && cluster[0].node.isMoving)
    cluster.run(for: .seconds(3))
    #expect(!cluster.announcers.contains(0) && !cluster[0].node.isMoving)
  }

  @Test(arguments: [1, 3])
  func `with keep the last node to fail stays, also without bgp`(nodes: Int) throws {
    var cluster: SmallCluster = try .started(.routed { $0.hasProbes = true }) {
      for host in nodes..<3 { $0.priorities[host] = nil }
      $0.delivery = .anycast(nil, overlap: nil)
    }
    for host in (0..<nodes).reversed() {
      cluster.probe(on: host, .refused)
      cluster.run(for: .milliseconds(1200))
    }
    #expect(cluster.masters == [0] && cluster[0].steps == [])
    #expect(cluster[0].events.count { if case .group(_, .kept) = $0 { true } else { false } } == 1)
    #expect(!cluster.hosts.flatMap(\.events).contains { if case .group(_, .vacant) = $0 { true } else { false } })
  }

  @Test func `the last node stays in maintenance until another serves, but not when it stops`() throws {
    var cluster: SmallCluster = try .started()
    for host in [2, 1, 0] { cluster.tell(host, .maintenance(on: true, until: nil)) }
    cluster.run(for: .milliseconds(1100))
    #expect(cluster.masters == [2] && cluster.announcers == [2])
    #expect(cluster[2].group.reason == .keptThough(.maintenance))
    cluster.tell(0, .maintenance(on: false, until: nil))
    #expect(cluster.announcers == [0])
    cluster.run(for: .milliseconds(1100))
    cluster.tell(0, .leave)
    #expect(cluster.announcers == [] && !cluster[0].node.hasLeft)
    cluster.tell(0, .leaveNow)
    #expect(cluster[0].node.hasLeft)
  }

  @Test func `a node without a session does not relieve one in maintenance`() throws {
    var cluster: SmallCluster = try .started(.routed { $0.nodes = 2 })
    cluster.tell(1, .bgpSessions([]))
    cluster.tell(0, .maintenance(on: true, until: nil))
    #expect(cluster.announcers.contains(0))
    cluster.tell(1, .bgpSessions([.v4]))
    #expect(cluster.announcers == [1])
  }

  @Test func `a handover is refused with the way out`() throws {
    var cluster: SmallCluster = try .started()
    cluster.tell(0, .handover(request: 1, group: SmallCluster.group, to: "b"))
    let refusals: [String] = cluster[0].effects.compactMap {
      if case .answer(1, .refused(let why)) = $0 { why } else { nil }
    }
    #expect(refusals.count == 1 && refusals.allSatisfy { $0.contains("baton maintenance on") })
    #expect(cluster.masters == [0, 1, 2])
  }

  @Test func `a rolling reload changes the mode without a gap or an alarm`() throws {
    var cluster: SmallCluster = try .started(.routed(anycast: false))
    for host in [2, 1] { try cluster.reload(host, anycast: true) }
    #expect(cluster.masters == [0])
    try cluster.reload(0, anycast: true)
    #expect(cluster.announcers == [0, 1, 2] && cluster[0].steps == ["announce"])
    for host in [1, 0, 2] { try cluster.reload(host, anycast: false) }
    #expect(cluster.announcers == [0] && cluster[0].steps == ["announce", "announce with a term"])
    #expect(!cluster.sawRival)
  }

  @Test func `a master with the old file can hand over when it stops`() throws {
    var cluster: SmallCluster = try .started(.routed(anycast: false))
    for host in [2, 1] { try cluster.reload(host, anycast: true) }
    cluster.tell(0, .leave)
    cluster.run(for: .milliseconds(50))
    #expect(cluster.masters == [1, 2] && cluster[1].group.reason == .handedOverBy(node: "a", cause: .shutdown))
  }

  @Test func `a balancer joins once it has verdicts on its servers`() throws {
    let text: String = """
      cluster: shop
      key-file: key
      nodes: { a: { address: 10.1.0.1 }, b: { address: 10.1.0.2 } }
      groups:
        web:
          virtual-addresses: [10.2.0.10/32 on lo]
          mode: anycast
          services:
            http: { port: 80, servers: [10.3.0.1], probe: { http: /health } }
      """
    let file = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "a")
    var cluster: SmallCluster = try .started { $0.services = file.settings.groups[0].services }
    #expect(cluster.masters.count < 3 && !cluster.masters.isEmpty)
    for host in 0..<3 { cluster.tell(host, .serversProbed([SmallCluster.group])) }
    #expect(cluster.masters == [0, 1, 2])
  }
}
