// What `baton diagnose` concludes, and what its bundle leaves out.

import ArgumentParser
import Base
import Control
import Testing

@testable import ConfigFile
@testable import baton

@Suite("Diagnosis")
struct DiagnosisTests {
  private func configuration(_ text: String = DiagnosisTests.file) throws -> NodeConfiguration {
    try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha")
  }

  private static let file = """
    cluster: shop
    key-file: /etc/baton/key
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 } }
    """

  @Test func `a file that is not in force is told from one that is`() throws {
    let own = try configuration()
    var diagnosis = Diagnosis()
    diagnosis.take(own, at: "baton.yaml", running: own.fingerprint)
    diagnosis.take(own, at: "baton.yaml", running: "0123456789abcdef")
    #expect(diagnosis.items.map(\.grade) == [.good, .warning])
  }

  @Test func `another host's file is compared by what it means`() throws {
    var diagnosis = Diagnosis()
    diagnosis.compare(try configuration(), with: try configuration(Self.file + "\n# the same"), at: "b")
    diagnosis.compare(try configuration(), with: try configuration(Self.file.replacing("100 }", with: "90 }")), at: "b")
    #expect(diagnosis.items.map(\.grade) == [.good, .warning])
    let text = try #require(diagnosis.items.last).text
    #expect(
      text.contains("local    standby   beta, priority 100") && text.contains("other    standby   beta, priority 90")
    )
  }

  @Test func `refused heartbeats name the file that differs, as long as more are refused`() throws {
    var status = Samples.status
    status.rejectedDatagrams = ["replayed": 2]
    #expect(RefusedHeartbeats(since: status) == nil)
    status.rejectedDatagrams = ["badMAC": 3, "misaddressed": 1]
    let refused: RefusedHeartbeats = try #require(RefusedHeartbeats(since: status))
    #expect(refused.cause(until: status) == nil)
    status.rejectedDatagrams["dropped"] = 9
    #expect(refused.cause(until: status)?.text == "heartbeats arrive for another cluster or node")
    status.rejectedDatagrams["badMAC"] = 4
    #expect(refused.cause(until: status)?.text == "heartbeats fail authentication")
  }

  @Test func `a master without a successor is a failure, and a disk that works again is none`() {
    var status = Samples.status
    status.journal = JournalReport(lost: 3)
    for index in status.groups[0].nodes.indices { status.groups[0].nodes[index].eligible = false }
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(diagnosis.items.contains { $0.grade == .bad && $0.text.contains("if alpha fails now, the VIPs go down") })
    #expect(diagnosis.items.first { $0.text.contains("on disk") }?.grade == .notice)
    #expect(diagnosis.forecasts.first?.hasPrefix("web: if alpha fails now, ") ?? false, "\(diagnosis.forecasts)")
  }

  @Test func `a witness is not asked for what keeps a server from answering`() {
    var status = Samples.status
    status.lease.gate = .off
    #expect(status.findings.contains { $0.text.hasPrefix("the gate (self-fencing) is off") })
    for index in status.groups.indices {
      status.groups[index].votes = VoteReport(majority: 2, inForce: true, promisedTo: nil, others: [])
      status.groups[index].priority = 0
    }
    #expect(!status.findings.contains { $0.text.hasPrefix("the gate (self-fencing) is off") })
  }

  @Test(
    "a bundle has no secrets",
    arguments: [
      ("  redis: { password: hunter2 }", "  redis: { password (left out)"),
      ("headers: { Authorization: Basic aGk= }", "headers: { Authorization (left out)"),
      ("http: https://joe:hunter2@example.org/a", "http: https://(left out)@example.org/a"),
      ("GET http://127.0.0.1/a?k=hunter2&token=x", "GET http://127.0.0.1/a?(left out)"),
      ("1 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff", "1 (left out)"),
      ("hook master exited with status 1: + mysql \"-phunter2\"\nnext", "hook master exited with status 1\nnext"),
      ("a TOKEN\r\nhunter2\n\nnext\n", "a TOKEN (left out)\n\nnext\n"),
      ("é\u{0}é api-key x secret y", "éé api-key (left out)"),
      (String(repeating: "a", count: 32) + "-ff", "(left out)-ff"),
      ("configuration 9f3c21aa00b1c2d3 at 192.0.2.1", "configuration 9f3c21aa00b1c2d3 at 192.0.2.1"),
    ]
  )
  func redaction(text: String, clean: String) { #expect(Redaction.clean(text) == clean) }

  @Test func `check reads the usual file unless it is given one`() throws {
    #expect(try Check.parse([]).file == "/etc/baton/baton.yaml")
    #expect(try Check.parse(["other.yaml"]).file == "other.yaml")
  }
}
