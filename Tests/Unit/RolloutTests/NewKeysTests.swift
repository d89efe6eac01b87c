// A rollout names the host that is too old for a key.

import Base
import ConfigFile
import Control
import Testing

@testable import Rollout

@Suite struct NewKeysTests {
  @Test(arguments: [
    ("heartbeat: { timeout: 3s }", "0.2.0", "heartbeat.timeout"), ("heartbeat: { timeout: 3s }", "0.3.0", nil),
    ("groups: { web: { ride-through: 0s } }", "0.1.0", "ride-through"), ("heartbeat: { interval: 1s }", "0.1.0", nil),
    ("groups: { web: { ride-through: 0s } }", "0.10.0", nil),
    ("groups: { web: { run-hooks: at-once } }", "0.4.0", "run-hooks"),
    ("groups: { web: { run-hooks: when-final } }", "0.5.0", nil),
    ("groups: { web: { virtual-addresses: [x, { label: a }] } }", "0.4.0", "label"),
    ("groups: { web: { virtual-addresses: [{ preferred: false }] } }", "0.4.0", "preferred"),
    ("groups: { web: { probes: { a: { http: x, debounce: 1s } } } }", "0.3.0", "debounce (of this kind of probe)"),
    ("groups: { web: { probes: { a: { http: x, when-full: fail } } } }", "0.4.0", "when-full"),
    ("groups: { web: { probes: { a: { http: x, when-full: keep } } } }", "0.5.0", nil),
    ("groups: { web: { probes: { a: { process: x, debounce: 1s } } } }", "0.3.0", nil),
    ("bgp: { outbid: x }", "0.2.0", "bgp.outbid"),
    ("bgp: { outbid: x }", "0.3.0", nil),
  ])
  func `a running daemon is judged by its version`(text: String, version: String, key: String?) throws {
    let time = Timestamp(milliseconds: 0)
    var daemon = DaemonState(cluster: "shop", node: "beta", fingerprint: "", loaded: time, peers: [:], groups: [:])
    daemon.version = version
    let refusals = NewKeys.refusals(of: try #require(ConfigurationTree(bytes: Array(text.utf8))), by: daemon)
    #expect(
      refusals.map { $0.prefix { $0 != ";" } } == (key.map { ["batond \(version) is too old for `\($0)`"] } ?? [])
    )
  }

  @Test func `a stopped one by what its check says`() {
    #expect(NewKeys.explaining(["error: unknown key `timeout` in `heartbeat`"]).last?.contains("too old") == true)
    #expect(NewKeys.explaining(["error: no interface eth0"]).count == 1)
  }
}
