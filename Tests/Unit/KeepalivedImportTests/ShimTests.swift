// The program that gives a notify script the arguments that keepalived gives it.

import Foundation
import Testing

/// Runs the shim as a hook would, with `echo` as the notify script.
private func run(to state: String, because reason: String) throws -> String {
  let project = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..")
  let process = Process()
  process.executableURL = project.appendingPathComponent("etc/shipped/keepalived/keepalived-notify")
  process.arguments = ["INSTANCE", "VI_1", "alpha=200 beta=100", "/bin/echo", "a b"]
  process.environment = ["BATON_TO": state, "BATON_NODE": "beta", "BATON_REASON": reason, "PATH": "/usr/bin:/bin"]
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
  #expect(try run(to: state, because: reason) == "a b INSTANCE VI_1 \(word) 100\n")
}
