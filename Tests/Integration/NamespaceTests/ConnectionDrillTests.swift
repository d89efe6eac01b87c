// Tests that the drill's clients distinguish finished, reset and hung connections.

import Base
import Testbed
import Testing

@testable import Drill

@Suite("The drill's connections", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct ConnectionDrillTests {
  @Test("Without an agent, connections finish, are reset by a crash, hang when the address goes, and lose a SYN")
  func fates() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let lab = try Lab(workspace: workspace)
    let alpha: Host = lab.hosts[0]
    let service = try Service(on: alpha, workspace: workspace)
    try Service.waitUntilAllListen([service])
    func address(_ verb: String) throws {
      try Tool.run(["ip", "-n", alpha.namespace, "address", verb, Lab.virtualAddress + "/32", "dev", "eth0"])
    }
    try address("add")
    let all: Int = ResetWatch.count
    #expect(try ResetWatch(in: lab.clientNamespace).finish(since: MonotonicClock.now).finished == all)

    let abandoned = try ResetWatch(in: lab.clientNamespace)
    try address("del")
    var plan = Prober.Plan()
    plan.awaitsLateHandshakes = true
    let prober = try Prober(in: lab.clientNamespace, plan: plan)
    #expect(abandoned.finish(since: MonotonicClock.now) == ConnectionTally(hung: all))
    try address("add")
    _ = try prober.stop()
    #expect(prober.slowestLateHandshake > plan.deadline)

    let told = try ResetWatch(in: lab.clientNamespace)
    service.crash()
    #expect(MonotonicClock.wait(atMost: .seconds(10)) { told.haveAllEnded })
    #expect(told.finish(since: told.opened).resets.count == all)
  }

  @Test("A crowd is reset after a power-off, behind a filter that drops invalid packets")
  func crowd() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let agent = try Baton(directory: BatonTests.programs)
    var measurement = ConnectionMeasurement(agent: agent)
    measurement.interval = BatonTests.interval
    let tally: ConnectionTally = try measurement.measure(.filteredPowerOff, of: 1_000, with: agent, workspace) { _ in }
      .tally
    #expect(tally.resets.count == 1_000 && tally.hung == 0, "\(tally.summary)")
  }

  @Test("With reset-connections: false, the clients hang after a handover")
  func switchedOff() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var plan = ClusterPlan(interval: BatonTests.interval)
    plan.preempt = false
    plan.resetsConnections = false
    let agent = try Baton(directory: BatonTests.programs)
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    let waiting = try ResetWatch(in: cluster.lab.clientNamespace)
    try agent.handOver(from: cluster.alpha, to: cluster.beta)
    #expect(cluster.expect([cluster.beta]))
    #expect(!MonotonicClock.wait(atMost: .seconds(1)) { waiting.haveAllEnded })
    #expect(waiting.finish(since: waiting.opened) == ConnectionTally(hung: ResetWatch.count))
  }
}
