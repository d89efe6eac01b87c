// keepalived's routes and rules in Baton's words, and what Baton has nothing for.

import Base
import KeepalivedImport
import Testing

/// A host's file with some lines in a block of its instance.
private func file(_ host: String, _ number: Int, _ block: String, _ lines: [String]) -> SourceFile {
  let text = """
    vrrp_instance VI_1 {
      interface eth0
      unicast_src_ip 192.0.2.\(number)
      unicast_peer { 192.0.2.\(3 - number) }
      virtual_ipaddress { 192.0.2.10/24 }
      \(block) {
        \(lines.joined(separator: "\n"))
      }
    }
    """
  return SourceFile(path: "\(host)/keepalived.conf", text: text)
}

private func result(_ files: [SourceFile]) -> (lines: [String], decisions: [String], text: String) {
  let result = Import(files, options: ImportOptions(nodes: [])) { _, _ in [] }
  let lines = result.text.split(separator: "\n").drop { !$0.hasPrefix("    routes:") && !$0.hasPrefix("    rules:") }
    .dropFirst().prefix { $0.hasPrefix("      - ") }
  return (
    lines.map { String($0.dropFirst(8)) }, result.findings.filter { $0.kind == .decision }.map(\.text), result.text
  )
}

@Test(arguments: [
  ("src 192.0.2.10 to 10.1.0.0/16 via 192.0.2.1 dev eth1", "10.1.0.0/16 via 192.0.2.1 dev eth1 src 192.0.2.10"),
  ("10.1.0.0/16 gw 192.0.2.1 scope global preference 7 no_track", "10.1.0.0/16 via 192.0.2.1 metric 7"),
  ("default via 192.0.2.1 table 100 onlink", "default via 192.0.2.1 table 100 onlink"),
  ("10.1.0.0/16 via inet 192.0.2.1 mtu lock 1400", "10.1.0.0/16 via 192.0.2.1 mtu 1400"),
  ("default dev ppp0", "0.0.0.0/0 dev ppp0"), ("inet6 default dev ppp0", "\"::/0 dev ppp0\""),
])
private func `a route is written as Baton takes it`(line: String, expected: String) {
  let (lines, decisions, _) = result([1, 2].map { file("lb\($0)", $0, "virtual_routes", [line]) })
  #expect(lines == [expected] && decisions == [])
}

@Test(arguments: [
  ("from 192.0.2.10 lookup 100 preference 50", "from 192.0.2.10 table 100 priority 50"),
  ("from all table 100 order 50", "from 0.0.0.0/0 table 100 priority 50"),
  ("fwmark 1 table 100", "from 0.0.0.0/0 fwmark 1 table 100 priority 16384"),
  ("to 10.0.0.0/8 dev eth1 table 100 no_track", "to 10.0.0.0/8 iif eth1 table 100 priority 16384"),
])
private func `so is a rule`(line: String, expected: String) {
  let (lines, decisions, _) = result([1, 2].map { file("lb\($0)", $0, "virtual_rules", [line]) })
  #expect(lines == [expected] && decisions == [])
}

@Test(arguments: [
  ("virtual_routes", "blackhole 10.1.0.0/16", "Baton has no route with `blackhole`"),
  ("virtual_routes", "10.1.0.0/16 nexthop via 192.0.2.1 weight 1", "Baton has no route with `nexthop`"),
  ("virtual_rules", "from 192.0.2.10 goto 40", "Baton has no rule with `goto`"),
  (
    "virtual_routes", "default via 192.0.2.1 table uplink",
    "expected the number of a routing table, found `uplink`"
  ),
])
private func `what Baton has nothing for needs a decision`(block: String, line: String, expected: String) {
  let (lines, decisions, _) = result([1, 2].map { file("lb\($0)", $0, block, [line]) })
  #expect(lines == [] && Set(decisions) == [expected])
}

@Test func `hosts may differ in the names of interfaces alone`() {
  let files = [
    file("lb1", 1, "virtual_routes", ["10.1.0.0/16 dev eth1"]),
    file("lb2", 2, "virtual_routes", ["10.1.0.0/16 dev ens1"]),
  ]
  let (lines, _, text) = result(files)
  #expect(lines == ["10.1.0.0/16 dev eth1"])
  #expect(text.contains("lb2: { address: 192.0.2.2, interfaces: { eth1: ens1 } }"), "\(text)")
}
