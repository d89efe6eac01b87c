// The options of addresses become keys, or the report names the difference.

import Testing

private let written: [(String, String)] = [
  ("192.0.2.10/24 label eth0:dns", "label: \"eth0:dns\""),
  ("192.0.2.10/24 noprefixroute", "prefix-route: false"),
  ("2001:db8::10 preferred_lft forever", "preferred: true"),
  ("2001:db8::10/64 dev eth1", "preferred: true"),
  ("2001:db8::10/64 dev eth1 preferred_lft 0", "- \"2001:db8::10/64 on eth1\""),
  ("2001:db8::10 dev eth1 label eth1:1", "- \"2001:db8::10/128 on eth1\""),
  ("192.0.2.10/24 preferred_lft forever brd 192.0.2.255 scope global", "- 192.0.2.10/24"),
]

@Test(arguments: written)
private func `an address option with the same effect needs no warning`(line: String, expected: String) throws {
  let pair = try ImportedPair(address: line)
  #expect(pair.mentions(expected))
  #expect(pair.remarks == [])
}

private let reported: [(String, String)] = [
  ("2001:db8::10/64", "is deprecated"),
  ("fe80::10/64 dev eth1", "is deprecated"),
  ("2001:db8::10/64 preferred_lft 600", "after 600 s"),
  ("2001:db8::10 preferred_lft soon", "no lifetime"),
  ("192.0.2.10/24 label eth0:far-too-long", "no valid label"),
  ("192.0.2.10/24 brd 192.0.2.127", "no broadcast address"),
  ("192.0.2.10/24 scope link", "global scope"),
]

@Test(arguments: reported)
private func `an address that behaves differently gets a warning`(line: String, expected: String) throws {
  let pair = try ImportedPair(address: line)
  #expect(pair.says(expected))
}

@Test func `an IPv6 VIP that brings the default route is preferred`() throws {
  let pair = try ImportedPair("virtual_routes { ::/0 via 2001:db8::1 }", address: "2001:db8::10/64")
  #expect(pair.mentions("preferred: true"))
}

@Test func `labels that differ between the hosts are reported`() throws {
  let pair = try ImportedPair(own: ["a", "b"].map { "virtual_ipaddress_excluded { 192.0.2.20/24 label eth0:\($0) }" })
  #expect(pair.says("`label` of 192.0.2.20"))
}

@Test(arguments: ["eth0", "eth1"])
func `an untracked link is reported on hosts with two networks`(interface: String) throws {
  let other = "vrrp_instance LAN {§interface \(interface)§virtual_router_id 8§virtual_ipaddress { 10.0.0.1/24 }§}"
  let pair = try ImportedPair("dont_track_primary", outside: [other])
  #expect(pair.says("silent link") == (interface == "eth1"))
}
