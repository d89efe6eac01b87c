// Imported hooks and checks, run by a real shell.

import Base
import Foundation
import KeepalivedImport
import Testing

private func output(of command: [String], reason: String = "") throws -> String {
  let process = Process()
  process.executableURL = URL(fileURLWithPath: try #require(command.first))
  process.arguments = Array(command.dropFirst())
  process.environment = ["BATON_REASON": reason, "PATH": "/usr/bin:/bin"]
  let pipe = Pipe()
  process.standardOutput = pipe
  try process.run()
  process.waitUntilExit()
  #expect(process.terminationStatus == 0)
  let text = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
  return text.split(separator: "\n").joined(separator: ",")
}

private func tracking(_ scripts: [String]) throws -> ImportedPair {
  try ImportedPair(
    "track_script { up }",
    outside: scripts.map { $0.isEmpty ? "" : "vrrp_script up {§script \"\($0)\"§}" }
  )
}

@Test(arguments: [["fault"], ["stop"], ["fault", "stop"]])
private func `a stop and a fault each run only their own script`(events: [String]) throws {
  let hook = try ImportedPair(events.map { "notify_\($0) \"echo \($0)\"" }.joined(separator: "§")).hook("fault")
  for (reason, event) in [
    ("the agent is shutting down", "stop"), ("handed over to lb1: the agent is shutting down", "stop"),
    ("probe db fails: the database system is shutting down", "fault"),
  ] {
    #expect(try output(of: hook, reason: reason) == (events.contains(event) ? event : ""))
  }
}

@Test(arguments: [
  ("echo a && echo b", "a,b", true), ("echo a;echo b;", "a,b", true), ("echo a | tr a b", "b", true),
  ("echo a &", "a", true), ("echo 'a && b' c&d", "a && b c&d", false), ("sh -c 'echo a; echo b'", "a,b", false),
  ("sh -c \\\"echo a && echo b\\\"", "a,b", false),
])
private func `shell operators in a notify line work and are reported`(line: String, printed: String, warns: Bool) throws
{
  for event in ["master", "fault"] {
    let pair = try ImportedPair("notify_\(event) \"\(line)\"")
    #expect(try output(of: pair.hook(event)) == printed)
    #expect(pair.decisions.contains { $0.contains("needs a shell") } == warns)
  }
}

@Test(arguments: ["true && echo", "echo 2>&1", "echo &"])
private func `a line of shell gets the arguments of notify`(line: String) throws {
  let behindShim = Array(try ImportedPair("notify \"\(line)\"").hook("master").dropFirst(4))
  #expect(try output(of: behindShim + ["INSTANCE", "WEB"]) == "INSTANCE WEB")
}

@Test func `the time limit of notify scripts is reported`() throws {
  let server =
    "virtual_server 192.0.2.10 80 {§protocol TCP§real_server 10.0.0.1 80 {§notify_up /bin/up§TCP_CHECK {§}§}§}"
  #expect(try ImportedPair("notify_backup /bin/rebuild").says("killed after 1m"))
  #expect(try ImportedPair(outside: [server]).says("killed after 1m"))
  #expect(try !ImportedPair().says("killed"))
}

@Test(arguments: [
  ("/usr/bin/curl -sf http://127.0.0.1/", "interval 2§fall 3", 4),
  ("/usr/bin/curl -sf http://127.0.0.1/", "interval 2", 1),
  ("/usr/bin/test -f /run/up", "interval 2§fall 2", 2), ("/usr/bin/test -f /run/up", "interval 2", 0),
  ("/usr/bin/nc -z 127.0.0.1 80", "interval 2§fall 3", 0),
])
func `a probe that bypasses fall waits as long as keepalived did`(script: String, rhythm: String, seconds: Int) throws {
  let probe = try ImportedPair(script: script, rhythm).configuration.settings.groups[0].probes[0]
  #expect(probe.debounce == .seconds(seconds))
}

@Test(arguments: [("interval 1", 500), ("interval 5", 1000), ("interval 1§weight -60", 2000)])
private func `a crash is waited out no longer than keepalived took on average`(rhythm: String, wait: Int) throws {
  let probe = try ImportedPair(script: "pidof nginx", rhythm).configuration.settings.groups[0].probes[0]
  #expect(probe.debounce == .milliseconds(wait))
}

@Test func `a delay that is cut is reported`() throws {
  #expect(try ImportedPair(script: "pidof up", "interval 60§fall 3").says("`debounce`"))
  #expect(try ImportedPair(outside: ["interface_up_down_delays {§eth0 90§}"]).says("`carrier-delay`"))
}

@Test(arguments: [("echo -h192.0.2.2:80", "-h192.0.2.2:80"), ("", "-h192.0.2.2:80"), ("echo 10.0.0.2", "10.0.0.2")])
private func `each host goes on checking its own address`(second: String, printed: String) throws {
  let exec = try #require(try tracking(["echo -h192.0.2.1:80", second]).lines.first { $0.hasPrefix("exec:") })
  let line = exec.split(separator: "\"")[3]
  for (own, expected) in [("192.0.2.1", "-h192.0.2.1:80"), ("192.0.2.2", printed)] {
    let ip = "ip() { echo 'inet 192.0.2.10/32 inet \(own)/24'; }; "
    #expect(try output(of: ["/bin/sh", "-c", ip + line]) == expected)
  }
}

@Test(arguments: ["192.0.2.1", "192.0.2.10"])
private func `no probe asks one node or the VIP on behalf of all`(address: String) throws {
  let pair = try tracking(["curl -f http://\(address):81/"])
  #expect(pair.has("http: \"http://127.0.0.1:81/\"", "on-failure: ignore") && pair.says(address))
  let script = try tracking(["/bin/up \(address)"])
  #expect(script.has("exec: [/bin/up, \(address)]", "when-all-fail: drop") && script.says(address))
  #expect(try tracking(["nc -z \(address)7 81"]).remarks.isEmpty)
}

@Test(arguments: [("", "`provider`"), ("notify_master /bin/a && /bin/b", "double quotes")])
private func `a refusal shows the way out`(line: String, advice: String) {
  let result = Import([SourceFile(path: "a", text: "vrrp_instance A {\n\(line)\n}")]) { _, _ in [] }
  #expect(ImportReport(result.findings).mistakes.contains { $0.contains(advice) })
}
