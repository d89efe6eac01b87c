// Routes and rules as people write them, and what is said about mistakes in them.

import Base
import ConfigFile
import Testing

@Test(arguments: [
  "default via 192.0.2.1 table 100", "10.1.0.0/16 via 192.0.2.3 metric 50", "10.1.2.3 via 192.0.2.3 dev eth1 onlink",
  "0.0.0.0/0 dev ppp0", "default via fe80::1 dev eth0 src 2001:db8::10", "2001:db8:1::/48 dev eth0 mtu 1280",
])
private func `a route in the words of ip(8) stays as it is`(text: String) throws {
  let route = try VirtualRoute(text)
  #expect("\(route)" == text)
  #expect(RoutingEntry("route \(text)") == .route(route))
}

@Test(arguments: [
  "from 192.0.2.10 table 100", "from 192.0.2.0/24 to 10.0.0.0/8 iif eth1 fwmark 7 table 1000 priority 99",
  "to 2001:db8::/32 table 254", "from ::/0 fwmark 1 table 100",
])
private func `a rule in the words of ip(8) stays as it is`(text: String) throws {
  let rule = try VirtualRule(text)
  #expect("\(rule)" == text)
  #expect(RoutingEntry("rule \(text)") == .rule(rule))
}

@Test func `what ip(8) prints can be copied`() throws {
  #expect(try "\(VirtualRule("from 192.0.2.10 lookup 0100 pref 7"))" == "from 192.0.2.10 table 100 priority 7")
  #expect(try "\(VirtualRoute("default  via 192.0.2.1 table main"))" == "default via 192.0.2.1")
  #expect(RoutingEntry("neighbour 192.0.2.1") == nil && RoutingEntry("route") == nil && RoutingEntry("") == nil)
}

/// The good file with more keys in its group.
private func file(_ lines: String) -> String {
  goodFile(replacing: "    preempt: false\n", by: "    preempt: false\n" + lines + "\n")
}

@Test func `a mapping says the same as a text`() throws {
  let group = try #require(
    try parse(
      file(
        """
            routes:
              - default via 192.0.2.1 src 192.0.2.10 table 100
              - { destination: default, via: 192.0.2.1, source: 192.0.2.10, table: 100, metric: 7, onlink: true }
              - { destination: "2001:db8:1::/48", device: eth1, mtu: 1400 }
              - 10.1.0.0/16
            rules:
              - from 192.0.2.10 table 100
              - { from: all, to: "2001:db8::/32", iif: eth1, fwmark: 3, table: main, priority: 9 }
        """
      )
    ).settings.groups.first
  )
  #expect(
    group.routing.map(\.description) == [
      "route default via 192.0.2.1 src 192.0.2.10 table 100",
      "route default via 192.0.2.1 src 192.0.2.10 table 100 metric 7 onlink",
      "route 2001:db8:1::/48 dev eth1 mtu 1400", "route 10.1.0.0/16 dev eth0", "rule from 192.0.2.10 table 100",
      "rule to 2001:db8::/32 iif eth1 fwmark 3 table 254 priority 9",
    ]
  )
}

@Test(arguments: [
  (
    #"routes: ["default"]"#,
    "16:14: error: route 1: `default` alone may be IPv4 or IPv6; write `0.0.0.0/0` or `::/0`"
  ),
  (
    #"routes: ["10.1.2.3/16 via 192.0.2.1"]"#,
    "16:14: error: route 1: `10.1.2.3/16` is an address within a network; write `10.1.0.0/16`"
  ),
  (
    #"routes: ["default via gateway"]"#,
    "16:14: error: route 1: expected an IP address after `via`, found `gateway`"
  ),
  (
    #"routes: ["default via 192.0.2.1 scope global"]"#,
    "16:14: error: route 1: a route has no `scope` here; leave it out: Baton sets it"
  ),
  (
    #"routes: ["default via 192.0.2.1 tabel 100"]"#,
    "16:14: error: route 1: a route has no `tabel` here; did you mean `table`?"
  ),
  (
    #"routes: ["default via 192.0.2.1 table uplink"]"#,
    "16:14: error: route 1: expected the number of a routing table, found `uplink`; names in /etc/iproute2/rt_tables may "
      + "differ between hosts: write the number"
  ),
  (
    #"routes: ["10.1.0.0/16 via 2001:db8::1"]"#,
    "16:14: error: route 1: `2001:db8::1` is of the other family than the rest of the route"
  ),
  (
    #"routes: ["default via 192.0.2.1", "default via 192.0.2.2"]"#,
    "16:39: error: `default via 192.0.2.2` takes the place of `default via 192.0.2.1`: a host has one route for each "
      + "destination, table and metric; give it another `metric`"
  ),
  (
    #"routes: [{ destination: default, via: 192.0.2 }]"#,
    "16:43: error: `via`: expected an IP address, found `192.0.2`; write, for example, `192.0.2.1` or `\"2001:db8::1\"`"
  ),
  (
    #"routes: [{ destination: default, onlink: true }]"#,
    "16:14: error: route 1: `default` alone may be IPv4 or IPv6; write `0.0.0.0/0` or `::/0`"
  ),
  (
    #"rules: ["from 192.0.2.10"]"#,
    "16:13: error: rule 1: `from 192.0.2.10` names no table; write, for example, `from 192.0.2.10 table 100`"
  ),
  (
    #"rules: ["fwmark 1 table 100"]"#,
    "16:13: error: rule 1: a rule without `from` and `to` may be for IPv4 or IPv6; write `from 0.0.0.0/0` or `from ::/0` "
      + "for packets from anywhere"
  ),
  (
    #"rules: [{ from: 192.0.2.10 }]"#,
    "16:13: error: `table` is missing in rule 1; add, for example, `table: 100`"
  ),
])
private func `each mistake has its place and a way out`(entry: String, expected: String) {
  #expect(complaints(about: file("    " + entry)) == ["baton.yaml:" + expected])
}

@Test func `a route needs an interface that is clear, and a source that is at hand`() {
  let two = file("    routes: [10.1.0.0/16]").replacing("2001:db8::10/64 on eth0", with: "2001:db8::10/64 on eth1")
  #expect(
    complaints(about: two) == [
      "baton.yaml:16:14: error: route 1: `10.1.0.0/16` names no interface, and the group has several; write, for example, "
        + "`10.1.0.0/16 dev eth0`"
    ]
  )
  let text =
    goodFile + """
        mail:
          virtual-addresses: [192.0.2.20/24 on eth0]
          priority: { alpha: 100, beta: 200 }
          routes: [default via 192.0.2.1 src 192.0.2.10]

      """
  #expect(
    complaints(about: text).map { $0.split(separator: " ").dropFirst().joined(separator: " ") } == [
      "error: the source `192.0.2.10` of the route belongs to group `web`, which may be on another host; move the route "
        + "there, or the address here"
    ]
  )
}
