// Tests that replaying the flight recorder of a real pair leads to the same decisions.

import Drill
import Glibc
import Recording
import Testbed
import Testing

extension BatonTests {
  @Suite("Flight recorder")
  struct DaemonRecordingTests {
    private func read(_ path: String) throws -> FlightRecording {
      try FlightRecording(try #require(Files.bytes(of: path)))
    }

    @Test("A recording ends where the node stood, and a killed agent leaves one")
    func recording() throws {
      try Cluster.settled { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        try pair.waitUntilSettled(master: beta)
        for host in pair.hosts {
          let (status, output) = try pair.baton(host, "record")
          #expect(status == 0, "\(output)")
          var handovers = 0
          let isSame = try read(output.trimmingNewline).replay { _, effects in
            for case .journal(.group(_, .transition(_, _, _, .handedOverTo))) in effects { handovers += 1 }
          }
          #expect(isSame == true && handovers == (host == alpha ? 1 : 0), "\(host.name)")
        }

        // The guardian starts another agent, which finds the recording of the one that died.
        kill(try pair.agent(of: beta), SIGKILL)
        try pair.wait(for: "the next agent to keep the record") {
          pair.events(of: beta).contains { $0.kind == "recording" && $0.fields["cause"] == "the agent died" }
        }
        let path = try #require(pair.events(of: beta).last { $0.kind == "recording" }?.fields["path"])
        #expect(try read(path).replay { _, _ in } == nil)
      }
    }
  }
}

extension String {
  fileprivate var trimmingNewline: String { hasSuffix("\n") ? String(dropLast()) : self }
}
