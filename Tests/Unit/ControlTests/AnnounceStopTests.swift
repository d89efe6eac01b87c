import Control
import Testing

@testable import baton

@Suite struct AnnounceStopTests {
  private func lines(
    _ action: AnnounceStop.Action,
    obstacle: StopObstacle? = nil,
    state: GroupReport.State = .master,
    drain: Int64 = 0
  ) -> [String] {
    var group = Samples.web
    (group.stopObstacle, group.state, group.drainMilliseconds) = (obstacle, state, drain)
    return AnnounceStop.lines(before: action, of: "batond", groups: [group])
  }

  @Test func `it does not promise an outage if the standby only lacks its router`() {
    var group = Samples.web
    (group.stopObstacle, group.probes[0].kind, group.nodes[1].state) = (.noStandby, .gateway, .fault)
    group.nodes[1].probes = [PeerProbeReport(name: group.probes[0].name, outcome: "condition not met")]
    #expect(AnnounceStop.lines(before: .stop, of: "batond", groups: [group]).first?.contains("may be down") == true)
  }

  @Test func `it names each group that goes down`() {
    #expect(lines(.stop).isEmpty)
    #expect(
      lines(.stop, obstacle: .noStandby) == ["warning: group web has no standby, so its VIPs go down when batond stops"]
    )
    #expect(
      lines(.restart, obstacle: .noMajority)
        == ["warning: group web has no voter to spare, so its VIPs are down while batond restarts"]
    )
    #expect(lines(.stop, obstacle: .missingAddresses).first?.contains("has all its VIPs, so some go down") == true)
  }

  @Test func `only a master that may drain announces a wait`() {
    let wait = ["restarting batond; groups with a drain first let open connections finish"]
    #expect(lines(.restart, drain: 10_000) == wait)
    #expect(lines(.restart, state: .backup, drain: 10_000).isEmpty)
  }
}
