// Identifying the hosts from what little the files and the user say.

import Base
import KeepalivedImport
import Testing

/// A file with nothing but what it says of hosts.
private func file(_ path: String, routerID: String? = nil, own: String? = nil, peers: [String] = []) -> SourceFile {
  let text = """
    \(routerID.map { "global_defs { router_id \($0) }" } ?? "")
    vrrp_instance VI_1 {
      interface eth0
      \(own.map { "unicast_src_ip \($0)" } ?? "")
      unicast_peer { \(peers.joined(separator: "\n")) }
      virtual_ipaddress { 192.0.2.10/24 }
    }
    """
  return SourceFile(path: path, text: text)
}

/// The nodes that come out, as they stand in Baton's file; nil when the import asks for more.
private func nodes(_ files: [SourceFile], _ given: [String: String] = [:]) -> [String]? {
  let options = given.sorted { $0.key < $1.key }.compactMap { name, address in
    IPAddress(address).map { GivenNode(name: name, address: $0) }
  }
  let result = Import(files, options: ImportOptions(nodes: options)) { _, _ in [] }
  guard !result.hasMistakes else { return nil }
  let lines = result.text.split(separator: "\n").drop { $0 != "nodes:" }.dropFirst().prefix { $0 != "groups:" }
  return lines.map { line in String(line.prefix { $0 != "#" }).split(separator: " ").joined(separator: " ") }
}

@Test func `two files name each other`() {
  let files = [
    file("lb1/keepalived.conf", own: "192.0.2.1", peers: ["192.0.2.2"]),
    file("lb2/keepalived.conf", own: "192.0.2.2", peers: ["192.0.2.1"]),
  ]
  #expect(nodes(files) == ["lb1: { address: 192.0.2.1 }", "lb2: { address: 192.0.2.2 }"])
}

@Test func `who is no peer of its own file is found by the others`() {
  let files = [file("a.conf", peers: ["192.0.2.2"]), file("b.conf", peers: ["192.0.2.1"])]
  #expect(nodes(files) == ["a: { address: 192.0.2.1 }", "b: { address: 192.0.2.2 }"])
}

@Test func `a router_id is a name when a host can be called so`() {
  let own = ["192.0.2.1", "192.0.2.2"]
  let named = [file("x/a.conf", routerID: "web-1", own: own[0]), file("x/b.conf", routerID: "web-2", own: own[1])]
  #expect(nodes(named) == ["web-1: { address: 192.0.2.1 }", "web-2: { address: 192.0.2.2 }"])
  let copied = [file("x/a.conf", routerID: "LVS_1", own: own[0]), file("x/b.conf", routerID: "LVS_2", own: own[1])]
  #expect(nodes(copied) == ["a: { address: 192.0.2.1 }", "b: { address: 192.0.2.2 }"])
}

@Test func `the user's names and addresses count`() {
  let files = [
    file("master.conf", own: "10.0.0.1", peers: ["10.0.0.2"]),
    file("backup.conf", own: "10.0.0.2", peers: ["10.0.0.1"]),
  ]
  let expected = ["alpha: { address: 10.0.0.1 }", "beta: { address: 10.0.0.2 }"]
  #expect(nodes(files, ["alpha": "10.0.0.1", "beta": "10.0.0.2"]) == expected)
  // Another network than that of VRRP.
  #expect(
    nodes(files, ["alpha": "192.0.2.1", "beta": "192.0.2.2"])
      == ["alpha: { address: 192.0.2.1 }", "beta: { address: 192.0.2.2 }"]
  )
}

@Test func `one file needs to hear of the other host`() {
  let multicast = [file("/etc/keepalived/keepalived.conf")]
  #expect(nodes(multicast) == nil)
  #expect(nodes(multicast, ["lb1": "192.0.2.1"]) == nil)
  let expected = ["lb1: { address: 192.0.2.1 }", "lb2: { address: 192.0.2.2 }"]
  #expect(nodes(multicast, ["lb1": "192.0.2.1", "lb2": "192.0.2.2"]) == expected)
  // This one is the second host's, whatever the order.
  let second = [file("/etc/keepalived/keepalived.conf", peers: ["192.0.2.1"])]
  #expect(nodes(second, ["lb1": "192.0.2.1", "lb2": "192.0.2.2"])?.first == "lb2: { address: 192.0.2.2 }")
}

@Test func `a peer without a file needs a name`() {
  let files = [
    file("a.conf", own: "192.0.2.1", peers: ["192.0.2.2", "192.0.2.3"]),
    file("b.conf", own: "192.0.2.2", peers: ["192.0.2.1", "192.0.2.3"]),
  ]
  #expect(nodes(files) == nil)
  #expect(nodes(files, ["c": "192.0.2.3"])?.last == "c: { address: 192.0.2.3 }")
}
