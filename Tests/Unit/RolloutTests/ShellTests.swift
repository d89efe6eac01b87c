// The requests to a host, in a real bash on this machine and in a directory of the test's own.

import Foundation
import Testing

@testable import Rollout

@Suite final class ShellTests {
  private let directory: String = NSTemporaryDirectory() + "baton-shell-\(UUID())"

  init() throws { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) }
  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func session() throws -> ShellSession {
    try ShellSession([
      "sh", "-c", "echo Welcome; exec bash --norc -c '\(ShellSession.loop(lockFile: directory + "/lock"))'",
    ])
  }

  private func mode(_ path: String) throws -> Int? {
    try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
  }

  @Test func `any bytes arrive under any name`() throws {
    let host = ShellHost(node: "alpha", try session())
    let path: String = directory + "/new/-it's \"$(echo)\" `x` \\ é\n*"
    let bytes: [UInt8] = (0..<5000).map { UInt8(truncatingIfNeeded: $0) }
    #expect(try host.read(path) == nil && host.missing([path, directory]) == [path])
    let written: HostFile = try host.write(bytes, to: path, access: .rootOnly)
    #expect(try host.read(path) == written && mode(path) == 0o600)
    #expect(try Array(Data(contentsOf: URL(fileURLWithPath: path))) == bytes)
    #expect(throws: RolloutError.self) { try host.read(self.directory) }
    #expect(throws: RolloutError.self) { try host.write(bytes, to: path + "/below", access: .rootOnly) }
  }

  @Test(arguments: [1023, 1024, 1025, 300_000]) func `requests of any length follow each other`(size: Int) throws {
    let shell: ShellSession = try session()
    let word: String = "é" + String(repeating: "x", count: size - "printf é".utf8.count)
    #expect(shell.run("printf " + word)?.output == Array(word.utf8))
    let next = try #require(shell.run("exit 3"))
    #expect(next.status == 3 && next.output.isEmpty)
  }

  @Test(arguments: [0, 1]) func `a long request that is cut short is not carried out`(missing: Int) throws {
    let request: String = "touch \(directory)/done #"
    let script: String = #"printf '%s\n%s' "$1" "$2" | bash --norc -c "$0""#
    let size: String = "\(request.utf8.count + missing)"
    _ = ChildProcess.output(of: ["sh", "-c", script, ShellSession.loop(lockFile: directory + "/lock"), size, request])
    #expect(FileManager.default.fileExists(atPath: directory + "/done") == (missing == 0))
  }

  @Test func `a file's time has milliseconds`() throws {
    let written = try ShellHost(node: "alpha", try session()).write([1], to: directory + "/file", access: .rootOnly)
    var status = stat()
    #expect(stat(directory + "/file", &status) == 0)
    #expect(written.changed.milliseconds == Int64(status.st_ctim.tv_sec * 1000 + status.st_ctim.tv_nsec / 1_000_000))
  }

  @Test func `a file keeps its mode, and a link its target`() throws {
    let host = ShellHost(node: "alpha", try session())
    _ = try host.write([1], to: directory + "/file", access: .rootOnly)
    chmod(directory + "/file", 0o640)
    try FileManager.default.createSymbolicLink(atPath: directory + "/link", withDestinationPath: "file")
    _ = try host.write([2], to: directory + "/link", access: FileAccess(mode: 0o644))
    #expect(try host.read(directory + "/file")?.bytes == [2] && mode(directory + "/file") == 0o640)
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory).sorted() == ["file", "link", "lock"])
  }

  @Test func `a file gets no reader that its source lacks`() throws {
    let host = ShellHost(node: "alpha", try session())
    let path = directory + "/file"
    _ = try host.write([1], to: path, access: FileAccess(mode: 0o640))
    #expect(try mode(path) == 0o600)
    let group = try FileManager.default.attributesOfItem(atPath: path)[.groupOwnerAccountName] as? String
    let cases: [(FileAccess, Int)] = [
      (.rootOnly, 0o600), (.rotatedKey, 0o640), (FileAccess(mode: 0o644, group: "strangers"), 0o644),
      (FileAccess(mode: 0o640, group: group), 0o640), (FileAccess(mode: 0o640, group: "strangers"), 0o600),
    ]
    for (access, expected) in cases {
      chmod(path, 0o666)
      _ = try host.write([2], to: path, access: access)
      #expect(try mode(path) == expected, "\(access)")
    }
    // Only root can give a file away.
    _ = chown(path, 12345, .max)
    _ = try host.write([3], to: path, access: .rootOnly)
    var status = stat()
    #expect(stat(path, &status) == 0 && status.st_uid == geteuid())
  }

  @Test func `the lock ends with the connection`() throws {
    let first: ShellSession = try session()
    let (one, other): (ShellHost, ShellHost) = (
      ShellHost(node: "alpha", first), ShellHost(node: "alpha", try session())
    )
    #expect(try one.lock(for: "one") == nil && other.lock(for: "other") == "one")
    _ = first.end()
    #expect(try other.lock(for: "other") == nil)
    #expect(#expect(throws: RolloutError.self) { try one.hostName() }?.kind == .unreachable)
  }

  @Test func `the command of ssh suits any login shell, and leaves the operator's timeouts alone`() {
    let command: [String] = SSH.command(
      to: ["--", "-beta"],
      user: "admin",
      settings: ["connecttimeout 3", "serveraliveinterval 0"]
    )
    #expect(
      command.dropLast().joined(separator: " ")
        == "ssh -T -o RemoteCommand=none -o ServerAliveInterval=5 -l admin -- -beta"
    )
    #expect(command.last?.count { $0 == "'" } == 4 && command.last?.contains { "\\!\n".contains($0) } == false)
  }

  @Test func `a node is reached by its name if ssh has an entry for it`() {
    let entries: [String: [String]] = [
      "alpha": ["hostname 10.0.0.1", "port 22"], "beta": ["hostname beta", "port 2222"],
    ]
    let found: [String] = ["alpha", "beta", "Gamma"].filter { (name: String) in
      SSH.hasEntry(name) { entries[$0] ?? ["hostname \($0.lowercased())", "port 22"] }
    }
    #expect(found == ["alpha", "beta"])
  }
}
