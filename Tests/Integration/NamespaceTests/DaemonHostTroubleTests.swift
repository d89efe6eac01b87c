// Tests that real daemons serve a VIP although every host lacks disk space, and say so.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("A host's trouble", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DaemonHostTroubleTests {
  @Test("Nodes that have never had enough disk space serve, and replace each other")
  func fullDisks() throws {
    var plan = DaemonPlan()
    plan.probes = "{ logs: { disk: /, free: 1000TiB, writable: false } }"
    try Cluster.inLab { pair in
      for host in pair.hosts { try pair.write(plan, on: host) }
      try pair.start(on: pair.alpha)
      try pair.wait(for: "alpha to serve alone") { pair.group(on: pair.alpha)?.state == .master }
      try pair.start(on: pair.beta)
      try pair.wait(for: "beta to stand by") { pair.group(on: pair.alpha)?.nodes.last?.state == .fault }

      let status = try #require(pair.status(of: pair.alpha))
      #expect(Headline(status).title == "Degraded")
      #expect(status.safeToStop == true)
      #expect(status.groups[0].probes.first?.excuse?.cause == .lastResort)

      try pair.end(pair.alpha, by: SIGTERM)
      try pair.wait(for: "beta to serve") { pair.group(on: pair.beta)?.state == .master }
    }
  }
}
