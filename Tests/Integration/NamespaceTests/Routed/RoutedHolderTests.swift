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
    try RoutedBench.settled(Self.plan) { bench in
      let (alpha, beta): (Host, Host) = (bench.alpha, bench.beta)
      let sessions: [Set<String>] = bench.lab.hosts.map(bench.sessions)
      #expect(bench.lab.hosts.map { bench.session(of: $0)?.announced } == [2, 0])
      #expect(bench.status(of: alpha)?.groups.first?.virtualAddresses.map(\.announced) == [true, true])
      #expect(bench.sessionMetrics(of: beta) == ["1"])
      #expect(!bench.routerHasPaths(through: beta))

      let planned: [IdleConnection] = try bench.connect(to: alpha)
      try bench.baton(alpha, "handover", "web", "--to", beta.name)
      try bench.awaitService(by: beta)
      try bench.wait(for: "the clients to be reset") { planned.allSatisfy(\.isClientEnded) }
      #expect(!bench.routerHasPaths(through: alpha))
      #expect(bench.lab.hosts.map(bench.sessions) == sessions)

      let waiting: [IdleConnection] = try bench.connect(to: beta)
      try bench.wait(for: "alpha to know the connections") { bench.agent.listedConnections(on: alpha) >= waiting.count }
      try bench.lab.powerOff(beta)
      try bench.awaitRoutes(to: [alpha])
      try bench.wait(for: "the clients to be reset") { waiting.allSatisfy(\.isClientEnded) }
      try bench.awaitService(by: alpha)
      #expect(bench.routerHasPaths(through: beta))
    }
  }

  @Test("Clients are reset although the router is slow to follow", arguments: [false, true])
  func resets(isDrained: Bool) throws {
    var plan: RoutedPlan = Self.plan
    if isDrained { plan.group.append("drain: 1s") }
    try RoutedBench.settled(plan, router: .frr) { bench in
      let planned: [IdleConnection] = try bench.connect(to: bench.alpha)
      try bench.baton(bench.alpha, "handover", "web", "--to", bench.beta.name)
      try bench.awaitRoutes(to: [bench.beta])
      try bench.wait(for: "both ends to be reset") { planned.allSatisfy(\.isEnded) }

      let waiting: [IdleConnection] = try bench.connect(to: bench.beta)
      try bench.wait(for: "alpha to know the connections") {
        bench.agent.listedConnections(on: bench.alpha) >= waiting.count
      }
      MonotonicClock.sleep(for: ConnectionTally.replicatedAge)
      try bench.lab.powerOff(bench.beta)
      try bench.wait(for: "the clients to be reset") { waiting.allSatisfy(\.isClientEnded) }
    }
  }

  @Test(
    "The routes of a dead or hanging agent go with it, with nobody to outbid them",
    arguments: [SIGKILL, SIGSTOP, SIGTERM]
  )
  func lease(signal: Int32) throws {
    try RoutedBench.run(Self.plan) { bench in
      try bench.start(on: bench.alpha)
      try bench.awaitRoutes(to: [bench.alpha])
      let daemon: ChildProcess = try #require(bench.agents[bench.alpha])
      // The guardian as well, which would start another agent.
      let victims: [ProcessIdentity] = daemon.processes(.guardian) + daemon.processes(.agent)
      if signal == SIGTERM {
        daemon.signal(signal)
      } else {
        for step in [SIGSTOP, signal] { for process in victims { process.signal(step) } }
      }
      try bench.awaitRoutes(to: [], within: .seconds(5))
      try bench.wait(for: "the session to end") { !bench.isConnected(bench.alpha) }
      guard signal == SIGSTOP else { return }
      for process in victims { process.signal(SIGCONT) }
      try bench.awaitService(by: bench.alpha)
    }
  }

  @Test("A speaker that is killed or hangs is replaced, and the client is served again", arguments: [SIGKILL, SIGSTOP])
  func speaker(signal: Int32) throws {
    var plan: RoutedPlan = .patient
    plan.holdTime = .seconds(3)
    try RoutedBench.settled(plan) { bench in
      let before: Set<String> = bench.sessions(of: bench.alpha)
      try #require(bench.agents[bench.alpha]?.family.first { $0.name == "baton-speaker" }).signal(signal)
      try bench.wait(for: "another session") { !bench.sessions(of: bench.alpha).isSubset(of: before) }
      try bench.awaitService(by: bench.alpha)
    }
  }

  @Test("A node without a session ranks behind one that has one")
  func rank() throws {
    try RoutedBench.settled { bench in
      try bench.router?.ask("disable n0")
      try bench.awaitService(by: bench.beta)
      #expect(bench.status(of: bench.alpha)?.groups.first?.state == .backup)
      try bench.router?.ask("enable n0")
      try bench.awaitService(by: bench.alpha)
    }
  }

  @Test("A master that still answers but is not heard is replaced: there is no echo check")
  func noPing() throws {
    try RoutedBench.settled(Self.plan) { bench in
      let rules: String = "add table inet f; add chain inet f c { type filter hook forward priority 0; }"
      try bench.lab.shell(on: bench.lab.router, "nft '\(rules); add rule inet f c udp dport 7112 drop'")
      try bench.awaitService(by: bench.beta)
      // Without a witness both hold the VIP, which also shows that the watch can see two holders.
      let watch = try HolderWatch(of: RoutedLab.virtualAddresses[0], in: bench.lab)
      MonotonicClock.sleep(for: .milliseconds(200))
      #expect(try watch.stop().twoHosts > .zero)

      try bench.lab.shell(on: bench.lab.router, "nft delete table inet f")
      try bench.wait(for: "one master, to which the routes lead") {
        let masters: [Host] = bench.lab.hosts.filter { bench.status(of: $0)?.groups.first?.state == .master }
        return masters.count == 1 && bench.isRouted(to: masters)
      }
    }
  }

  @Test("With a drain, the old holder answers while the router has not followed")
  func drain() throws {
    var plan: RoutedPlan = Self.plan
    plan.group.append("drain: 3s")
    try RoutedBench.settled(plan) { bench in
      let open: [IdleConnection] = try bench.connect(to: bench.alpha)
      bench.router?.process.signal(SIGSTOP)
      try bench.agent.handOver(from: bench.alpha, to: bench.beta)
      try bench.expectToLast("alpha serves old and new connections") {
        open.allSatisfy { $0.carries() } && plan.virtualAddresses.allSatisfy { bench.server(at: $0) == "alpha" }
      }
      bench.router?.process.signal(SIGCONT)
      try bench.awaitService(by: bench.beta)
      try bench.wait(for: "the rest to be reset") { open.allSatisfy(\.isEnded) }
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
