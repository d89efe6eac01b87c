// The program that gives a notify script the arguments that keepalived gives it.

import Foundation
import Testing

/// Runs the shim as a hook would.
private func run(_ arguments: [String], _ environment: [String: String]) throws -> String {
  let project = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..")
  let process = Process()
  process.executableURL = project.appendingPathComponent("etc/shipped/keepalived/keepalived-notify")
  process.arguments = arguments
  process.environment = environment.merging(["PATH": "/usr/bin:/bin"]) { own, _ in own }
  let output = Pipe()
  process.standardOutput = output
  try process.run()
  process.waitUntilExit()
  return String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
}

@Test(arguments: [
  ("master", "the group had no master", "MASTER"),
  ("backup", "startup complete, all peers are up", "BACKUP"),
  ("fault", "probe `nginx` fails", "FAULT"),
  ("fault", "probe db fails: the database system is shutting down", "FAULT"),
  ("fault", "the agent is shutting down", "STOP"),
  ("fault", "handed over to alpha: the agent is shutting down", "STOP"),
])
func `a notify script hears what keepalived would tell it`(state: String, reason: String, word: String) throws {
  let arguments = ["INSTANCE", "VI_1", "alpha=200 beta=100", "/bin/echo", "a b"]
  let environment = ["BATON_TO": state, "BATON_NODE": "beta", "BATON_REASON": reason]
  #expect(try run(arguments, environment) == "a b INSTANCE VI_1 \(word) 100\n")
}

/// The priorities that the `notify` script of an imported pair gets on its two hosts.
private func priorities(_ pair: ImportedPair, failing: String = "", added: Int = 0) throws -> [Int?] {
  try ["lb1", "lb2"].map { node in
    let environment = ["BATON_NODE": node, "BATON_FAILING_PROBES": failing, "BATON_ADDED_PRIORITY": "\(added)"]
    let words = try run(Array(pair.hook("master").dropFirst()), environment).split(whereSeparator: \.isWhitespace)
    return words.last.flatMap { Int($0) }
  }
}

private func tracking(_ weight: String, own: [String]) throws -> ImportedPair {
  try ImportedPair(
    "notify /bin/echo§track_script { up }",
    own: own,
    outside: ["vrrp_script up {§script /bin/up§weight \(weight)§}"]
  )
}

@Test(arguments: [
  ("-60", ["priority 150", "priority 100"], [150, 100, 90, 40]),
  ("60", ["priority 150", "priority 100"], [210, 160, 150, 100]),
  ("-120", ["priority 150", "priority 100"], [150, 100, 30, 1]),
  ("20", ["priority 250", "priority 240"], [254, 254, 250, 240]),
  ("-10", ["priority 100§state MASTER", "priority 100"], [100, 100, 90, 90]),
  ("-60", ["priority 150§nopreempt", "priority 100§nopreempt"], [150, 100, 90, 40]),
  ("-60", ["priority 255", "priority 100"], [255, 100, 255, 40]),
  ("-20 reverse", ["priority 150", "priority 100"], [150, 100, 170, 120]),
])
private func `notify gets the effective priority`(weight: String, own: [String], expected: [Int]) throws {
  let pair = try tracking(weight, own: own)
  let found = try priorities(pair, failing: "upper") + priorities(pair, failing: "other up")
  #expect(found.compactMap { $0 } == expected)
}

@Test func `the number in a tracked file counts for an instance, and a sync group has no priority`() throws {
  #expect(try priorities(ImportedPair("notify /bin/echo"), added: -30) == [120, 70])
  let group = try ImportedPair(outside: ["vrrp_sync_group ALL {§group { WEB }§notify /bin/echo§}"])
  #expect(try priorities(group, added: 5) == [0, 0])
}
