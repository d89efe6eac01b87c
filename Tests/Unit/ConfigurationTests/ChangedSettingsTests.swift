// A reload names the settings that changed, and none of their values.

import ConfigFile
import Testing

@Suite struct ChangedSettingsTests {
  private static let cases: [(String, String, [String])] = [
    ("shop", "shop # comment", []),
    ("200ms", "300ms", ["changed heartbeat.interval"]),
    ("hunter2", "hunter3", ["changed hooks of group web"]),
    ("b: 100 }", "b: 90 }\n    on-conflict: yield", ["changed priority, on-conflict of group web"]),
    ("web:", "mail:", ["added group mail", "removed group web"]),
    ("192.0.2.12", "192.0.2.13", ["changed addresses of node b"]),
    ("nodes: {", "nodes: { w: { address: 192.0.2.9, role: witness },", ["added node w"]),
  ]

  @Test(arguments: 0..<cases.count)
  func `an edit is named`(index: Int) throws {
    let (before, after, changes) = Self.cases[index]
    let text = """
      cluster: shop
      key-file: key
      safety: available
      heartbeat: { interval: 200ms }
      nodes: { a: { address: 192.0.2.11 }, b: { address: 192.0.2.12 } }
      groups:
        web:
          virtual-addresses: [192.0.2.10/24 on eth0]
          priority: { a: 200, b: 100 }
          hooks: { master: [/bin/true, hunter2] }
      """
    let both = try [text, text.replacing(before, with: after)].map {
      try NodeConfiguration.parse(text: $0, fileName: "baton.yaml", hostName: "a")
    }
    #expect(both[1].changes(from: both[0]) == changes)
  }
}
