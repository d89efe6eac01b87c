// The memory between two incarnations: what was saved is loaded, and what is damaged says so.

import Control
import Glibc
import Testing

@testable import Agent
@testable import Journal

@Suite("State file")
struct StateFileTests {
  private let directory: String

  init() throws {
    // The path points into the template, which outlives its use.
    var template = Array("/tmp/baton-state-XXXXXX".utf8CString)
    let path = template.withUnsafeMutableBufferPointer { buffer in buffer.baseAddress.flatMap { mkdtemp($0) } }
    directory = String(cString: try #require(path))
  }

  private func cleanUp() {
    for name in [StateFile.name, "\(StateFile.name).new"] { unlink("\(directory)/\(name)") }
    rmdir(directory)
  }

  private var example: StateFile {
    StateFile(
      terms: ["web": 7, "mail": 1 << 32],
      isInMaintenance: true,
      maintenanceUntil: Timestamp(milliseconds: 1_800_000_000_123),
      maintenanceMilliseconds: 600_000,
      longestIntervalMicroseconds: 2_500_000,
      addresses: [StateFile.Address(address: "2001:db8::1", prefixLength: 64, interface: "eth0")],
      routing: ["route default via 192.0.2.1 table 100"],
      agent: StateFile.Agent(incarnation: .max, hostBoot: AliveMark.presentBoot)
    )
  }

  @Test func `what was saved is loaded`() throws {
    defer { cleanUp() }
    try example.save(directory: directory)
    #expect(try load() == example)
  }

  @Test func `without a file there is nothing to remember`() throws {
    defer { cleanUp() }
    #expect(try load() == StateFile())
  }

  @Test func `a later save replaces an earlier, longer one`() throws {
    defer { cleanUp() }
    try example.save(directory: directory)
    try StateFile().save(directory: directory)
    #expect(try load() == StateFile())
  }

  @Test func `only root may read it`() throws {
    defer { cleanUp() }
    try example.save(directory: directory)
    var information = stat()
    #expect(stat("\(directory)/\(StateFile.name)", &information) == 0)
    #expect(information.st_mode & 0o777 == 0o600)
  }

  @Test func `a damaged file is named`() throws {
    defer { cleanUp() }
    try write("{\"terms\":")
    let error = try #require(throws: StateFileError.self) { try StateFile.load(directory: directory) }
    #expect("\(error)".contains("\(directory)/state.json is damaged; what it held"))
  }

  @Test func `a file that knows of no interval is a good one`() throws {
    defer { cleanUp() }
    try write(#"{"terms":{"web":7},"isInMaintenance":false,"addresses":[]}"#)
    #expect(try load() == StateFile(terms: ["web": 7]))
  }

  @Test(arguments: [
    (#"{"terms":7,"isInMaintenance":true}"#, StateFile(isInMaintenance: true), ["terms"]),
    (#"{"terms":{"web":7,"a":-1,"b":"x","c":18446744073709551615}}"#, StateFile(terms: ["web": 7]), ["a", "b", "c"]),
    (#"{"isInMaintenance":"yes","maintenanceUntil":12}"#, StateFile(), ["isInMaintenance", "maintenanceUntil"]),
    (#"{"addresses":[{"address":1},null,"x"],"other":[[]]}"#, StateFile(), ["addresses"]),
    (#"{"longestIntervalMicroseconds":1e99}"#, StateFile(), ["longestIntervalMicroseconds"]),
    ("{}", StateFile(), []),
  ])
  func `what is damaged is left out and named, and the rest is kept`(
    text: String,
    kept: StateFile,
    damaged: [String]
  ) throws {
    defer { cleanUp() }
    try write(text)
    let found = try StateFile.load(directory: directory)
    #expect(found.file == kept)
    #expect(found.damaged.map { $0.replacing("term of ", with: "") } == damaged)
  }

  @Test func `a pipe in its place is not waited for`() throws {
    defer { cleanUp() }
    #expect(mkfifo("\(directory)/\(StateFile.name)", 0o600) == 0)
    let error = try #require(throws: StateFileError.self) { try load() }
    #expect("\(error)".contains("is not a regular file"))
  }

  private func write(_ text: String) throws {
    let file = try #require(fopen("\(directory)/\(StateFile.name)", "w"))
    fputs(text, file)
    fclose(file)
  }

  private func load() throws -> StateFile { try StateFile.load(directory: directory).file }

  @Test func `a directory that is not there is named`() throws {
    defer { cleanUp() }
    let error = try #require(throws: StateFileError.self) { try example.save(directory: "\(directory)/none") }
    #expect("\(error)" == "write \(directory)/none/state.json.new: ENOENT (No such file or directory)")
  }
}
