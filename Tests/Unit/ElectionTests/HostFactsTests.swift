// What a node passes on of its host.

import Base
import Election
import Heartbeats
import Settings
import Simulation
import Testing

@Suite("Facts of the host")
struct HostFactsTests {
  private static let keys: [KeyTag] = (1...20).map { (id: UInt8) in KeyTag(id: id, check: UInt32(id)) }

  @Test func `a peer hears of keys, file, hooks and the end of maintenance before the next regular heartbeat`() throws {
    var cluster = try SmallCluster(Plan()) { _ in }
    let end: Instant = cluster.now + .seconds(60)
    cluster.tell(1, .maintenance(on: true, until: end))
    cluster.run(for: .seconds(1))
    for news in [
      HostNews.keys(Self.keys), .fileRefused(true), .failedHooks(group: SmallCluster.group, HookSet([.backup])),
    ] {
      cluster.tell(1, .host(news))
    }
    cluster.run(for: .milliseconds(25))
    let report: PeerReport = try #require(cluster[0].node.sessions[0].report)
    #expect(report.host?.keys == Array(Self.keys.prefix(16)) && report.host?.hasRefusedFile == true)
    #expect(report.maintenanceEnd == end)
    #expect(cluster.status(of: 0)?.records[1]?.failedHooks.hooks == [.backup])

    cluster.tell(1, .host(.failedHooks(group: SmallCluster.group, HookSet())))
    cluster.run(for: .milliseconds(25))
    #expect(cluster.status(of: 0)?.records[1]?.failedHooks.isEmpty == true)
    #expect(cluster.masters == [0])
  }
}
