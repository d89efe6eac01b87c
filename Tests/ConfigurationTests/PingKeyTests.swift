// `ping-vip` is on by default, each node's own, and refused where it could do nothing.

import Configuration
import Election
import Testing

private func settings(_ top: String, group: String = "") throws -> Settings {
  let text: String = """
    cluster: web
    key-file: key
    \(top)
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
      web:
        virtual-addresses: [192.0.2.10/24 on eth0]
        priority: { alpha: 200, beta: 100 }
        \(group)
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").settings
}

@Test func `pings are on unless switched off, which leaves the fingerprint alone`() throws {
  let (on, off) = (try settings(""), try settings("heartbeat: { ping-vip: false }"))
  #expect(on.pingsVIP && !off.pingsVIP)
  #expect(on.fingerprint == off.fingerprint)
}

@Test(arguments: [("gate: off", ""), ("", "direct-return: true")])
func `pings that are asked for and cannot work are refused`(top: String, group: String) throws {
  #expect(try settings("heartbeat: { ping-vip: true }").pingsVIP)
  _ = try settings(top, group: group)
  #expect(throws: ConfigurationErrors.self) { try settings("heartbeat: { ping-vip: true }\n" + top, group: group) }
}
