// Tests open connections and hooks when a host of a real pair is interrupted briefly, and when the master does not return.

import Base
import Control
import Drill
import FoundationEssentials
import Glibc
import Settings
import Testbed
import Testing

@Suite("Ride-through", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RideThroughTests {
  private static let rideThrough = GroupSettings.defaultRideThrough

  private func withCluster(
    _ change: (inout ClusterPlan) -> Void = { _ in },
    _ body: (Cluster<ClusterPlan>, Load) throws -> Void
  ) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var plan = ClusterPlan(interval: BatonTests.interval)
    change(&plan)
    let (cluster, connections) = try Hiccup.loadedCluster(
      agent: try Baton(directory: BatonTests.programs),
      plan: plan,
      workspace: workspace
    )
    defer { cluster.tearDown() }
    defer { connections.end() }
    cluster.awaitReplication(of: connections)
    try body(cluster, connections)
    #expect(cluster.problems == [], "\(cluster.report)")
  }

  private func awaitReturn(number: Int, after what: String, _ cluster: Cluster<ClusterPlan>) {
    cluster.expect("\(what) to be ridden through", every: .milliseconds(50)) { cluster.returns >= number }
    cluster.awaitReturn()
  }

  private func expectAllToFinish(_ cluster: Cluster<ClusterPlan>, _ connections: Load) {
    let ends = connections.finish()
    #expect(ends.finished == connections.count, "\(ends.summary(of: connections.count))\n\(cluster.report)")
  }

  /// Cuts alpha's power, and returns how much later each client was reset.
  private func resetsAfterPowerFailure(_ cluster: Cluster<ClusterPlan>, _ connections: Load) throws -> [Duration] {
    let failure = MonotonicClock.now
    try cluster.inject(.powerOff(cluster.alpha))
    // A client that only receives looks like a waiting one once its server is gone.
    cluster.expect("all clients to be told", every: .milliseconds(50)) {
      connections.ends.count == connections.count
    }
    let ends = connections.ends
    #expect(Set(ends.map(\.failure)) == ["Connection reset by peer"])
    return ends.map { $0.time - failure }
  }

  @Test("Connections of both families survive a stall, a pause, a blip and a killed agent")
  func survives() throws {
    try withCluster({ $0.fixTimeout() }) { cluster, connections in
      for (number, hiccup) in Hiccup.allCases.enumerated() {
        try cluster.inject(hiccup.fault(on: cluster.alpha), for: .seconds(1))
        awaitReturn(number: number + 1, after: "the \(hiccup)", cluster)
      }
      try cluster.inject(.kill(cluster.alpha, .agent))
      awaitReturn(number: Hiccup.allCases.count + 1, after: "the kill", cluster)
      // A timer that the return has left running would reset them only now.
      MonotonicClock.sleep(for: Self.rideThrough)
      expectAllToFinish(cluster, connections)
      #expect(cluster.finalMoves == 0)
    }
  }

  /// The timeout is fixed, so that one hiccup does not hide the next.
  private func restartWhenFinal(_ plan: inout ClusterPlan) {
    plan.fixTimeout()
    plan.hook = .restartsService
    plan.hookWaits = true
  }

  private func expectNoHarm(_ cluster: Cluster<ClusterPlan>, _ connections: Load, from faults: () throws -> Void) throws
  {
    let hooks = cluster.hookRuns
    try faults()
    // A hook or a reset that still waited would come only now.
    MonotonicClock.sleep(for: Self.rideThrough)
    expectAllToFinish(cluster, connections)
    #expect(cluster.hookRuns == hooks, "\(cluster.report)")
  }

  @Test("Without preemption too, a master that is not heard for a while gets the group back with its connections")
  func unheard() throws {
    try withCluster({ $0.preempt = false }) { cluster, connections in
      try Disturbance.masterEgress.strike(cluster, for: Self.rideThrough / 2)
      awaitReturn(number: 1, after: "the cut", cluster)
      expectAllToFinish(cluster, connections)
    }
  }

  @Test("A hook that waits runs for no hiccup of either host, but does run after a power failure")
  func waitingHook() throws {
    try withCluster(restartWhenFinal) { cluster, connections in
      try expectNoHarm(cluster, connections) {
        try Disturbance.stall.strike(cluster, for: .seconds(1))
        awaitReturn(number: 1, after: "the stall", cluster)
        try cluster.inject(.powerOff(cluster.beta), for: Self.rideThrough / 2)
        cluster.awaitReturn()
      }
      try cluster.inject(.powerOff(cluster.alpha))
      cluster.expect("beta's hook") { StateHook.runs(on: cluster.beta).last == "master" }
    }
  }

  @Test("While the standby is off, the master's stalls run no hook and break no connection")
  func standbyOff() throws {
    try withCluster(restartWhenFinal) { cluster, connections in
      try cluster.stop(cluster.beta)
      try expectNoHarm(cluster, connections) {
        for _ in 0..<2 {
          try Disturbance.stall.strike(cluster, for: .seconds(1))
          cluster.expect([cluster.alpha])
        }
      }
    }
  }

  @Test("A standby that was cut off for long causes no outage and no hook on the master", arguments: [true, false])
  func standbyCutOff(hookWaits: Bool) throws {
    func change(_ plan: inout ClusterPlan) {
      restartWhenFinal(&plan)
      plan.hookWaits = hookWaits
    }
    try withCluster(change) { cluster, connections in
      let baton = try Baton(directory: BatonTests.programs)
      let command = [baton.tool, "report", "--json", "--since", "\(Timestamp.now)", "--runtime-directory"]
      let hooks = StateHook.runs(on: cluster.alpha)
      try cluster.inject(.powerOff(cluster.beta))
      MonotonicClock.sleep(for: Self.rideThrough * 2)
      #expect(try baton.client(of: cluster.beta).status().groups.first?.state == .master)
      try cluster.heal()
      cluster.awaitReturn()
      MonotonicClock.sleep(for: Self.rideThrough)
      expectAllToFinish(cluster, connections)
      #expect(StateHook.runs(on: cluster.alpha) == hooks)
      for host in cluster.hosts {
        let text = try Tool.run(command + [baton.runtimeDirectory(of: host)])
        let reports = try JSONDecoder().decode([AvailabilityReport].self, from: Data(text.utf8))
        #expect(reports.map(\.outages.count) == [0], "\(host.name): \(text)")
      }
    }
  }

  @Test("A stall of the standby does not delay its takeover from a calm master")
  func standbyStalled() throws {
    try withCluster { cluster, _ in
      let stall = BatonTests.interval * 7
      try cluster.inject(.freeze(cluster.beta), for: stall)
      cluster.awaitReturn()
      // A timeout that adapted to the stall would be in force by then, and longer than the stall.
      MonotonicClock.sleep(for: BatonTests.interval * 3)
      try cluster.inject(.powerOff(cluster.alpha))
      let failure = MonotonicClock.now
      cluster.expect([cluster.beta])
      #expect(MonotonicClock.now - failure < stall, "\(cluster.report)")
    }
  }

  @Test("After a power failure all clients are told, but none before the move is final")
  func powerFailure() throws {
    try withCluster { cluster, connections in
      let first = try #require(try resetsAfterPowerFailure(cluster, connections).min())
      #expect(first >= Self.rideThrough, "\(cluster.report)")
      cluster.expect("the event") { cluster.finalMoves == 1 }
    }
  }

  @Test("With ride-through: 0s they are told at the takeover")
  func switchedOff() throws {
    try withCluster({ $0.rideThrough = .zero }) { cluster, connections in
      let last = try #require(try resetsAfterPowerFailure(cluster, connections).max())
      #expect(last < Self.rideThrough, "\(cluster.report)")
      #expect(cluster.finalMoves == 0)
    }
  }

  @Test("The hold ends by itself when the successor is killed", arguments: [ChildProcess.Part.agent, .everything])
  func successorKilled(part: ChildProcess.Part) throws {
    try withCluster { cluster, _ in
      let beta = cluster.beta
      func held() -> [String] {
        let table = try? Tool.run([
          "ip", "netns", "exec", beta.namespace, "nft", "list", "table", "inet", "baton.drill",
        ])
        return Hiccup.addresses.filter { table?.contains($0) == true }
      }
      try cluster.inject(.powerOff(cluster.alpha))
      cluster.expect([beta])
      #expect(held() == Hiccup.addresses)
      try cluster.inject(.kill(beta, part))
      cluster.expect("the hold to end", within: .seconds(60), every: .milliseconds(200)) { held().isEmpty }
    }
  }

  @Test(
    "Connections that were opened on the successor are drained with drain, and otherwise reset",
    arguments: [Hiccup.stall, .blip],
    [true, false]
  )
  func openedMeanwhile(hiccup: Hiccup, drains: Bool) throws {
    try withCluster({ $0.drain = drains ? .seconds(60) : nil }) { cluster, connections in
      try cluster.inject(hiccup.fault(on: cluster.alpha))
      cluster.expect([cluster.beta])
      let young = try Hiccup.addresses.map {
        try Connection(from: cluster.lab.clientNamespace, to: $0, servedIn: cluster.beta.namespace)
      }
      try cluster.heal()
      cluster.expect("the return", every: .milliseconds(50)) { cluster.returns == 1 }
      if drains {
        MonotonicClock.sleep(for: .seconds(1))
        #expect(young.allSatisfy { $0.carries() && $0.answers() }, "\(cluster.report)")
      } else {
        cluster.expect("the young connections to be reset") { young.allSatisfy(\.isEnded) }
      }
      expectAllToFinish(cluster, connections)
    }
  }

  @Test("A group without an IPv4 address rides through a blip too")
  func onlyIPv6() throws {
    try Cluster.inLab { pair in
      try pair.lab.enableIPv6()
      var plan = DaemonPlan()
      (plan.virtualAddresses, plan.pingsVIP) = ([Lab.virtualAddress6 + "/64"], true)
      try pair.startAndSettle(plan)
      let connections = try Load(.checked(to: [Lab.virtualAddress6]), in: pair)
      try pair.wait(for: "the list") { pair.group(on: pair.beta)?.connections?.listed == connections.count }
      try pair.inject(.powerOff(pair.alpha))
      try pair.wait(for: "beta to serve") { pair.has(Lab.virtualAddress6, pair.beta) }
      // Long enough for the chatting clients to repeat their requests to beta.
      MonotonicClock.sleep(for: .seconds(1))
      try pair.heal()
      try pair.waitUntilSettled(master: pair.alpha)
      let ends = connections.finish()
      #expect(ends.finished == connections.count, "\(ends.summary(of: connections.count))")
    }
  }
}
