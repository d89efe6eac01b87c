// What a host contradicts in the file that is meant for it.

import Base
import ConfigFile
import Testing

@Suite struct HostAdviceTests {
  private func address(_ text: String, _ prefixLength: Int) throws -> LocalNetwork.Address {
    LocalNetwork.Address(try #require(IPAddress(text)), prefixLength: prefixLength)
  }

  /// What is said on a host that has what the good file needs, of that file with a text in it replaced.
  private func advice(_ old: String, _ new: String) throws -> [String] {
    let network = LocalNetwork([
      "lo": [try address("127.0.0.1", 8)],
      "eth0": [try address("192.0.2.11", 24), try address("198.51.100.11", 24), try address("2001:db8::11", 64)],
    ])
    let text = goodFile(replacing: old, by: new)
    let configuration = try NodeConfiguration.parse(text: text, fileName: "f", hostName: "alpha", network: network)
    return configuration.warnings.map(\.description)
  }

  @Test func `a host with all of it has nothing to say`() throws {
    #expect(try advice("web", "web") == [])
  }

  @Test(arguments: [
    ("eth0 }", "eht0 }", "this host has no interface `eht0`; did you mean `eth0`?"),
    ("eth0 }", "eth0@if7 }", "this host has no interface `eth0@if7`; did you mean `eth0`?"),
    ("eth0 }", "wan }", "this host has no interface `wan`; it has `eth0` and `lo`"),
    (
      "[192.0.2.11,", "[192.0.2.13,",
      "no interface of this host has `192.0.2.13`, an address of node `alpha`; it has `192.0.2.11` and `198.51.100.11`; "
        + "correct it, set `bind` to the local address if the host is behind NAT, or use `--node` to check a file "
        + "for another host"
    ),
    (
      "192.0.2.10/24", "203.0.113.10/24",
      "`203.0.113.10` is in no network of `eth0`, which has `192.0.2.11/24` and `198.51.100.11/24`; check the address, "
        + "or write `prefix-route: true` if its network is on that link"
    ),
    (
      "interface: eth0 }",
      "interface: eth0 }\n      - { address: 203.0.113.10/24, interface: eth0, prefix-route: false }",
      "clients in `203.0.113.0/24` may get no answer: `eth0` has no address there, and `prefix-route` is off; leave "
        + "`prefix-route` out, or add a route to them"
    ),
    (
      "preempt: false", "routes: [ default via 203.0.113.1 table 100 ]",
      "the router `203.0.113.1` is in no network of this host, so the kernel will refuse the route; correct it, or add "
        + "`onlink` if it is directly reachable"
    ),
    ("preempt: false", "routes: [ 10.0.0.0/8 dev eth1 ]", "this host has no interface `eth1`; did you mean `eth0`?"),
    ("tcp: 127.0.0.1:5432", "interface: eth1", "this host has no interface `eth1`; did you mean `eth0`?"),
  ])
  func `what is not there is named with its place`(old: String, new: String, message: String) throws {
    let said = try advice(old, new)
    #expect(said.count == 1 && said.first?.hasSuffix(": warning: \(message)") == true, "\(said)")
    #expect(said.first?.hasPrefix("f:") == true && said.first?.hasPrefix("f: ") == false)
  }

  @Test(arguments: [
    ("192.0.2.10/24, interface: eth0 }", "203.0.113.10/24, interface: eth0, prefix-route: true }"),
    ("preempt: false", "routes: [ 203.0.113.0/24, default via 203.0.113.1 table 100 ]"),
    ("preempt: false", "routes: [ default via 203.0.113.1 table 100 onlink, 10.0.0.0/8 via 192.0.2.1 ]"),
  ])
  func `what the file says is meant`(old: String, new: String) throws { #expect(try advice(old, new) == []) }

  @Test func `a network with a router is meant`() throws {
    let routed =
      "203.0.113.10/24, interface: eth0 }\n      - 2001:db8::10/64 on eth0\n    routes: [default via 203.0.113.1]"
    #expect(try advice("192.0.2.10/24, interface: eth0 }\n      - 2001:db8::10/64 on eth0", routed) == [])
  }

  @Test func `a route to a network on the link will do in place of an address there`() throws {
    var network = LocalNetwork(["eth0": [try address("192.0.2.11", 24), try address("198.51.100.11", 24)]])
    let text = goodFile(replacing: "192.0.2.10/24", by: "203.0.113.10/24")
    func advice() throws -> [String] {
      try NodeConfiguration.parse(text: text, fileName: "f", hostName: "alpha", network: network).warnings.map(
        \.message
      )
    }
    #expect(try advice().count == 2)
    network.routes = ["eth0": [try address("203.0.113.0", 24), try address("2001:db8::", 32)]]
    #expect(try advice() == [])
  }

  @Test func `a port of a bridge is no place for an address`() throws {
    var network = LocalNetwork(["eth0": [try address("192.0.2.11", 24), try address("198.51.100.11", 24)], "br0": []])
    network.masters = ["eth0": "br0"]
    let configuration = try NodeConfiguration.parse(
      text: goodFile(replacing: "web", by: "web"),
      fileName: "f",
      hostName: "alpha",
      network: network
    )
    let said = configuration.warnings.map(\.description)
    #expect(
      said.count == 2 && said.allSatisfy { $0.contains("`eth0` is a port of `br0`") && $0.contains("name `br0`") },
      "\(said)"
    )
  }

  @Test func `interfaces to announce on are looked for as well`() throws {
    let said = try advice("    priority:", "    announce: { interfaces: eht0 }\n    priority:")
    #expect(said.count == 1 && said.first?.contains("no interface `eht0`; did you mean `eth0`?") == true, "\(said)")
  }

  @Test func `an address that is translated on the way is not looked for, but what the node is bound to`() throws {
    let own = "[192.0.2.11, 198.51.100.11]"
    #expect(try advice(own, "[203.0.113.1, 203.0.113.2], bind: \(own)") == [])
    let said = try advice(own, "\(own), bind: [192.0.2.11, 10.1.0.1]")
    #expect(said.count == 1 && said.first?.contains("no interface of this host has `10.1.0.1`") == true, "\(said)")
  }

  @Test func `interfaces go by this host's names`() throws {
    let own = "198.51.100.11]"
    let text = goodFile(replacing: own, by: own + ", interfaces: { eth0: ens3 }")
    let network = LocalNetwork([
      "ens3": [try address("192.0.2.11", 24), try address("198.51.100.11", 24), try address("2001:db8::11", 64)]
    ])
    let alpha = try NodeConfiguration.parse(text: text, fileName: "f", hostName: "alpha", network: network)
    #expect(alpha.warnings.isEmpty, "\(alpha.warnings)")
    #expect(Set(alpha.settings.groups.flatMap(\.virtualAddresses).map(\.interface)) == ["ens3"])
    let beta = try NodeConfiguration.parse(text: text, fileName: "f", hostName: "beta")
    #expect(Set(beta.settings.groups.flatMap(\.virtualAddresses).map(\.interface)) == ["eth0"])
    #expect(alpha.settings.fingerprint == beta.settings.fingerprint)
  }

  @Test func `this host has a network`() {
    #expect(LocalNetwork.current?.interfaces["lo"] != nil)
  }
}
