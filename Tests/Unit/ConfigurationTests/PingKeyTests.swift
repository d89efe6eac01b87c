// `ping-vip` is on by default, each node's own, and warned of where it could do nothing.

import ConfigFile
import Settings
import Testing

private func read(_ top: String, group: String = "") throws -> NodeConfiguration {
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
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha")
}

@Test func `pings are on unless switched off, which leaves the fingerprint alone`() throws {
  let (on, off) = (try read("").settings, try read("heartbeat: { ping-vip: false }").settings)
  #expect(on.pingsVIP && !off.pingsVIP)
  #expect(on.fingerprint == off.fingerprint)
}

@Test(arguments: [("gate: off", ""), ("", "direct-return: true")])
func `pings that are asked for and cannot work draw a warning`(top: String, group: String) throws {
  let key: String = "heartbeat: { ping-vip: true }\n"
  let files: [NodeConfiguration] = try [read(key), read(top, group: group), read(key + top, group: group)]
  let counts: [Int] = files.map { file in file.warnings.count { $0.message.hasPrefix("`ping-vip`") } }
  #expect(counts == [0, 0, 1])
}
