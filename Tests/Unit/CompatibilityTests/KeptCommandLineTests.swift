// The released commands, flags and exit statuses, asked of the programs themselves.

import Control
import Foundation
import Testing

@testable import baton

@Suite("Compatibility: command line")
struct KeptCommandLineTests {
  /// A command as the argument parser describes it.
  private struct Description: Decodable {
    struct Argument: Decodable {
      struct Name: Decodable { let kind, name: String }
      let names: [Name]?
      let allValues: [String]?
    }

    let commandName: String
    let arguments: [Argument]?
    let subcommands: [Description]?

    /// The command, and it with each flag, word and command that may follow.
    var lines: [String] {
      let own: [String] = (arguments ?? []).flatMap { argument in
        argument.names?.map { ($0.kind == "long" ? "--" : "-") + $0.name } ?? argument.allValues ?? []
      }
      let below: [String] = (subcommands ?? []).flatMap(\.lines)
      return [commandName] + (own + below).map { "\(commandName) \($0)" }
    }
  }

  @Test func `commands and flags`() throws {
    let coded = try ["baton", "baton-web"].flatMap { program in
      let text = try run("\(program) --experimental-dump-help").output
      struct Help: Decodable { let command: Description }
      return try JSONDecoder().decode(Help.self, from: Data(text.utf8)).command.lines
    }
    try ReleasedNames.expect("commands", among: coded)
    // batond reads its arguments by hand. No flag alone makes it begin.
    let refusal = "unknown argument"
    #expect(try run("batond --nobody-knows-this").output.contains(refusal))
    try ReleasedNames.expect("flags") {
      try $0.hasPrefix("batond ") ? !run($0).output.contains(refusal) : coded.contains($0)
    }
  }

  @Test func `each exit status has the cause that it had`() throws {
    try inScratchDirectory { directory in
      let files = [
        "wrong.yaml": "nobody-knows-this-key: 1\n",
        "web.yaml": "tls: { certificate: missing.crt, key: missing.key }\n",
        "key": try #require(Release.all.last).text("key"),
        "witness.yaml": """
        cluster: web
        node: c
        key-file: key
        nodes: { a: { address: 127.0.0.1 }, b: { address: 127.0.0.2 }, c: { address: 127.0.0.3, role: witness } }
        groups: { web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { a: 200, b: 100 } } }
        """,
      ]
      for (name, text) in files {
        try text.write(toFile: "\(directory)/\(name)", atomically: false, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: "\(directory)/\(name)")
      }
      let causes = [
        "baton 0": "baton --version",
        "baton 1": "baton keygen key",
        "baton 3": "baton status --runtime-directory .",
        "baton 5": "baton check wrong.yaml --node a",
        "baton 64": "baton --nobody-knows-this",
        "batond 0": "batond --version",
        "batond 1": "batond --witness witness.yaml --runtime-directory key/no-directory",
        "batond 64": "batond --nobody-knows-this",
        "batond 78": "batond --witness wrong.yaml --runtime-directory .",
        "baton-web 1": "baton-web --config web.yaml --runtime-directory .",
        "baton-web 64": "baton-web --nobody-knows-this",
        "baton-web 78": "baton-web --config wrong.yaml",
      ]
      // These need a daemon that refuses or hangs.
      let errors: [String: ControlError] = [
        "baton 4": .permissionDenied(path: "control.sock", group: nil),
        "baton 6": .timeout(path: "control.sock", after: .seconds(1)),
      ]
      try ReleasedNames.expect("exit-statuses") { line in
        let status =
          try causes[line].map { try run($0, in: directory).status } ?? errors[line].map { Exit.code(for: $0).rawValue }
        return status.map { line.hasSuffix(" \($0)") } ?? false
      }
    }
  }

  /// Runs one of the programs, which are built next to the bundle of tests.
  private func run(_ command: String, in directory: String = "/") throws -> (status: Int32, output: String) {
    let bundle = try #require(CommandLine.arguments.first { $0.contains(".xctest") })
    let programs = URL(fileURLWithPath: bundle).deletingLastPathComponent().path
    let words = command.split(separator: " ").map(String.init)
    let (process, pipe) = (Process(), Pipe())
    // A daemon that begins after all must not hold up the tests.
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = ["-C", directory, "timeout", "-s", "KILL", "60", "\(programs)/\(words[0])"] + words.dropFirst()
    (process.standardOutput, process.standardError) = (pipe, pipe)
    try process.run()
    let output = pipe.fileHandleForReading.readDataToEndOfFile()
    process.waitUntilExit()
    return (process.terminationStatus, String(decoding: output, as: UTF8.self))
  }
}
