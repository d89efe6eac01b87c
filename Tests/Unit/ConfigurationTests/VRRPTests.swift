// `protocol: vrrp` and what belongs to it.

import Base
import Settings
import Testing
import VRRP

@testable import ConfigFile

/// One host beside routers that are none of its cluster.
private func file(_ lines: String..., nodes: String = "{ alpha: { address: 192.0.2.11 } }") -> String {
  let group = ["virtual-addresses: [ 192.0.2.10/24 on eth0 ]", "priority: { alpha: 150 }"] + lines
  return "cluster: web\nkey-file: key\nnodes: \(nodes)\ngroups:\n  web:\n" + group.map { "    \($0)\n" }.joined()
}

/// What is said about a file, and the way out.
private func complaints(_ text: String) -> [String] {
  do throws(ConfigurationErrors) {
    return try parse(text).warnings.map { "\($0.message); \($0.suggestion ?? "")" }
  } catch {
    return error.diagnostics.map { "\($0.message); \($0.suggestion ?? "")" }
  }
}

@Test func `one node is enough for VRRP, and nothing is complained about`() throws {
  let configuration = try parse(file("protocol: vrrp", "virtual-router: 51"))
  #expect(configuration.settings.groups[0].vrrp == RouterSettings(number: 51))
  #expect(configuration.warnings.isEmpty)
}

@Test func `each setting of VRRP is read`() throws {
  let text = file(
    "protocol: vrrp",
    "virtual-router: 7",
    "vrrp: { version: 2, interval: 3s, password: secret, peers: [ 192.0.2.12 ], checksum: message }"
  )
  var router = RouterSettings(number: 7)
  (router.version, router.interval, router.password) = (.v2, .seconds(3), Password("secret"))
  (router.peers, router.checksum) = ([try #require(IPAddress("192.0.2.12"))], .message)
  #expect(try parse(text).settings.groups[0].vrrp == router)
}

@Test(arguments: [
  (["preempt: true"], "`nodes`: expected 2 to 16 nodes, found 1"),
  (["protocol: vrrp"], "`protocol: vrrp` needs the number of the virtual router"),
  (["protocol: carp"], "`protocol`: expected `baton` or `vrrp`, found `carp`"),
  (["protocol: vrrp", "virtual-router: 256"], "`virtual-router`: expected a whole number from 1 to 255, found `256`"),
  (["protocol: vrrp", "virtual-router: 1", "vrrp: { password: x }"], "version 3 has no password"),
  (
    ["protocol: vrrp", "virtual-router: 1", "vrrp: { version: 2, interval: 1500ms }"],
    "version 2 cannot encode the interval `1500ms`"
  ),
  (["protocol: vrrp", "virtual-router: 1", "vrrp: { interval: 50s }"], "version 3 cannot encode the interval `50s`"),
  (
    ["protocol: vrrp", "virtual-router: 1", "vrrp: { interval: 80ms }"],
    "a host that dies could answer for 179 ms, and another router takes over after 160 ms"
  ),
  (
    ["protocol: vrrp", "virtual-router: 1", "safety: available"],
    "`safety` in group `web`: VRRP has no quorum"
  ),
  (
    ["protocol: vrrp", "virtual-router: 1", "on-conflict: keep"],
    "`on-conflict` in group `web`: VRRP resolves address conflicts itself"
  ),
])
private func `what does not go together is named`(lines: [String], message: String) {
  let text =
    "cluster: web\nkey-file: key\nnodes: { alpha: { address: 192.0.2.11 } }\ngroups:\n  web:\n"
    + (["virtual-addresses: [ 192.0.2.10/24 on eth0 ]", "priority: { alpha: 150 }"] + lines)
    .map { "    \($0)\n" }.joined()
  #expect(complaints(text).contains { $0.hasPrefix(message) }, "\(complaints(text))")
}

@Test(arguments: [
  ("carrier-delay: 5s", "preempt: true", "tcp: 127.0.0.1:80", "other routers do not wait for `carrier-delay`"),
  ("", "preempt: false", "tcp: 127.0.0.1:80, weight: -60", "with VRRP and `preempt: false`"),
  ("", "preempt: true", "tcp: 127.0.0.1:80, peers: both", "`peers` has no effect"),
])
private func `what VRRP cannot honour is a warning`(top: String, line: String, probe: String, message: String) throws {
  let text: String = "\(top)\n" + file("protocol: vrrp", "virtual-router: 1", line, "probes: { web: { \(probe) } }")
  #expect(try parse(text).warnings.contains { $0.message.hasPrefix(message) }, "\(complaints(text))")
}

@Test func `a quorum for the whole cluster is said not to hold with VRRP`() throws {
  let nodes: String = "{ alpha: { address: 192.0.2.11 }, b: { address: 192.0.2.12 }, c: { address: 192.0.2.13 } }"
  let text: String = "safety: quorum\n" + file("protocol: vrrp", "virtual-router: 1", nodes: nodes)
  #expect(try parse(text).warnings.contains { $0.message.hasPrefix("`safety: quorum` does not apply") })
}

@Test func `keys of VRRP without it are refused`() {
  let nodes = "{ alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }"
  for (line, key) in [("virtual-router: 51", "virtual-router"), ("vrrp: { version: 3 }", "vrrp")] {
    let found = complaints(file(line, nodes: nodes))
    #expect(
      found.contains { $0.hasPrefix("`\(key)` in group `web` has no effect without `protocol: vrrp`") },
      "\(found)"
    )
  }
}

@Test func `two groups on an interface need two numbers`() {
  let group =
    "{ virtual-addresses: [ 192.0.2.20/24 on eth0 ], priority: { alpha: 1 }, protocol: vrrp, virtual-router: 51 }"
  let found = complaints(file("protocol: vrrp", "virtual-router: 51") + "  mail: \(group)\n")
  #expect(found.contains { $0.hasPrefix("virtual router 51 on eth0 is also that of group `web`") }, "\(found)")
}
