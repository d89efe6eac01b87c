// What people write because another tool takes it.

import ConfigFile
import Testing

@Test(arguments: [
  ("alpha: 200,", "alpha:200,", "14:17: error: a space is missing after the `:` of `alpha`"),
  ("alpha: 200,", "alpha=200,", "`alpha` has `=` in place of `:`"),
  ("alpha: 200,", "alpha: 200, alpha:1,", "a space is missing"),
  ("tcp: 127", "tcp:127", "a space is missing after the `:` of `tcp`"),
  ("expect-status: [", "expect-status:[", "a space is missing after this `:`"),
  ("preempt: false", "preempt:false", "15:5: error: a space is missing"),
  ("preempt: false", "hooks:\n      timeout:5s\n      user: root", "16:7: error: a space is missing"),
  ("preempt: false", "hooks:\n      timeout:5s", "a key needs `:` and a space"),
  ("preempt: false", "state: MASTER", "the highest `priority`"),
  ("preempt: false", "notify_master: /bin/up", "`hooks: { master: "),
  ("preempt: false", "track-process: nginx", "{ process: nginx }"),
  ("virtual-addresses", "virtual_ipaddress", "write `virtual-addresses"),
  ("tcp: 127.0.0.1:5432", "script: /bin/up", "write `exec"),
  ("64 on eth0", "64 dev eth0 label eth0:1", "label: "),
  ("tcp: 127.0.0.1:5432, interval: 500ms", "process: nginx.service", "warning: `nginx.service` is a systemd unit"),
  ("tcp: 127.0.0.1:5432, interval: 500ms", "process: postgresql.service", "is a systemd unit"),
  ("preempt: false", "hooks: { master: [/bin/up, $BATON_GROUP] }", "so `$BATON_GROUP` is passed"),
  ("preempt: false", "hooks: { master: [/bin/sh, /bin/up, 'on ${BATON_NODE}'] }", "so `$BATON_NODE` is passed"),
  ("preempt: false", "hooks: { master: [/bin/up, --host=$HOSTNAME] }", "so a word with `$` is passed"),
])
private func `a habit gets one message, which names it`(old: String, new: String, message: String) {
  let said = complaints(about: goodFile(replacing: old, by: new))
  #expect(said.count == 1 && said[0].contains(message), "\(said)")
}

@Test(arguments: ["[/bin/sh, -ec, 'up $BATON_GROUP']", "[/bin/awk, '{ print $NF }']", "[/bin/grep, 'up$', $6$salt]"])
private func `a dollar sign that is meant gets no warning`(command: String) {
  #expect(complaints(about: goodFile(replacing: "preempt: false", by: "hooks: { master: \(command) }")) == [])
}

@Test func `an interface may follow dev`() throws {
  let settings = try parse(goodFile(replacing: "64 on eth0", by: "64 dev eth0")).settings
  #expect(try settings.fingerprint == parse(goodFile).settings.fingerprint)
}

@Test(arguments: [
  "! A pair\nvrrp_instance A {\n  priority 150\n}\n", "global_defs{\r\n}\r\n",
  "# note: old\nvrrp_instance A\n{\n\tlabel eth0: 1\n}",
])
private func `a file of keepalived is sent to the import`(text: String) {
  let said = complaints(about: text)
  #expect(said.count == 1 && said[0].hasSuffix("`baton import keepalived baton.yaml`"), "\(said)")
  #expect(!complaints(about: goodFile + text).contains { $0.contains("baton import") })
}
