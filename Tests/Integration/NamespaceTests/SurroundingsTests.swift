// Baton beside keepalived on Docker hosts with a firewall, behind an anti-spoofing switch. These may be debug programs on a busy
// machine, so connections and masters are judged, and times are left to `failover-drill --surroundings`.

import Drill
import Testbed
import Testing

@Suite("In surroundings", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct SurroundingsTests {
  @Test(
    "Baton breaks no connection that keepalived keeps, locks no client out, and has one master",
    .enabled(if: Surroundings.mixed.obstacle == nil, "needs br_netfilter")
  )
  func mixed() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    var matrix = try Matrix(baton: Baton(directory: BatonTests.programs))
    matrix.surroundings = [.mixed]
    matrix.incidents = [.stop, .standbyRestart, .heartbeatsBlocked]
    matrix.judgesTimes = false
    let rows = try matrix.run(workspace: workspace) { _ in }
    let table = Comment(rawValue: MatrixReport(rows).text)
    #expect(rows.allSatisfy { $0.verdict == .pass }, table)

    // The comparison means something only if the clients were reset, and if the observer can see two masters.
    let runs = rows.compactMap(\.runs.first)
    try #require(runs.count == 3, table)
    #expect(runs[0].baton.clients.count { $0.reconnect != nil && $0.isServed } == 2, table)
    #expect(runs[1].baton.clients.count { $0.isKept == true } == 2, table)
    #expect(runs[2].keepalived.twoMasters > .zero && runs[2].baton.twoMasters == .zero, table)
  }
}
