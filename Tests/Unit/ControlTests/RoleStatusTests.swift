// A replica is in the state `fault`, and no cause for alarm.

import Control
import Testing

@testable import baton

@Suite struct RoleStatusTests {
  @Test func `a replica counts as a successor, and a node with another fault does not`() {
    var status: StatusReport = Samples.status
    status.groups = [status.groups[0]]
    status.groups[0].virtualAddresses.removeAll { !$0.present }
    status.groups[0].nodes = Array(status.groups[0].nodes.prefix(2))
    (status.groups[0].nodes[1].state, status.groups[0].nodes[1].eligible) = (.fault, false)
    #expect(status.findings.first?.severity == .exposed)
    status.groups[0].nodes[1].otherRole = "replica"
    #expect(status.groups[0].findings(on: "alpha").isEmpty)
    #expect(status.forecast(for: status.groups[0]).hasSuffix("as soon as a replica is promoted"))
    #expect(statusText(status, verbose: true, on: Canvas()).contains("beta (once promoted)"))
    // The primary does not become a replica when the last of those fails.
    status.groups[0].nodes[1].otherRole = "primary"
    #expect(status.findings.first?.severity == .exposed)
  }
}
