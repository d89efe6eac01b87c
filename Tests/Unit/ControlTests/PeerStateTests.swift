// What the peers say of themselves, as status, findings and metrics show it.

import Control
import Testing

@testable import baton

@Suite("State of the peers")
struct PeerStateTests {
  private static var troubled: StatusReport {
    var status: StatusReport = Samples.status
    (status.nodes[0].keyIDs, status.nodes[1].keyIDs, status.nodes[1].signingKeyID) = ([2, 1], [1], 1)
    (status.nodes[1].hearsUs, status.nodes[1].fileRefused, status.nodes[2].role) = (false, true, .witness)
    (status.nodes[1].maintenance, status.nodes[1].maintenanceUntil) = (true, Samples.time + .seconds(120))
    status.groups[0].nodes[1].noStandbyReason = "maintenance"
    status.groups[0].nodes[1].probes[0].outcome = "connection refused"
    status.groups[0].nodes[1].failedHooks = ["backup"]
    status.groups[0].warnings = ["hook backup failed on beta"]
    return status
  }

  @Test func `status and findings name what is wrong on a peer`() {
    let text: String = statusText(Self.troubled, on: Canvas())
    let findings: String = Self.troubled.findings.map(\.text).joined(separator: "\n")
    for words in [
      "beta does not receive the heartbeats of alpha", "beta has refused its configuration file", "beta lacks key 2",
      "beta is in maintenance until \(Samples.time + .seconds(120))",
    ] { #expect(text.contains(words) && findings.contains(words), "\(words)") }
    for words in ["KEYS", "  2, 1\n", "never seen, witness", "no standby: maintenance  http: connection refused"] {
      #expect(text.contains(words), "\(text)")
    }
  }

  @Test func `the first step of a rotation is no warning, and another secret is one`() {
    var status: StatusReport = Samples.status
    (status.nodes[0].keyIDs, status.nodes[1].keyIDs) = ([1, 2], [1])
    #expect(status.findings == Samples.status.findings)
    (status.nodes[1].keyIDs, status.nodes[1].conflictingKeyIDs) = ([1, 2], [2])
    #expect(status.findings.contains { $0.text.hasPrefix("key 2 has different secrets on alpha and beta") })
  }

  @Test func `metrics have it too, and nothing of a node that does not say`() {
    var stats: StatsReport = Samples.stats
    stats.status = Self.troubled
    let lines: [Substring] = Metrics.text(stats).split(separator: "\n")
    for line in [
      #"baton_peer_hears_this_node{cluster="shop",peer="beta"} 0"#,
      #"baton_peer_witness{cluster="shop",peer="gamma"} 1"#,
      #"baton_peer_configuration_refused{cluster="shop",peer="beta"} 1"#,
      #"baton_peer_key_info{cluster="shop",peer="beta",key="1"} 1"#,
      #"baton_peer_signing_key{cluster="shop",peer="beta"} 1"#,
      #"baton_peer_group_state{cluster="shop",group="web",peer="beta"} 1"#,
      #"baton_peer_probe_passing{cluster="shop",group="web",peer="beta",probe="http"} 0"#,
      #"baton_peer_hook_failed{cluster="shop",group="web",peer="beta",hook="backup"} 1"#,
      #"baton_group_warnings{cluster="shop",group="web"} 0"#,
    ] { #expect(lines.contains(line[...]), "\(line)") }
    #expect(!lines.contains { $0.hasPrefix(#"baton_peer_configuration_refused{cluster="shop",peer="gamma"}"#) })
  }
}
