// `bgp`, `mode` and `handover-only`: what they come to on each node, and what is said of mistakes.

import ConfigText
import BGP
import Base
import ConfigFile
import Settings
import Testing

private let usual: String = "{ as: 65001, peers: [{ address: 192.0.2.1, as: 65000 }] }"
private let prepending: String = "{ as: 65001, outbid: as-path, peers: [{ address: 192.0.2.1, as: 65000 }] }"
private let ranked: String = "priority: { alpha: 200, beta: 100 }"
private let service: String = "mode: anycast, bgp: true, services: { web: { port: 80, servers: [10.0.0.11]"

/// A file with each part on a line of its own: `bgp` on 3, the nodes on 5 to 7, and the group's keys on 11.
private func file(
  top: String? = usual,
  alpha: String = "",
  beta: String = "",
  witness: String = "",
  address: String = "203.0.113.10/32 on lo",
  group: String = "\(ranked), bgp: true"
) -> String {
  """
  cluster: web
  key-file: key
  \(top.map { "bgp: \($0)" } ?? "")
  nodes:
    alpha: { address: 192.0.2.11, \(alpha) }
    beta: { address: 198.51.100.12, \(beta) }
    witness: { address: 10.3.0.13, role: witness, \(witness) }
  groups:
    lan: { virtual-addresses: [192.0.2.10/24 on eth0], \(ranked) }
    web: { virtual-addresses: [\(address)],
      \(group) }
  """
}

private func peer(_ keys: String) -> String { "{ as: 65001, peers: [{ \(keys) }] }" }

private func read(_ text: String, as node: String = "alpha") throws -> NodeConfiguration {
  try NodeConfiguration.parse(text: text, fileName: "/etc/baton/baton.yaml", hostName: node)
}

private func summary(_ text: String) throws -> String {
  ConfigurationReport(try read(text)).lines.joined(separator: "\n")
}

/// Files with one thing wrong: the line of the only complaint, and a part of it.
private let mistakes: [(text: String, line: Int, part: String)] = [
  (file(top: nil), 11, "error: group `web` has `bgp`, but the file names no router"),
  (file(top: "true"), 3, "expected the BGP settings"),
  (file(top: "{ as: 65001 }"), 3, "`peers` is missing in `bgp`"),
  (file(top: "{ peers: [{ address: 192.0.2.1, as: 65000 }] }"), 3, "`as` is missing in `bgp`"),
  (file(top: nil, alpha: "bgp: " + usual, beta: "bgp: { as: 65001 }"), 6, "`peers` is missing for node `beta`"),
  (file(top: peer("address: 192.0.2.1")), 3, "`as` is missing in peer 1"),
  (file(top: peer("address: 192.0.2.1, as: AS65000")), 3, "write `65000`"),
  (file(top: peer("address: 192.0.2.1, as: 1.10")), 3, "write `65546`"),
  (file(top: peer("address: 192.0.2.1, as: 23456")), 3, "is reserved"),
  (file(top: peer("address: 192.0.2.1, as: 4294967296")), 3, "expected an AS number"),
  (file(top: peer("address: router, as: 65000")), 3, "must not depend on DNS"),
  (file(top: peer("address: \"fe80::1\", as: 65000")), 3, "needs an interface"),
  (file(top: peer("address: 203.0.113.10, as: 65000")), 3, "is a VIP"),
  (file(top: peer("address: 192.0.2.1, as: 65000, hold-time: 3.5s")), 3, "whole seconds"),
  (file(top: peer("address: 192.0.2.1, as: 65000, password: secret")), 3, "unknown key `password`"),
  (file(top: peer("address: 192.0.2.1, as: 65000, source: 192.0.2.11")), 3, "each node needs its own"),
  (file(top: peer("address: 192.0.2.1, as: 65000 }, { address: 192.0.2.1, as: 65002")), 3, "listed twice"),
  (file(alpha: "bgp: " + peer("address: 192.0.2.1, as: 65000, source: \"2001:db8::1\"")), 5, "both IPv6"),
  (file(alpha: "bgp: " + peer("address: 192.0.2.1, as: 65000, next-hop: [10.0.0.1, 10.0.0.2]")), 5, "one family"),
  (file(alpha: "bgp: { router-id: 1.1.1.1 }", beta: "bgp: { router-id: 1.1.1.1 }"), 6, "of node `alpha`"),
  (file(top: prepending, beta: "bgp: { as: 65000 }"), 3, "error: `outbid: as-path` needs eBGP, but node `beta`"),
  (file(top: prepending, group: "bgp: true, mode: anycast"), 3, "warning: `outbid` applies to no group"),
  (file(alpha: "bgp: { outbid: as-path }"), 5, "only if all nodes use it"),
  (file(witness: "bgp: { as: 65002 }"), 7, "nothing to announce"),
  (file(alpha: "bgp: " + usual, beta: "bgp: " + usual), 3, "warning: no node uses these peers"),
  (file(group: ranked), 3, "warning: no group has `bgp`"),
  (file(address: "203.0.113.10/24 on lo"), 10, "write `203.0.113.10/32 on lo`"),
  (file(address: "fe80::10/128 on eth0"), 10, "link-local"),
  (file(group: "\(ranked), bgp: { communities: [\"70000:1\"] }"), 11, "at most 65535"),
  (file(group: "\(ranked), bgp: true, announce: { count: 3 }"), 11, "clients follow routes"),
  (file(group: "\(ranked), bgp: true, direct-return: true"), 11, "a real server keeps the VIP"),
  (file(group: "\(ranked), bgp: true, protocol: vrrp, virtual-router: 5"), 11, "on one link"),
  (file(group: "\(ranked), bgp: true, mode: anycats"), 11, "did you mean `anycast`?"),
  (file(group: "\(ranked), bgp: true, handover-only: betta"), 11, "did you mean `beta`?"),
  (file(group: "\(ranked), bgp: true, handover-only: [alpha, beta]"), 11, "names every node"),
  (file(top: nil, group: "\(ranked), handover-only: beta, protocol: vrrp, virtual-router: 5"), 11, "VRRP elects"),
  (file(group: "bgp: true, mode: anycast, safety: quorum"), 11, "nobody is elected"),
  (file(group: "bgp: true, mode: anycast, reset-connections: true"), 11, "the routers decide"),
  (file(top: nil, group: "mode: anycast, drain: 5s"), 11, "nothing to wait for"),
  (file(group: "bgp: true, mode: anycast, probes: { p: { tcp: 127.0.0.1:80, weight: -5 } }"), 11, "remove its weight"),
  (file(group: "\(ranked), bgp: true, mode: anycast"), 11, "warning: with `mode: anycast`, `priority` only"),
  (file(group: service + ", forwarding: dr } }"), 11, "write `scheduler: mh`"),
  (file(group: service + ", scheduler: mh } }"), 11, "write `forwarding: dr` or `tunnel`"),
]

@Suite struct BGPKeyTests {
  @Test func `the usual case gives each serving node the peer, and a witness none`() throws {
    let router = BGPPeer(address: try #require(IPAddress("192.0.2.1")), autonomousSystem: 65000)
    let alpha: NodeConfiguration = try read(file())
    #expect(alpha.warnings == [])
    #expect(alpha.settings.bgp == BGPSettings(autonomousSystem: 65001, peers: [router]))
    #expect(alpha.settings.groups.map(\.delivery.isRouted) == [false, true])
    #expect(try read(file(), as: "witness").settings.bgp == nil)
  }

  @Test func `a node's keys replace those at the top, and a peer's those of both`() throws {
    let text: String = file(
      top: "{ as: 65001, hold-time: 30s, password-file: secret, peers: [{ address: 192.0.2.1, as: 65000 }] }",
      beta: "interfaces: { eth0: ens3 }, bgp: { as: 4200000000, hold-time: 6s, peers: [{ address: 10.0.0.1, as: 1 }, "
        + "{ address: \"fe80::1\", interface: eth0, as: 2, hold-time: 3s, password-file: /other }] }"
    )
    let (alpha, beta): (NodeConfiguration, NodeConfiguration) = (try read(text), try read(text, as: "beta"))
    #expect(alpha.settings.bgp?.peers.map(\.holdTime) == [.seconds(30)])
    #expect(beta.settings.bgp?.autonomousSystem == 4_200_000_000)
    #expect(beta.settings.bgp?.peers.map(\.id) == ["10.0.0.1", "fe80::1%ens3"])
    #expect(beta.settings.bgp?.peers.map(\.holdTime) == [.seconds(6), .seconds(3)])
    #expect(beta.bgpPasswordFiles == ["/etc/baton/secret", "/other"])
    #expect(alpha.fingerprint == beta.fingerprint)
  }

  @Test func `peers change by reload, on one node at a time`() throws {
    let old: NodeConfiguration = try read(file())
    let new: NodeConfiguration = try read(file(top: peer("address: 192.0.2.2, as: 65002")))
    #expect(ConfigurationChange(from: old, to: new).needingRestart == [])
    #expect(old.fingerprint == new.fingerprint)
  }

  @Test func `a path stays plain beyond the longest hold time of any node`() throws {
    let new = try read(file(top: prepending, beta: "bgp: " + peer("address: 10.0.0.1, as: 1, hold-time: 30s")))
    #expect(new.warnings == [] && new.settings.bgp?.prependDelay == .seconds(31))
    #expect(try read(file()).fingerprint == new.fingerprint)
  }

  @Test func `the summary recommends the AS path where a MED does not decide`() throws {
    let rack = "bgp: " + peer("address: 10.0.0.1, as: 65102")
    let texts = try [file(), file(beta: rack), file(top: prepending, beta: rack)].map(summary)
    #expect(texts.map { $0.contains("add `outbid: as-path`") } == [false, true, false])
    #expect(texts[2].contains("after 10 s a master prepends"))
  }

  @Test func `the order of communities makes no difference`() throws {
    let prints: [String] = try ["no-export, \"65000:1\"", "\"65000:1\", no-export", "\"1:2:3\""].map {
      try read(file(group: "\(ranked), bgp: { communities: [\($0)] }")).fingerprint
    }
    #expect(prints[0] == prints[1] && prints[1] != prints[2])
  }

  @Test func `all but the witness serve an anycast group, without a quorum`() throws {
    let configuration: NodeConfiguration = try read(file(group: service + ", scheduler: mh, forwarding: dr } }"))
    #expect(configuration.warnings == [])
    #expect(configuration.settings.groups[1].priorities == [100, 100, nil])
    #expect(configuration.settings.groups.map(\.safety) == [.quorum, .available])
  }

  @Test(arguments: mistakes.indices) func `a mistake is named once, at its place`(index: Int) {
    let (text, line, part): (String, Int, String) = mistakes[index]
    let said: [String] = complaints(about: text)
    #expect(said.map { $0.hasPrefix("baton.yaml:\(line):") && $0.contains(part) } == [true], "\(part): \(said)")
  }

  @Test func `the summary says where the hold time remains`() throws {
    #expect(try summary(file()).contains("peer 192.0.2.1, AS 65000 (eBGP), hold time 9 s"))
    #expect(try summary(file()).contains("beats the old one at once"))
    #expect(try summary(file(beta: "bgp: { as: 65002, hold-time: 30s }")).contains("stays for up to 30 s"))
    let anycast: String = try summary(file(group: "mode: anycast, bgp: true"))
    #expect(anycast.contains("keeps its share of clients for up to 9 s") && !anycast.contains("split brain"))
    #expect(try summary(file(top: nil, group: "mode: anycast")).contains("a routing daemon"))
  }

  @Test func `a failed probe withdraws, or waits for the operator`() throws {
    let effects: [ConfigurationReport.Effect?] = try ["mode: anycast", "\(ranked), handover-only: beta"].map {
      let text: String = file(group: "bgp: true, \($0), probes: { p: { tcp: 127.0.0.1:80 } }")
      return ConfigurationReport(try read(text)).groups[1].probes[0].effect
    }
    #expect(effects == [.withdraws, .waits(for: "beta")])
  }

  @Test(arguments: [("203.0.113.10/32 on lo", 0), ("203.0.113.10/32 on dummy0", 0), ("192.0.2.99/32 on lo", 1)])
  func `a routed VIP belongs outside the host's networks`(address: String, count: Int) throws {
    let network = LocalNetwork([
      "lo": [LocalNetwork.Address(try #require(IPAddress("127.0.0.1")), prefixLength: 8)], "dummy0": [],
      "eth0": [LocalNetwork.Address(try #require(IPAddress("192.0.2.11")), prefixLength: 24)],
    ])
    let text: String = file(address: address)
    #expect(
      try NodeConfiguration.parse(text: text, fileName: "f", hostName: "alpha", network: network).warnings.count
        == count
    )
  }

  @Test func `a password is one line in a file that others cannot read`() throws {
    let directory = try TemporaryDirectory()
    func password(_ name: String, _ content: String, permissions: UInt32 = 0o600) throws -> [UInt8]? {
      let path: String = try directory.write(name, Array(content.utf8), permissions: permissions)
      let configuration: NodeConfiguration = try read(file(alpha: "bgp: { password-file: \(path) }"))
      return try BGPPasswords.load(for: configuration)[try #require(configuration.settings.bgp?.peers.first)]
    }
    #expect(try password("good", "se cret\r\n") == Array("se cret".utf8))
    #expect(throws: ConfigurationErrors.self) { try password("open", "secret", permissions: 0o644) }
    for (index, content) in ["", "secret \n", "secret\nmore", String(repeating: "secret", count: 14)].enumerated() {
      let errors: ConfigurationErrors? = #expect(throws: ConfigurationErrors.self) { try password("\(index)", content) }
      #expect(errors?.diagnostics.map { $0.description.contains("secret") } == [false])
    }
  }
}

@Test func `an anycast group keeps its VIPs only if the file says so`() throws {
  let policies = try ["", ", when-all-fail: drop", ", when-all-fail: keep"].map {
    try read(file(group: "mode: anycast, bgp: true" + $0)).settings.groups.first { $0.name == "web" }?.whenAllFail
  }
  #expect(policies == [.drop, .drop, .keep])
}
