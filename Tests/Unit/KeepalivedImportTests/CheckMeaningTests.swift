// A check passes and fails after an import as it did before, or the report says how it differs.

import Testing

@Test func `a timeout beyond the interval is kept`() throws {
  let pair = try ImportedPair(script: "/bin/up", "interval 2§timeout 7")
  #expect(pair.has("interval: 7s", "fast-interval: 2s", "timeout: 7s") && pair.says("up to 5s later"))
}

@Test func `so is that of a real server's check`() throws {
  let server: String = """
    virtual_server 192.0.2.10 80 {§protocol TCP§delay_loop 2§real_server 10.0.0.1 80 {§TCP_CHECK { connect_timeout 8 }§}§}
    """
  let pair = try ImportedPair(outside: [server])
  #expect(pair.mentions("timeout: 8s") && pair.says("when all servers have failed"))
}

@Test(arguments: [("-m 9", "timeout: 3s"), ("-m 2", "timeout: 2s")])
private func `the shorter of two timeouts counts`(option: String, line: String) throws {
  #expect(try ImportedPair(script: "curl -f \(option) http://127.0.0.1/", "interval 10§timeout 3").has(line))
}

@Test(arguments: [
  ("/bin/sh -c 'state | grep -q up'", "[/bin/sh, \"-c\", \"state | grep -q up\"]", false),
  ("/bin/sh -c \\\"state | grep -q up\\\"", "[/bin/sh, \"-c\", \"state | grep -q up\"]", false),
  ("/bin/timeout 2 sh -c 'a | b'", "[/bin/timeout, 2, sh, \"-c\", \"a | b\"]", false),
  ("/bin/grep -E 'a|b' /run/state", "[/bin/grep, \"-E\", \"a|b\", /run/state]", false),
  ("state|grep -q up", "[/bin/sh, \"-c\", \"state|grep -q up\"]", true),
])
private func `a shell is added only where none is named`(script: String, command: String, isAdded: Bool) throws {
  let pair = try ImportedPair(script: script)
  #expect(pair.has("exec: " + command) && pair.says("needs a shell") == isAdded)
}

@Test(arguments: ["systemctl stop keepalived", "killall keepalived 2>/dev/null", "/etc/init.d/keepalived stop"])
private func `a check that stopped keepalived fails instead`(stop: String) throws {
  let pair = try ImportedPair(script: "/bin/sh -c '/bin/up || \(stop)'", "weight -60§fall 3")
  #expect(pair.has("exec: [/bin/sh, \"-c\", /bin/up]", "fall: 1") && !pair.mentions("weight:"))
}

@Test(
  arguments: [
    ("if ! pidof nginx; then\n  service keepalived stop\nfi", "fails over by stopping keepalived"),
    ("pidof nginx || kill `cat /run/keepalived.pid`", "fails over by stopping keepalived"),
    ("systemctl is-active keepalived", "looks for keepalived"),
    ("# pkill keepalived\npidof nginx || logger 'down; pkill keepalived'", nil),
    ("echo \"$(date) keepalived\" | tee -a /var/log/keepalived.log # keepalived", nil),
    ("echo '# down'; monit stop keepalived", "mentions keepalived"), ("echo $(pkill keepalived)", "by stopping"),
    ("echo 'pkill keepalived' | at now", "by stopping"), ("logger \"`pidof keepalived`\"", "looks for"),
    ("import os\nos.system(\"systemctl stop keepalived\")", "stopping keepalived (line 2)"),
    ("subprocess.run(['docker', 'stop', 'keepalived'])", "stopping keepalived"),
    ("UNIT=Keepalived\r\nmonit stop $UNIT", "mentions keepalived (line 1)"),
    ("\u{7f}ELF\0keepalived", nil), ("pidof nginx", nil),
  ] as [(String, String?)]
)
private func `a script beside the file is read`(text: String, remark: String?) throws {
  let pair = try ImportedPair(script: "/etc/keepalived/up.sh", scripts: ["lb1/up.sh": text, "lb2/up.sh": text])
  #expect(remark.map(pair.says) ?? pair.remarks.allSatisfy { $0.contains("`#!`") })
}

@Test(arguments: [
  ("/usr/bin/watch", "lb1/watch"), ("/usr/bin/watch", "/usr/bin/watch"), ("watch", "/usr/local/bin/watch"),
  ("/usr/bin/python3.11 /opt/watch", "lb1/watch"), ("/usr/bin/timeout 2 /opt/watch", "/opt/watch"),
  ("/etc/keepalived/bin/watch", "lb1/bin/watch"), ("/bin/true && /opt/watch", "/opt/watch"),
  ("/opt/outer", "/opt/watch"),
])
private func `a script is read wherever it lies and however it is started`(command: String, path: String) throws {
  let scripts = [path: "#!/bin/sh\nmonit stop keepalived; /opt/outer", "/opt/outer": "#!/bin/sh\n. /opt/watch"]
  #expect(try ImportedPair(script: command, scripts: scripts).says("watch` mentions keepalived (line 2)"))
  #expect(try ImportedPair("notify_fault \"\(command)\"", scripts: scripts).says("watch` mentions keepalived"))
}

@Test(arguments: [
  ("/usr/bin/monit stop keepalived", true), ("/etc/init.d/keepalived status", true), ("/opt/keepalived.sh", false),
  ("/bin/grep -q up /etc/keepalived/state", false), ("/bin/grep -q up /run/state", false),
])
private func `a command mentions keepalived by more than a file name`(command: String, isReported: Bool) throws {
  let pair = try ImportedPair(
    script: command,
    scripts: ["/opt/keepalived.sh": "#!/bin/sh", "/run/state": "keepalived"]
  )
  #expect(pair.says("keepalived") == isReported)
}

@Test(arguments: [
  ("/opt/up", "\n#!/bin/sh", true), ("/opt/up -q", "true", true), ("/opt/up", "#!/bin/sh", false),
  ("/bin/sh /opt/up", "true", false), ("/opt/up", "\u{7f}ELF\0", false),
])
private func `a script that keepalived may never have run is named`(command: String, text: String, isNamed: Bool) throws
{
  #expect(try ImportedPair(script: command, scripts: ["/opt/up": text]).says("`#!`") == isNamed)
  #expect(try ImportedPair("notify \"\(command)\"", scripts: ["/opt/up": text]).says("`#!`") == isNamed)
}

@Test func `a script that is not at hand is named`() throws {
  #expect(try ImportedPair(script: "/etc/keepalived/up.sh").says("was not found here"))
}

@Test func `checks of different kinds may have one name`() throws {
  let pair = try ImportedPair(
    "track_script { up }§track_process { up }",
    outside: ["vrrp_script up { script /bin/up }§vrrp_track_process up { process upd }"]
  )
  #expect(pair.has("up:", "exec: [/bin/up]", "up-2:", "process: upd"))
}

@Test(arguments: ["interval 9", "timeout 9", "rise 9", "fall 9", "weight -99", "user www"])
private func `any setting in which hosts differ is named`(setting: String) throws {
  let pair = try ImportedPair(
    "track_script { up }",
    outside: ["", setting].map { "vrrp_script up {§script /bin/up§\($0)§}" }
  )
  #expect(pair.remarks.contains { $0.contains("differs in") && $0.contains("`\(setting.prefix { $0 != " " })`") })
}

@Test(arguments: ["/tmp", "/var/tmp", "/root", "/home/ann"])
private func `a path that only scripts see is left to a script, or named`(folder: String) throws {
  let pair = try ImportedPair(script: "test ! -f \(folder)/pause")
  #expect(pair.mentions("exec:") && pair.remarks.isEmpty)
  #expect(try ImportedPair("track_file { f }", outside: ["track_file f { file \(folder)/f }"]).says("systemd hides"))
  #expect(try ImportedPair("notify \(folder)/tell").says("runs as root") == (folder != "/root"))
}

@Test func `a tracked file without a weight is a fault`() throws {
  let pair = try ImportedPair("track_file { down weight 0 }", outside: ["track_file down { file /run/down }"])
  #expect(pair.mentions("[1-9]' /run/down") && pair.has("when-all-fail: drop"))
}
