// Tests the reports of a real pair after a failure.

import Control
import Drill
import FoundationEssentials
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Diagnosis and reports")
  struct DaemonDiagnosisTests {
    @Test("A pair that is well has nothing bad, and a stopped one is told from a broken network")
    func diagnosis() throws {
      try Cluster.settled { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let healthy = try pair.diagnose(on: alpha)
        #expect(healthy.status == 0, "\(healthy.output)")
        #expect(
          healthy.output.contains("is valid and loaded") && healthy.output.contains("beta is reachable on 1 of 1 path")
        )
        #expect(healthy.output.contains("web: if alpha fails now, beta takes over within"))

        let other = try pair.diagnose(on: alpha, "--compare", pair.configurationPath(on: beta))
        #expect(other.output.contains("is equivalent"), "\(other.output)")

        let bundle = alpha.directory + "/bundle.txt"
        try pair.end(beta, by: SIGTERM)
        let stopped = try pair.diagnose(on: alpha, "--bundle", bundle)
        #expect(
          stopped.status == 1 && stopped.output.contains("batond is not listening on the heartbeat port"),
          "\(stopped.output)"
        )
        #expect(stopped.output.contains("the VIPs go down: there is no standby"))
        let text = try #require(Files.text(of: bundle))
        #expect(text.contains("==== ip -brief address") && text.contains(Lab.virtualAddress))
        // What is there stays as it is.
        #expect(try pair.diagnose(on: alpha, "--bundle", bundle).output.contains("bundle.txt: EEXIST"))
      }
    }

    @Test("An outage is told by who took over, and its cause by who died")
    func report() throws {
      try Cluster.settled { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        func outages(_ options: String...) throws -> [AvailabilityReport.Outage] {
          let text = try pair.baton(beta, ["report", "web", "--json"] + options).output
          let reports = try JSONDecoder().decode([AvailabilityReport].self, from: Data(text.utf8))
          return reports.flatMap(\.outages)
        }
        #expect(try outages() == [])
        try pair.end(alpha, by: SIGKILL)
        try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master }
        let seen = try outages()
        #expect(seen.count == 1 && seen[0].origin == .unknown && !seen[0].planned, "\(seen)")
        #expect(seen.allSatisfy { (0.3...5).contains($0.seconds) })

        try pair.start(on: alpha)
        try pair.waitUntilSettled(master: alpha)
        let journal = alpha.directory + "/events.json"
        try Files.write(try pair.baton(alpha, "events", "--json", "--since", "1h").output, to: journal)
        // Alpha took the group back by a handover, which may take a millisecond.
        let known = try #require(try outages("--journal", journal).first { !$0.planned })
        #expect(known.origin == .software && known.cause == "the agent died", "\(known)")
        #expect(try pair.baton(beta, "report").output.contains("% available over"))
      }
    }
  }
}
