// What becomes of open connections when the master of a real pair has a hiccup, and when it turns out to be more than that.

import Base
import Drill
import Glibc
import Settings
import Testbed
import Testing

@Suite("Ride-through", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct RideThroughTests {
  private static let rideThrough = GroupSettings.defaultRideThrough

  private func withLab(_ change: (inout ClusterPlan) -> Void = { _ in }, _ body: (HiccupLab) throws -> Void) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var plan = ClusterPlan(interval: BatonTests.interval)
    change(&plan)
    let lab = try HiccupLab(agent: try Baton(directory: BatonTests.programs), plan: plan, workspace: workspace)
    defer { lab.tearDown() }
    lab.awaitReplication()
    try body(lab)
    #expect(lab.bench.problems == [], "\(logs(lab))")
  }

  private func logs(_ lab: HiccupLab) -> String { lab.bench.logTails(lines: 30).joined(separator: "\n") }

  private func awaitReturn(number: Int, after what: String, _ lab: HiccupLab) {
    lab.bench.expect("\(what) to be ridden through", every: .milliseconds(50)) { lab.returns >= number }
    lab.awaitReturn()
  }

  private func expectAllToFinish(_ lab: HiccupLab) {
    let ends = lab.connections.finish()
    #expect(ends.finished == lab.connections.count, "\(ends.summary(of: lab.connections.count))\n\(logs(lab))")
  }

  /// Cuts alpha's power, and returns how much later each client was reset.
  private func resetsAfterPowerFailure(_ lab: HiccupLab) throws -> [Duration] {
    let failure = MonotonicClock.now
    try lab.bench.lab.inject(.powerOff(lab.bench.alpha))
    // A client that only receives looks like a waiting one once its server is gone.
    lab.bench.expect("all clients to be told", every: .milliseconds(50)) {
      lab.connections.ends.count == lab.connections.count
    }
    let ends = lab.connections.ends
    #expect(Set(ends.map(\.failure)) == ["Connection reset by peer"])
    return ends.map { $0.time - failure }
  }

  @Test("Connections of both families survive a stall, a pause, a blip and a killed agent")
  func survives() throws {
    try withLab({ $0.fixTimeout() }) { lab in
      for (number, hiccup) in Hiccup.allCases.enumerated() {
        try lab.inflict(hiccup, for: .seconds(1))
        awaitReturn(number: number + 1, after: "the \(hiccup)", lab)
      }
      lab.bench.agents[lab.bench.alpha.number].kill(.agent)
      awaitReturn(number: Hiccup.allCases.count + 1, after: "the kill", lab)
      // A timer that the return has left running would reset them only now.
      MonotonicClock.sleep(for: Self.rideThrough)
      expectAllToFinish(lab)
      #expect(lab.finalMoves == 0)
    }
  }

  @Test("After a power failure all clients are told, but none before the move is final")
  func powerFailure() throws {
    try withLab { lab in
      let first = try #require(try resetsAfterPowerFailure(lab).min())
      #expect(first >= Self.rideThrough, "\(logs(lab))")
      lab.bench.expect("the event") { lab.finalMoves == 1 }
    }
  }

  @Test("With ride-through: 0s they are told at the takeover")
  func switchedOff() throws {
    try withLab({ $0.rideThrough = .zero }) { lab in
      let last = try #require(try resetsAfterPowerFailure(lab).max())
      #expect(last < Self.rideThrough, "\(logs(lab))")
      #expect(lab.finalMoves == 0)
    }
  }

  @Test("The hold ends by itself when the successor is killed", arguments: [ChildProcess.Part.agent, .everything])
  func successorKilled(part: ChildProcess.Part) throws {
    try withLab { lab in
      let (bench, beta) = (lab.bench, lab.bench.beta)
      func held() -> [String] {
        let table = try? Tool.run([
          "ip", "netns", "exec", beta.namespace, "nft", "list", "table", "inet", "baton.drill",
        ])
        return HiccupLab.addresses.filter { table?.contains($0) == true }
      }
      try bench.lab.inject(.powerOff(bench.alpha))
      bench.expect([beta])
      #expect(held() == HiccupLab.addresses)
      bench.agents[beta.number].kill(part)
      bench.expect("the hold to end", within: .seconds(60), every: .milliseconds(200)) { held().isEmpty }
    }
  }

  @Test(
    "Connections that were opened on the successor are drained with drain, and otherwise reset",
    arguments: [Hiccup.stall, .blip],
    [true, false]
  )
  func openedMeanwhile(hiccup: Hiccup, drains: Bool) throws {
    try withLab({ $0.drain = drains ? .seconds(60) : nil }) { lab in
      let bench = lab.bench
      let sleepers = try lab.begin(hiccup)
      bench.expect([bench.beta])
      let young = try HiccupLab.addresses.map {
        try IdleConnection(from: bench.lab.clientNamespace, to: $0, servedIn: bench.beta.namespace)
      }
      try lab.end(waking: sleepers)
      bench.expect("the return", every: .milliseconds(50)) { lab.returns == 1 }
      if drains {
        MonotonicClock.sleep(for: .seconds(1))
        #expect(young.allSatisfy { $0.carries() && $0.answers() }, "\(logs(lab))")
      } else {
        bench.expect("the young connections to be reset") { young.allSatisfy(\.isEnded) }
      }
      expectAllToFinish(lab)
    }
  }

  @Test("A group without an IPv4 address rides through a blip too")
  func onlyIPv6() throws {
    try DaemonPair.inLab { pair in
      try pair.lab.enableIPv6()
      var plan = DaemonPlan()
      (plan.virtualAddresses, plan.pingsVIP) = ([Lab.virtualAddress6 + "/64"], true)
      for host in pair.lab.hosts {
        try pair.write(plan, on: host)
        try pair.start(on: host)
      }
      try pair.waitUntilSettled(master: pair.alpha)
      let connections = try OpenConnections(to: [Lab.virtualAddress6], in: pair.lab)
      try pair.wait(for: "the list") { pair.group(on: pair.beta)?.connections?.listed == connections.count }
      try pair.lab.inject(.powerOff(pair.alpha))
      try pair.wait(for: "beta to serve") { pair.has(Lab.virtualAddress6, pair.beta) }
      // Long enough for the chatting clients to repeat their requests to beta.
      MonotonicClock.sleep(for: .seconds(1))
      try pair.lab.heal()
      try pair.waitUntilSettled(master: pair.alpha)
      let ends = connections.finish()
      #expect(ends.finished == connections.count, "\(ends.summary(of: connections.count))")
    }
  }
}
