// The files of `baton init`: both or neither, and never in the place of others.

import ConfigText
import ConfigFile
import Glibc
import Testing

@testable import baton

@Suite("The first files")
final class InitTests {
  private let directory: SocketDirectory
  private let file: String
  private let key: String

  init() throws {
    directory = try SocketDirectory()
    (file, key) = (directory.path + "/baton.yaml", directory.path + "/key")
  }

  deinit {
    unlink(file)
    unlink(key)
  }

  private func run(_ more: String...) -> Int32 {
    let options = [
      "init", "--yes", "--node", "alpha=192.0.2.11", "--node", "beta=192.0.2.12", "--address", "192.0.2.10/24",
      "--interface",
      "eth0", "--probe", "127.0.0.2:9", "--output", file,
    ]
    do {
      var command = try Baton.parseAsRoot(options + more)
      try command.run()
      return 0
    } catch {
      return Baton.exitCode(for: error).rawValue
    }
  }

  private func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  @Test("They are written once, and pass the check")
  func written() throws {
    #expect(run() == 0)
    var status = stat()
    #expect(stat(key, &status) == 0 && status.st_mode & 0o777 == 0o600)
    #expect(try KeyFile.load(path: key).count == 1)
    let configuration = try NodeConfiguration.load(path: file, hostName: "beta")
    #expect(configuration.keyFile == key && configuration.warnings.isEmpty)
    #expect(stat(file, &status) == 0)
    let inode = status.st_ino
    #expect(run() == 1, "it is there already")
    #expect(stat(file, &status) == 0 && status.st_ino == inode)
  }

  @Test("A key that is there already is used, unless it is no key")
  func usedKey() throws {
    let old = try KeyFile.generate(path: key)
    #expect(run() == 0)
    #expect(try KeyFile.load(path: key) == [old])
    unlink(file)
    chmod(key, 0o644)
    #expect(run() == 1)
    #expect(!exists(file) && exists(key))
  }

  @Test("Answers that do not go together leave nothing behind")
  func refused() {
    #expect(run("--address", "192.0.2.11/24") == 64, "an address of a node")
    #expect(run("--node", "alpha=192.0.2.13") == 64, "a name twice")
    #expect(!exists(file) && !exists(key))
  }

  @Test("What cannot be written leaves no key behind")
  func notWritten() throws {
    let first = FirstConfiguration(
      name: "web",
      nodes: [try .init("alpha=192.0.2.11"), try .init("beta=192.0.2.12")],
      virtualAddresses: [],
      probes: []
    )
    #expect(throws: FirstFilesError.self) { try FirstFiles(file).write(first) }
    // The file appears after it was looked for.
    #expect(symlink("/nowhere", file) == 0)
    #expect(run() == 1)
    #expect(!exists(key))
  }
}
