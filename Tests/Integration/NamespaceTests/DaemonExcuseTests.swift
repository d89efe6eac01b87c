// Both nodes' status while a failure on the master is being excused.

import Control
import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("Excused failures")
  struct DaemonExcuseTests {
    @Test("A failure within its debounce shows on both nodes, until the probe passes again")
    func debounce() throws {
      var plan = DaemonPlan()
      plan.probes = "{ http: { http: \"http://127.0.0.1/health\", interval: 500ms, debounce: 60s } }"
      try Cluster<DaemonPlan>.inLab { pair in
        try pair.startServices()
        try pair.startAndSettle(plan)
        try pair.nft(pair.alpha, "add table inet wall; add chain inet wall in { type filter hook input priority 0; }")
        try pair.nft(pair.alpha, "add rule inet wall in tcp dport \(Service.port) reject with tcp reset")
        try pair.wait(for: "beta to hear of it") { pair.group(on: pair.beta)?.member("alpha")?.excusesFailure == true }
        let probe = try #require(pair.group(on: pair.alpha)?.probes.first)
        #expect(probe.verdict == .passing)
        #expect(probe.full == false)
        #expect(probe.excuse?.cause == .debounce)
        let end = try #require(probe.excuse?.until)
        #expect(end > Timestamp.now)

        try pair.nft(pair.alpha, "delete table inet wall")
        try pair.wait(for: "its end") { pair.group(on: pair.beta)?.member("alpha")?.excusesFailure == false }
        #expect(pair.group(on: pair.alpha)?.probes.map(\.excuse) == [nil])
      }
    }
  }
}
