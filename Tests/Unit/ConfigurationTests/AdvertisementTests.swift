// Where a group's advertisements go, and what they name.

import Base
import Settings
import Testing
import VRRP

@testable import ConfigFile

private func file(
  addresses: String = "192.0.2.10/24",
  _ lines: String = "protocol: vrrp, virtual-router: 7",
  node: String = ""
) -> String {
  """
  cluster: web
  key-file: key
  nodes: { alpha: { address: 192.0.2.11\(node) }, beta: { address: 192.0.2.12 } }
  groups:
    web: { interface: eth0, virtual-addresses: [ \(addresses) ], priority: { alpha: 150, beta: 100 }, \(lines) }

  """
}

private func vrrp(_ settings: String) -> String { "protocol: vrrp, virtual-router: 7, vrrp: { \(settings) }" }

private let partly: String = "192.0.2.10/24, { address: 192.0.2.20/24, advertise: false }"

@Test func `advertisements leave out what the file says, and the other family`() throws {
  let group: GroupSettings = try parse(file(addresses: partly + ", \"2001:db8::1/64\"")).settings.groups[0]
  #expect(group.advertisedAddresses.map(\.description) == ["192.0.2.10"])
  #expect(group.vrrpInterface == "eth0")
}

@Test func `the interface of VRRP has the name that the host gives it`() throws {
  let text: String = file(vrrp("interface: eth1"), node: ", interfaces: { eth1: ens4 }")
  #expect(try parse(text).settings.groups[0].vrrpInterface == "ens4")
}

@Test func `nodes that advertise differently have different fingerprints`() throws {
  let files: [String] = [
    file(addresses: "192.0.2.10/24, 192.0.2.20/24"), file(addresses: partly), file(), file(vrrp("interface: eth1")),
    file(vrrp("multicast-group: 224.0.0.99")), file(vrrp("checksum: multicast-header")),
  ]
  #expect(Set(try files.map { try parse($0).settings.fingerprint }).count == files.count)
}

private let impossible: [(String, String)] = [
  (file(addresses: partly, "preempt: true"), "`advertise` in group `web` has no effect"),
  (file(addresses: "{ address: 192.0.2.20/24, advertise: false }"), "the first address of group `web`"),
  (file(vrrp("multicast-group: 192.0.2.1")), "`multicast-group`: expected a multicast address"),
  (file(vrrp("multicast-group: \"ff02::99\"")), "`multicast-group`: expected a multicast address"),
  (file(vrrp("multicast-group: 224.0.0.99, peers: [192.0.2.12]")), "`multicast-group` and `peers` exclude"),
]

@Test(arguments: impossible)
private func `advertisements that cannot be are refused`(text: String, message: String) {
  let error: ConfigurationErrors? = #expect(throws: ConfigurationErrors.self) { try parse(text) }
  #expect(error?.diagnostics.contains { $0.message.hasPrefix(message) } == true)
}

private let sources: [([String], String)] = [
  ([], "fe80::1"), (["2001:db8::9"], "2001:db8::2"), (["2001:db8::9", "2001:db8::1"], "2001:db8::1"),
  (["fe80::9"], "fe80::1"),
]

@Test(arguments: sources)
private func `a host sends from the address by which its peers know it`(peers: [String], source: String) {
  let own: [IPAddress] = ["2001:db8::1", "2001:db8::2", "fe80::1"].compactMap { IPAddress($0) }
  var router = RouterSettings(number: 7)
  router.peers = peers.compactMap { IPAddress($0) }
  #expect(router.source(among: own, preferred: [own[1]]) == IPAddress(source))
}
