// The same host is master after an import, and the same events move the VIP.

import Testing

private let weighted: String = "vrrp_script up {§script /bin/up§weight -60§}"

@Test(arguments: [
  (["state MASTER", "state BACKUP"], "lb1: 101, lb2: 100"), (["state BACKUP", "state MASTER"], "lb1: 100, lb2: 101"),
  (["state BACKUP", "state BACKUP"], "lb1: 100, lb2: 100"),
])
private func `with equal priorities the master stays`(states: [String], priorities: String) throws {
  #expect(try ImportedPair("priority 100", own: states).has("priority: { \(priorities) }", "preempt: false"))
}

@Test func `equal priorities with a weight fail over, but not back`() throws {
  let pair = try ImportedPair("priority 100§track_script { up }", own: ["state MASTER", ""], outside: [weighted])
  #expect(pair.has("priority: { lb1: 101, lb2: 100 }", "weight: -60", "preempt: false"))
  #expect(!pair.says("equal priorities"))
}

@Test func `equal priorities keep preemption for the number in a file, and the failback is named`() throws {
  let file = "track_file load { file /run/load }"
  let pair = try ImportedPair("priority 100§track_file { load }", own: ["", ""], outside: [file])
  #expect(!pair.has("preempt: false"))
  #expect(pair.says("equal priorities"))
}

@Test(arguments: [
  ("", "script /bin/up", "fall: 3"), ("advert_int 3", "script /bin/up", "fall: 7"),
  ("", "script /bin/up§interval 2§fall 2", "fall: 3"), ("", "script /bin/up§interval 5", "fall: 1"),
  ("", "script \"pidof nginx\"§interval 2§fall 2", "debounce: 4s"),
  ("", "script \"/usr/bin/test -f /run/up\"", "debounce: 2s"),
  ("track_interface { eth1 weight -60 }", "script /bin/up", "debounce: 2s"),
])
private func `a weight outlasts two advertisements`(instance: String, check: String, expected: String) throws {
  let pair = try ImportedPair("\(instance)§track_script { up }", outside: ["vrrp_script up {§\(check)§weight -60§}"])
  #expect(pair.has(expected))
}

@Test func `a weight gets no delay in a fast import, or where VRRP adds it`() throws {
  #expect(try ImportedPair("track_script { up }", outside: [weighted], isFast: true).has("fall: 1"))
  #expect(try ImportedPair("track_script { up }", outside: [weighted], keepsVRRP: true).has("fall: 1"))
}

@Test func `a weight that only levels the priorities is named`() throws {
  #expect(
    try ImportedPair("track_script { up weight -50 }", outside: [weighted]).says("only makes the priorities equal")
  )
}

@Test func `MASTER without a priority is the owner, whom no weight lowers`() throws {
  let pair = try ImportedPair("track_script { up }", own: ["priority 200", "state MASTER"], outside: [weighted])
  #expect(pair.has("priority: { lb1: 200, lb2: 254 }", "on-failure: ignore") && pair.says("without a priority"))
}

@Test(arguments: [false, true])
private func `strict mode keeps nopreempt beside MASTER, and drops preempt_delay`(isStrict: Bool) throws {
  let global: [String] = [isStrict ? "global_defs { vrrp_strict }" : ""]
  #expect(try ImportedPair("state MASTER§nopreempt", outside: global).has("preempt: false") == isStrict)
  #expect(try ImportedPair("state BACKUP§preempt_delay 30", outside: global).has("preempt-delay: 30s") == !isStrict)
}

@Test func `nopreempt on the better host alone does not disable a weight`() throws {
  let pair = try ImportedPair("track_script { up }", own: ["priority 150§nopreempt", ""], outside: [weighted])
  #expect(!pair.has("preempt: false") && pair.says("differs in `nopreempt`"))
}

@Test(arguments: [("", false, true), ("weight -60", false, false), ("", true, false)])
private func `a check that fails everywhere drops the VIP`(weight: String, keepsVRRP: Bool, isWritten: Bool) throws {
  let pair = try ImportedPair(
    "track_script { up \(weight) }",
    outside: ["vrrp_script up { script /bin/up }"],
    keepsVRRP: keepsVRRP
  )
  #expect(pair.has("when-all-fail: drop") == isWritten)
}

@Test(
  arguments: [
    ("", "192.0.2.10/24", []),
    ("track_interface { eth0 weight -60 }", "192.0.2.10/24", []),
    ("", "192.0.2.10/24 dev eth1", ["eth0"]),
    ("track_interface { eth0§eth1 }", "192.0.2.10/24 dev eth1", ["eth0"]),
    ("dont_track_primary", "192.0.2.10/24 dev eth1", []),
    ("virtual_routes { 10.1.0.0/16 dev eth2§10.2.0.0/16 dev eth3 no_track }", "192.0.2.10/24", ["eth2"]),
  ] as [(String, String, [String])]
)
private func `the same interfaces are tracked`(lines: String, address: String, probes: [String]) throws {
  let found: [String] = try ImportedPair(lines, address: address).lines.filter { $0.hasPrefix("interface: ") }
  #expect(Array(found.dropFirst()) == probes.map { "interface: " + $0 })
}

@Test func `a tracked interface may have another name on each host`() throws {
  let pair = try ImportedPair(own: ["priority 150§track_interface { eth1 }", "track_interface { ens4 }"])
  #expect(pair.has("interface: eth1") && pair.mentions("interfaces: { eth1: ens4 }") && pair.remarks == [])
}

@Test func `the weight of a sync group's own check counts`() throws {
  let group: String = weighted + "§vrrp_sync_group G {§group { WEB }§track_script { up }§}"
  #expect(try ImportedPair(outside: [group]).has("weight: -60"))
}

@Test func `of rules without a priority the last one is asked first`() throws {
  let pair = try ImportedPair(
    "virtual_rules {§from 10.0.0.0/8 table 1§from 10.1.0.0/16 table 2 priority 32765§from 10.2.0.0/16 table 3§}"
  )
  #expect(
    pair.lines.filter { $0.hasPrefix("- from") } == [
      "- from 10.0.0.0/8 table 1 priority 16384", "- from 10.1.0.0/16 table 2",
      "- from 10.2.0.0/16 table 3 priority 16383",
    ]
  )
}

@Test func `a slow instance does not slow the others down`() throws {
  let slow: String = "vrrp_instance SLOW {§interface eth0§advert_int 10§virtual_ipaddress { 192.0.2.20/24 }§}"
  let pair = try ImportedPair("advert_int 1", outside: [slow])
  #expect(pair.mentions("heartbeat: { timeout: 3148ms") && pair.says("`advert_int` is not the same"))
}

@Test(arguments: [
  ("advert_int 3", "`advert_int`"), ("garp_master_refresh 5", "gratuitous ARP"),
  ("dont_track_primary", "`dont_track_primary`"), ("track_interface { eth1 }", "is not tracked on lb1"),
])
private func `what only the second host says is named`(line: String, remark: String) throws {
  #expect(try ImportedPair(own: ["priority 150", line]).says(remark))
}

@Test func `a virtual MAC address and VRRP name the router once`() throws {
  let pair = try ImportedPair("use_vmac", keepsVRRP: true)
  #expect(pair.has("virtual-mac: true") && pair.lines.count(where: { $0 == "virtual-router: 9" }) == 1)
}
