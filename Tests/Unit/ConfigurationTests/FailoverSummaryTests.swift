// The opening of `baton check`.

import ConfigText
import ConfigFile
import Testing

@Suite struct FailoverSummaryTests {
  private func lines(_ groups: String) throws -> [String] {
    let text = """
      cluster: web
      key-file: key
      nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
      groups: { \(groups) }
      """
    return FailoverSummary(ConfigurationReport(try parse(text))).lines
  }

  private func group(_ name: String, _ vip: String, _ keys: String = "") -> String {
    "\(name): { virtual-addresses: [\(vip)], priority: { alpha: 200, beta: 100 }\(keys) }"
  }

  @Test func `each kind of failure has its time`() throws {
    let expected = [
      "A failover takes 0.2 s if the master's host fails.",
      "The probes detect a failure within 3.1 s.",
      "Heartbeats can bypass eth0, where a silent link is detected within 5 s, or 30 s under heavy traffic.",
    ]
    #expect(FailoverSummary(ConfigurationReport(try parse(goodFile))).lines == expected)
  }

  @Test(arguments: [
    ("192.0.2.10/24 on eth0", false), ("203.0.113.10/32 on eth0", false), ("203.0.113.10/24 on eth1", true),
    ("{ address: 203.0.113.10/24, interface: eth1, track: false }", false),
  ])
  func `a link is named only if the file shows a bypass`(vip: String, isNamed: Bool) throws {
    #expect(try lines(group("web", vip)).joined().contains("silent link") == isNamed)
  }

  @Test func `no time is promised for a group that waits for the operator`() throws {
    let manual = group("db", "192.0.2.20/24 on eth0", ", handover-only: beta")
    let found = try lines(group("web", "192.0.2.10/24 on eth0") + ", " + manual)
    #expect(found.contains("A failover takes 0.2 s if the master's host fails (web)."))
    #expect(found.contains("A failover waits for `baton handover` (db)."))
  }
}
