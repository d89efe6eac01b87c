// Hosts get another program file while their daemons run. It is the same release here: `make test-upgrade` takes others.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("Upgrades")
  struct UpgradeTests {
    @Test("A cluster serves on while its programs are replaced, there and back")
    func restarted() throws { try thereAndBack(manner: .masterFirst, size: 3) }

    @Test("The same when a process is killed in between", arguments: [Upgrade.Manner.guardianKilled, .agentKilled])
    func killed(manner: Upgrade.Manner) throws { try thereAndBack(manner: manner, size: 2) }

    private func thereAndBack(manner: Upgrade.Manner, size: Int) throws {
      let workspace = try Workspace()
      defer { workspace.close() }
      let release = try Release(directory: BatonTests.programs)
      var upgrade = Upgrade(manner, from: release, to: release)
      upgrade.size = size
      upgrade.interval = .milliseconds(300)
      let passages = try upgrade.run(workspace: workspace)
      #expect(passages.count == 2)
      for step in passages.flatMap(\.steps) {
        #expect(step.problems == [], "\(step.summary)")
        #expect(step.twoHosts == .zero, "\(step.summary)")
        // A debug build on a busy machine is slower than the budget, and still no host was ever missed.
        #expect(step.outage < .milliseconds(200), "\(step.summary)")
      }
    }
  }
}
