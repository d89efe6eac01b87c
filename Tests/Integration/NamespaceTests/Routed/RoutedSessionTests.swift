// The kinds of BGP sessions, and the ways in which they fail, against real routers.

import Control
import Drill
import Testbed
import Testing

@Suite("BGP sessions", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RoutedSessionTests {
  @Test(
    "The usual file, with one peer for all nodes, serves a client behind the router",
    arguments: RoutingDaemon.Kind.allCases
  )
  func usual(router: RoutingDaemon.Kind) throws {
    try Cluster.inRoutedLab(router: nil) { cluster in
      // The peer is the router's loopback address, which BIRD does not accept for a direct neighbor.
      var theirs: RouterPlan = cluster.plan.router(in: cluster.lab)
      for index in theirs.neighbors.indices { theirs.neighbors[index].isMultihop = router == .bird }
      for index in theirs.neighbors.indices {
        theirs.neighbors[index].options = [router == .bird ? "ttl security on" : "ttl-security hops 1"]
      }
      // For such a neighbor it looks the next hop up in its own table.
      try cluster.startRouter(router, theirs, adding: router == .bird ? "protocol direct { ipv4; }" : "")
      cluster.plan.virtualAddresses = ["203.0.113.10"]
      for host in cluster.hosts {
        let text: String = """
          cluster: usual
          node: \(host.name)
          key-file: key
          heartbeat: { interval: \(DaemonPlan.interval) }
          bgp: { as: 65001, peers: [{ address: 192.0.2.1, as: 65000 }] }
          nodes: { alpha: { address: \(cluster.alpha.addresses[0]) }, beta: { address: \(cluster.beta.addresses[0]) } }
          groups:
            web: { virtual-addresses: [203.0.113.10/32 on lo], priority: { alpha: 200, beta: 100 }, bgp: true }

          """
        try cluster.write(text: text, on: host)
      }
      try cluster.startDaemons()
      try cluster.settle()
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("With iBGP over IPv6, a new master beats a dead one's route", arguments: RoutingDaemon.Kind.allCases)
  func internalBGP(router: RoutingDaemon.Kind) throws {
    var plan: RoutedPlan = .patient
    (plan.autonomousSystem, plan.peersOverIPv6, plan.holdTime) = (plan.peerAutonomousSystem, true, .seconds(90))
    try Cluster.settledInRoutedLab(plan, router: router) { cluster in
      try cluster.awaitService(by: cluster.alpha)
      try cluster.inject(.powerOff(cluster.alpha))
      try cluster.awaitService(by: cluster.beta)
      #expect(cluster.routerHasPaths(through: cluster.alpha))
    }
  }

  @Test("4-byte AS numbers, communities and TCP MD5 reach the router", arguments: RoutingDaemon.Kind.allCases)
  func attributes(router: RoutingDaemon.Kind) throws {
    var plan: RoutedPlan = .patient
    (plan.autonomousSystem, plan.peerAutonomousSystem) = (4_200_000_001, 4_200_000_000)
    (plan.peer, plan.peersOverIPv6) = (["password-file: secret"], router == .frr)
    plan.announcement = #"{ communities: ["65000:1", "4200000001:2:3"] }"#
    try Cluster.inRoutedLab(plan, router: nil) { cluster in
      var theirs: RouterPlan = plan.router(in: cluster.lab)
      for index in theirs.neighbors.indices { theirs.neighbors[index].password = "sesame" }
      try cluster.startRouter(router, theirs)
      for host in cluster.hosts { try Files.write("sesame\n", to: host.directory + "/secret", mode: 0o600) }
      try cluster.startDaemons()
      try cluster.settle()
      try cluster.awaitService(by: cluster.alpha)
      let words: [String] =
        router == .bird
        ? ["as_path: 4200000001\n", "(65000,1)", "(4200000001, 2, 3)"]
        : [" 4200000001\n", "Community: 65000:1", "Community: 4200000001:2:3"]
      for address in RoutedLab.virtualAddresses {
        let paths: String = cluster.router?.paths(to: address) ?? ""
        #expect(words.allSatisfy { paths.contains($0) }, "\(paths)")
      }
      #expect(
        try !(cluster.baton(cluster.alpha, "status", "--json") + cluster.log(of: cluster.alpha)).contains("sesame")
      )
    }
  }

  @Test("A peer beyond the router is reached only with multihop", arguments: RoutingDaemon.Kind.allCases)
  func multihop(kind: RoutingDaemon.Kind) throws {
    try Cluster.inRoutedLab(router: nil) { cluster in
      let far: Host = cluster.lab.client
      var theirs: RouterPlan = cluster.plan.router(in: cluster.lab)
      for index in theirs.neighbors.indices { theirs.neighbors[index].isMultihop = true }
      let server = try RoutingDaemon(
        kind,
        configuration: theirs.text(for: kind),
        on: far,
        workspace: cluster.lab.workspace
      )
      cluster.plan.peers["alpha"] = ["{ address: \(far.addresses[0]), as: 65000, multihop: true }"]
      cluster.plan.peers["beta"] = ["{ address: \(far.addresses[0]), as: 65000 }"]
      try cluster.startDaemons()
      try cluster.wait(for: "alpha's routes") {
        zip(RoutedLab.virtualAddresses, cluster.alpha.addresses).allSatisfy { server.paths(to: $0).contains($1) }
      }
      try cluster.wait(for: "the hint on beta") {
        cluster.session(of: cluster.beta)?.lastError?.message.contains("multihop") == true
      }
      #expect(cluster.session(of: cluster.beta)?.isUp == false)
    }
  }

  @Test("Routes that the router sends are not learnt, and no graceful restart is offered")
  func onlyAnnounces() throws {
    try Cluster.inRoutedLab(router: nil) { cluster in
      let more: String = "router bgp 65000\n no bgp network import-check\n network 198.51.100.0/24"
      try cluster.startRouter(.frr, adding: more)
      try cluster.startDaemons()
      try cluster.settle()
      let router: RoutingDaemon = try #require(cluster.router)
      let neighbor: String = "show bgp ipv4 unicast neighbors \(cluster.alpha.addresses[0])"
      try cluster.wait(for: "the router's own route to be sent") {
        (try? router.ask(neighbor + " advertised-routes"))?.contains("198.51.100.0/24") == true
      }
      try cluster.expectToLast("the session is up", for: .seconds(1)) {
        cluster.session(of: cluster.alpha)?.isUp == true
      }
      #expect(try !cluster.lab.shell(on: cluster.alpha, "ip route show table all").contains("198.51.100."))
      let capabilities: String = try router.ask("show bgp neighbors \(cluster.alpha.addresses[0])")
      #expect(capabilities.contains("Graceful Restart Capability: advertised\n"), "\(capabilities)")
    }
  }

  @Test(
    "Wrong AS, wrong password and refusal are told apart, wherever one looks",
    arguments: RoutingDaemon.Kind.allCases
  )
  func failures(router: RoutingDaemon.Kind) throws {
    var plan: RoutedPlan = .patient
    plan.size = 5
    try Cluster.inRoutedLab(plan, router: nil) { cluster in
      let hosts: [Host] = cluster.hosts
      func entry(_ number: Int, _ rest: String) -> [String] {
        ["{ address: \(cluster.lab.gateways(of: hosts[number])[0]), \(rest) }"]
      }
      var theirs: RouterPlan = plan.router(in: cluster.lab)
      theirs.neighbors[0].autonomousSystem = 65_002
      cluster.plan.peers[hosts[1].name] = entry(1, "as: 65009")
      theirs.neighbors[2].password = "sesame"
      cluster.plan.peers[hosts[2].name] = entry(2, "as: 65000, password-file: secret")
      try Files.write("barley\n", to: hosts[2].directory + "/secret", mode: 0o600)
      cluster.plan.peers[hosts[3].name] = entry(3, "as: 65000, port: 1179")
      theirs.neighbors.remove(at: 4)
      try cluster.startRouter(router, theirs)
      try cluster.startDaemons()
      for (host, kind) in zip(hosts, ["wrongAS", "wrongAS", "password", "refused", "refused"]) {
        try cluster.wait(for: "\(kind) on \(host.name)") { cluster.session(of: host)?.lastError?.kind == kind }
        let words = ["wrongAS": "wrong AS", "password": "wrong password"][kind] ?? kind
        for command in ["status", "events", "diagnose"] {
          let output: String = cluster.output(of: command, on: host)
          #expect(output.contains(words), "\(command) on \(host.name): \(output)")
        }
        #expect(cluster.sessionMetrics(of: host) == ["0"])
      }
      #expect(cluster.isRouted(to: []))

      // The right password needs no restart.
      try Files.write("sesame\n", to: hosts[2].directory + "/secret", mode: 0o600)
      try cluster.baton(hosts[2], "reload")
      try cluster.awaitService(by: hosts[2])
    }
  }

  @Test("A reload adds and removes a peer, and changes communities, without touching the other session")
  func reload() throws {
    var plan: RoutedPlan = .patient
    try Cluster.inRoutedLab(plan, router: nil) { cluster in
      let alpha: Host = cluster.alpha
      var second: RoutedPlan = plan
      second.peersOverIPv6 = true
      try cluster.startRouter(
        .bird,
        RouterPlan(neighbors: [plan, second].flatMap { $0.router(in: cluster.lab).neighbors })
      )
      try cluster.start(on: alpha)
      try cluster.awaitRoutes(to: [alpha])
      let first: Set<String> = cluster.sessions(of: alpha)
      func reload(_ changed: RoutedPlan) throws {
        try cluster.write(changed, on: alpha)
        try cluster.baton(alpha, "reload")
      }
      func paths() -> String { cluster.router?.paths(to: RoutedLab.virtualAddresses[0]) ?? "" }

      var both: RoutedPlan = plan
      both.peers[alpha.name] = [plan, second].map { $0.routerEntry(for: alpha, in: cluster.lab) }
      try reload(both)
      try cluster.wait(for: "the route over the new session") { paths().contains("[n2 ") }
      #expect(cluster.sessionMetrics(of: alpha) == ["1", "1"])

      plan.announcement = #"{ communities: ["65000:7"] }"#
      try reload(plan)
      try cluster.wait(for: "one route, with the community") {
        !paths().contains("[n2 ") && paths().contains("(65000,7)")
      }
      #expect(cluster.sessions(of: alpha) == first)
      #expect(cluster.status(of: alpha)?.bgp?.sessions.map(\.establishments) == [1])
    }
  }
}
