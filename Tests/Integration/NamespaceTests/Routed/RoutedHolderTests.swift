// One holder behind a real router: which host announces, and when the routes go.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("A routed group", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RoutedHolderTests {
  /// No session times out during a test, and nothing is taken back.
  private static var plan: RoutedPlan {
    var plan: RoutedPlan = .patient
    (plan.holdTime, plan.group) = (.seconds(90), ["preempt: false"])
    return plan
  }

  @Test("Only the master announces, a move resets its clients, and a new master beats a dead one's route")
  func moves() throws {
    try Cluster.settledInRoutedLab(Self.plan) { cluster in
      let (alpha, beta): (Host, Host) = (cluster.alpha, cluster.beta)
      let sessions: [Set<String>] = cluster.hosts.map(cluster.sessions)
      #expect(cluster.hosts.map { cluster.session(of: $0)?.announced } == [2, 0])
      #expect(cluster.status(of: alpha)?.groups.first?.virtualAddresses.map(\.announced) == [true, true])
      #expect(cluster.sessionMetrics(of: beta) == ["1"])
      #expect(!cluster.routerHasPaths(through: beta))

      let planned: [Connection] = try cluster.connect(to: alpha)
      try cluster.baton(alpha, "handover", "web", "--to", beta.name)
      try cluster.awaitService(by: beta)
      try cluster.wait(for: "the clients to be reset") { planned.allSatisfy(\.isClientEnded) }
      #expect(!cluster.routerHasPaths(through: alpha))
      #expect(cluster.hosts.map(cluster.sessions) == sessions)

      let waiting: [Connection] = try cluster.connect(to: beta)
      try cluster.wait(for: "alpha to know the connections") {
        cluster.agent.listedConnections(on: alpha) >= waiting.count
      }
      try cluster.inject(.powerOff(beta))
      try cluster.awaitRoutes(to: [alpha])
      try cluster.wait(for: "the clients to be reset") { waiting.allSatisfy(\.isClientEnded) }
      try cluster.awaitService(by: alpha)
      #expect(cluster.routerHasPaths(through: beta))
    }
  }

  @Test("Clients are reset although the router is slow to follow", arguments: [false, true])
  func resets(isDrained: Bool) throws {
    var plan: RoutedPlan = Self.plan
    if isDrained { plan.group.append("drain: 1s") }
    try Cluster.settledInRoutedLab(plan, router: .frr) { cluster in
      let planned: [Connection] = try cluster.connect(to: cluster.alpha)
      try cluster.baton(cluster.alpha, "handover", "web", "--to", cluster.beta.name)
      try cluster.awaitRoutes(to: [cluster.beta])
      try cluster.wait(for: "both ends to be reset") { planned.allSatisfy(\.isEnded) }

      let waiting: [Connection] = try cluster.connect(to: cluster.beta)
      try cluster.wait(for: "alpha to know the connections") {
        cluster.agent.listedConnections(on: cluster.alpha) >= waiting.count
      }
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try cluster.inject(.powerOff(cluster.beta))
      try cluster.wait(for: "the clients to be reset") { waiting.allSatisfy(\.isClientEnded) }
    }
  }

  @Test(
    "The routes of a dead or hanging agent go with it, with nobody to outbid them",
    arguments: [SIGKILL, SIGSTOP, SIGTERM]
  )
  func lease(signal: Int32) throws {
    try Cluster.inRoutedLab(Self.plan) { cluster in
      try cluster.start(on: cluster.alpha)
      try cluster.awaitRoutes(to: [cluster.alpha])
      let daemon: ChildProcess = try cluster.daemon(on: cluster.alpha)
      // The guardian as well, which would start another agent.
      let victims: [ProcessIdentity] = daemon.processes(.guardian) + daemon.processes(.agent)
      if signal == SIGTERM {
        daemon.signal(signal)
      } else {
        victims.freeze()
        if signal == SIGKILL { victims.kill() }
      }
      try cluster.awaitRoutes(to: [], within: .seconds(5))
      try cluster.wait(for: "the session to end") { !cluster.isConnected(cluster.alpha) }
      guard signal == SIGSTOP else { return }
      for process in victims { process.signal(SIGCONT) }
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("A speaker that is killed or hangs is replaced, and the client is served again", arguments: [SIGKILL, SIGSTOP])
  func speaker(signal: Int32) throws {
    var plan: RoutedPlan = .patient
    plan.holdTime = .seconds(3)
    try Cluster.settledInRoutedLab(plan) { cluster in
      let before: Set<String> = cluster.sessions(of: cluster.alpha)
      try #require(cluster.daemons[cluster.alpha]?.family.first { $0.name == "baton-speaker" }).signal(signal)
      try cluster.wait(for: "another session") { !cluster.sessions(of: cluster.alpha).isSubset(of: before) }
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("A node without a session ranks behind one that has one")
  func rank() throws {
    try Cluster.settledInRoutedLab { cluster in
      try cluster.router?.ask("disable n0")
      try cluster.awaitService(by: cluster.beta)
      #expect(cluster.status(of: cluster.alpha)?.groups.first?.state == .backup)
      try cluster.router?.ask("enable n0")
      try cluster.awaitService(by: cluster.alpha)
    }
  }

  @Test("A master that still answers but is not heard is replaced: there is no echo check")
  func noPing() throws {
    try Cluster.settledInRoutedLab(Self.plan) { cluster in
      let rules: String = "add table inet f; add chain inet f c { type filter hook forward priority 0; }"
      try cluster.lab.shell(on: cluster.lab.router, "nft '\(rules); add rule inet f c udp dport 7112 drop'")
      try cluster.awaitService(by: cluster.beta)
      // Without a witness both hold the VIP, which also shows that the watch can see two holders.
      let watch = try HolderWatch(of: RoutedLab.virtualAddresses[0], in: cluster.lab)
      MonotonicClock.sleep(for: .milliseconds(200))
      #expect(try watch.stop().twoHosts > .zero)

      try cluster.lab.shell(on: cluster.lab.router, "nft delete table inet f")
      try cluster.wait(for: "one master, to which the routes lead") {
        let masters: [Host] = cluster.hosts.filter { cluster.status(of: $0)?.groups.first?.state == .master }
        return masters.count == 1 && cluster.isRouted(to: masters)
      }
    }
  }

  @Test("With a drain, the old holder answers while the router has not followed")
  func drain() throws {
    var plan: RoutedPlan = Self.plan
    plan.group.append("drain: 3s")
    try Cluster.settledInRoutedLab(plan) { cluster in
      let open: [Connection] = try cluster.connect(to: cluster.alpha)
      cluster.router?.process.signal(SIGSTOP)
      try cluster.agent.handOver(from: cluster.alpha, to: cluster.beta)
      try cluster.expectToLast("alpha serves old and new connections", for: .seconds(1)) {
        open.allSatisfy { $0.carries() } && plan.virtualAddresses.allSatisfy { cluster.server(at: $0) == "alpha" }
      }
      cluster.router?.process.signal(SIGCONT)
      try cluster.awaitService(by: cluster.beta)
      try cluster.wait(for: "the rest to be reset") { open.allSatisfy(\.isEnded) }
    }
  }

  @Test("Each row of the drill keeps its budget", arguments: RoutingDaemon.Kind.allCases)
  func drill(router: RoutingDaemon.Kind) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var measurement = RoutedMeasurement(agent: try Baton(directory: BatonTests.programs))
    (measurement.routers, measurement.interval, measurement.slack) = ([router], BatonTests.interval, BatonTests.slack)
    if router == .frr { measurement.rows = [.powerOff, .drain, .routerRestart] }
    measurement.giveUp = .seconds(1)
    let findings: [Drill.Finding] = try measurement.run(workspace: workspace) { _ in }
    #expect(findings.count == measurement.rows.count)
    #expect(findings.allSatisfy { $0.passed != false }, "\(Drill.Finding.text(findings, of: "routed"))")
  }
}
