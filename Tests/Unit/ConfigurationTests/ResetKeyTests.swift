// `reset-connections` is on by default, and refused where it could do nothing.

import ConfigFile
import Settings
import Testing

private func read(_ keys: String) throws -> ClusterSettings {
  let text: String = """
    cluster: web
    key-file: key
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 }\(keys) }
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").settings
}

@Test func `connections are reset unless that is switched off, or they survive`() throws {
  let files: [ClusterSettings] = try [
    "", ", reset-connections: true", ", reset-connections: false", ", direct-return: true",
  ].map(read)
  #expect(files.map { $0.groups[0].isResetting } == [true, true, false, false])
  #expect(files[0].fingerprint == files[1].fingerprint && files[0].fingerprint != files[2].fingerprint)
}

@Test func `resets that are asked for beside direct-return are refused`() {
  let errors: ConfigurationErrors? = #expect(throws: ConfigurationErrors.self) {
    try read(", direct-return: true, reset-connections: true")
  }
  #expect(errors?.diagnostics.map { $0.message.contains("survive a move") } == [true])
}
