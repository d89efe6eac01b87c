// What an import makes of instances that go on speaking VRRP.

import Base
import KeepalivedImport
import Testing

/// The lines about VRRP in what becomes of a pair's files, and the mistakes.
private func lines(_ instance: String, global: String = "", second: String = "") -> [String] {
  let files = [1, 2].map { number in
    let text = """
      global_defs { \(global) }
      vrrp_instance VI_1 {
        interface eth0
        \(number == 2 ? second : "")
        \(instance)
      }
      """
    return SourceFile(path: "lb\(number)/keepalived.conf", text: text.split(separator: ";").joined(separator: "\n"))
  }
  let nodes = [1, 2].map { GivenNode(name: "lb\($0)", address: IPAddress(v4: 0xc000_0200 + $0)) }
  var options = ImportOptions(nodes: nodes)
  options.keepsVRRP = true
  let result = Import(files, options: options) { _, _ in [] }
  let keys = ["protocol:", "virtual-router:", "vrrp:", "- {", "exec:", "master:"]
  return result.text.split(separator: "\n").map { String($0.drop { $0 == " " }) }
    .filter { line in keys.contains { line.hasPrefix($0) } }
    + result.findings.filter { $0.kind == .mistake }.map(\.text)
}

@Test(arguments: [
  ("", "vrrp: { version: 2 }"), ("vrrp_version 3", nil), ("vrrp_version 2", "vrrp: { version: 2 }"),
])
private func `the version is that of keepalived`(global: String, expected: String?) {
  let found = lines("virtual_router_id 51;virtual_ipaddress { 192.0.2.10/24 }", global: global)
  #expect(found == ["protocol: vrrp", "virtual-router: 51", expected].compactMap(\.self))
}

@Test func `password, interval and peers are kept`() {
  let instance = """
    virtual_router_id 7;advert_int 2;unicast_peer { 192.0.2.1;192.0.2.2 };virtual_ipaddress { 192.0.2.10/24 }
    authentication { auth_type PASS;auth_pass 1111 }
    """
  let settings = "version: 2, password: 1111, interval: 2s, peers: [192.0.2.1, 192.0.2.2]"
  #expect(lines(instance) == ["protocol: vrrp", "virtual-router: 7", "vrrp: { \(settings) }"])
}

@Test func `twins for IPv4 and IPv6 stay apart, and IPv6 has version 3`() {
  let instance = """
    virtual_router_id 7;virtual_ipaddress { 192.0.2.10/24 };}
    vrrp_instance VI_6 {;interface eth0;virtual_router_id 7;virtual_ipaddress { 2001:db8::10/64 }
    """
  #expect(
    lines(instance) == [
      "protocol: vrrp", "virtual-router: 7", "vrrp: { version: 2 }", "protocol: vrrp", "virtual-router: 7",
    ]
  )
}

@Test func `an instance needs its number`() {
  let found = lines("virtual_ipaddress { 192.0.2.10/24 }")
  #expect(found.first == "`VI_1` has no `virtual_router_id`")
}

private let plain: String = "virtual_router_id 7;virtual_ipaddress { 192.0.2.10/24 }"
private let plain6: String = "virtual_router_id 7;virtual_ipaddress { 2001:db8::10/64 }"
private let password: String = ";authentication { auth_type PASS;auth_pass plum }"
private let peers: String = ";unicast_peer { 192.0.2.1;192.0.2.2 }"

private let honoured: [(String, String, String)] = [
  ("vrrp_strict", plain + password, "version: 2"),
  ("", plain + password + ";strict_mode", "version: 2"),
  ("vrrp_strict", plain + password + ";strict_mode off", "version: 2, password: plum"),
  ("vrrp_strict", plain + ";authentication { auth_type AH;auth_pass plum }", "version: 2"),
  ("", plain + ";authentication { auth_pass plum }", "version: 2"),
  ("", plain + ";vrrp_version 3", "version: 2"),
  ("", plain + ";advert_int 1.5", "version: 2, interval: 2s"),
  ("vrrp_version 3", plain + password + ";advert_int 0.304", "interval: 300ms"),
  ("vrrp_version 3;vrrp_mcast_group4 224.0.0.99", plain, "multicast-group: 224.0.0.99"),
  ("vrrp_version 3;vrrp_mcast_group4 224.0.0.99", plain + ";mcast_dst_ip 224.0.0.98", "multicast-group: 224.0.0.98"),
  ("vrrp_version 3;vrrp_mcast_group4 224.0.0.99", plain + peers, "peers: [192.0.2.1, 192.0.2.2]"),
  ("vrrp_mcast_group4 224.0.0.99;vrrp_mcast_group6 ff02::99", plain6, "multicast-group: \"ff02::99\""),
  (
    "vrrp_version 3", plain + peers + ";old_unicast_checksum",
    "peers: [192.0.2.1, 192.0.2.2], checksum: multicast-header"
  ),
  ("vrrp_version 3", "virtual_router_id 7;virtual_ipaddress { 192.0.2.10/24 dev eth1 }", "interface: eth0"),
]

@Test(arguments: honoured)
private func `the group advertises as keepalived does`(global: String, instance: String, settings: String) {
  #expect(lines(instance, global: global) == ["protocol: vrrp", "virtual-router: 7", "vrrp: { \(settings) }"])
}

@Test func `excluded addresses are not advertised, and do not decide the family`() {
  #expect(
    lines("virtual_ipaddress_excluded { 2001:db8::10/64 };" + plain) == [
      "- { address: \"2001:db8::10/64\", advertise: false }", "protocol: vrrp", "virtual-router: 7",
      "vrrp: { version: 2 }",
    ]
  )
}

@Test func `a virtual MAC address does not repeat the number`() {
  #expect(lines(plain + ";use_vmac") == ["protocol: vrrp", "virtual-router: 7", "vrrp: { version: 2 }"])
}

@Test func `a sync group of one keeps its check and its script`() {
  let rest: String = """
    ;};vrrp_script up {;script /bin/up;}
    vrrp_sync_group G {;group { VI_1 };track_script { up };notify_master /bin/take
    """
  #expect(Array(lines(plain + rest).suffix(2)) == ["exec: [/bin/up]", "master: [/bin/take]"])
}

private let refused: [(String, String, String)] = [
  (plain + ";authentication { auth_type AH;auth_pass plum }", "", "`auth_type AH`"),
  (plain + ";auth_hmac { active_key 1 }", "", "`auth_hmac`"),
  (plain + ";version 3;v3_checksum_as_v2", "", "before 2.2.8"),
  (plain6 + ";version 2", "", "`version 2` with IPv6"),
  (plain6 + ";unicast_peer { 2001:db8::1 }", "", "no `unicast_src_ip`"),
  (plain6 + peers, "", "mixes IPv4 and IPv6"),
  (plain + peers + ";strict_mode", "", "in strict mode"),
  (plain + ";unicast_peer { 192.0.2.1 max_ttl 64;192.0.2.2 }", "", "`max_ttl`"),
  (plain + ";virtual_ipaddress { 192.0.2.10/24 }", "", "an address twice"),
  ("virtual_router_id 7;virtual_ipaddress_excluded { 192.0.2.10/24 }", "", "only excluded addresses"),
  (plain + password, "strict_mode", "between lb1 and lb2 in `authentication`"),
  (plain, "version 3", "between lb1 and lb2 in `version`"),
  (plain, "advert_int 2", "between lb1 and lb2 in `advert_int`"),
  (plain, "virtual_ipaddress { 192.0.2.20/24 }", "between lb1 and lb2 in `virtual_ipaddress`"),
  (plain, "mcast_dst_ip 224.0.0.99", "between lb1 and lb2 in the multicast group"),
  (
    plain + ";};vrrp_sync_group G { group { VI_1;VI_2 } };vrrp_instance VI_2 {;interface eth1;virtual_router_id 8;"
      + "virtual_ipaddress { 198.51.100.1/24 }",
    "", "the sync group `G`"
  ),
]

@Test(arguments: refused)
private func `what could give two masters is a mistake`(instance: String, second: String, cause: String) {
  let found: [String] = lines(instance, second: second)
  #expect(found.contains { $0.contains(cause) }, "\(found)")
}
