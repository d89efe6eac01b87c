// The symlinks that the helper follows. Only root can give files to other users, so these tests need root.

import ConfigFile
import Glibc
import System
import Testing

@testable import Helper

private let (app, other): (uid_t, uid_t) = (4242, 4243)

/// A directory with files of root's, and a subdirectory `app` that belongs to an application's user.
private final class Tree {
  let root = "/tmp/baton-symlinks-\(UInt64.random(in: 0 ... .max))"
  private var paths: [String] = []

  init() throws {
    try directory("")
    try directory("closed", mode: 0o700)
    try directory("app", owner: app)
    try file("secret")
    try file("closed/secret")
    try file("app/own", owner: app)
  }

  deinit { for path in paths.reversed() { remove(path) } }

  subscript(name: String) -> String { "\(root)/\(name)" }

  private func adopt(_ name: String, _ owner: uid_t) throws {
    paths.append(self[name])
    try #require(lchown(self[name], owner, owner) == 0)
  }

  func directory(_ name: String, owner: uid_t = 0, mode: mode_t = 0o755) throws {
    try #require(mkdir(self[name], mode) == 0 && chmod(self[name], mode) == 0)
    try adopt(name, owner)
  }

  /// The file holds its own name.
  func file(_ name: String, owner: uid_t = 0) throws {
    try WholeFile.create(self[name], with: name.utf8, permissions: 0o600)
    try adopt(name, owner)
  }

  func link(_ name: String, to target: String, owner: uid_t = 0) throws {
    try #require(symlink(target, self[name]) == 0)
    try adopt(name, owner)
  }

  func fifo(_ name: String) throws {
    try #require(mkfifo(self[name], 0o600) == 0)
    try adopt(name, 0)
  }

  /// Returns the listener, for the caller to close.
  func socket(_ name: String, owner: uid_t) throws -> Int32 {
    let number = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    let address = try #require(SocketName(path: self[name]))
    try #require(address.with { bind(number, $0, $1) } == 0 && listen(number, 8) == 0)
    try adopt(name, owner)
    return number
  }

  func read(_ name: String) throws -> String {
    let content = try FileContent(limit: 1024) { () throws(Errno) in try HelperFiles.open(self[name]) }
    return String(decoding: content.bytes, as: UTF8.self)
  }

  func failure(_ name: String, _ call: (String) throws(Errno) -> Int32 = HelperFiles.open) -> Errno? {
    do throws(Errno) {
      close(try call(self[name]))
      return nil
    } catch {
      return error
    }
  }

  func isRefused(_ name: String) -> Bool {
    failure(name)?.isRefusedSymlink == true && failure(name, HelperFiles.look)?.isRefusedSymlink == true
  }
}

@Suite(.enabled(if: geteuid() == 0))
struct SymlinkTests {
  @Test func `the symlinks of root are followed`() throws {
    let tree = try Tree()
    try tree.directory("live", mode: 0o775)
    try tree.link("live/key", to: "../closed/secret")
    try tree.directory("volume", mode: 0o1777)
    try tree.link("volume/..data", to: tree["closed"])
    try tree.link("volume/key", to: "..data/secret")
    try tree.link("run", to: "app/")
    #expect(try tree.read("live/key") == "closed/secret")
    #expect(try tree.read("volume/key") == "closed/secret")
    #expect(try tree.read("run/own") == "app/own")
    let file = try HelperFiles.open("/proc/self/root" + tree["secret"])
    #expect(close(file) == 0)
  }

  @Test func `a user may link to files that the user owns`() throws {
    let tree = try Tree()
    try tree.link("app/weight", to: "own", owner: app)
    try tree.link("app/current", to: tree["app"], owner: app)
    try tree.link("app/by-root", to: "own")
    for name in ["app/weight", "app/current/weight", "app/by-root"] { #expect(try tree.read(name) == "app/own") }
  }

  @Test func `no symlink that a user could have placed leads to the file of another user`() throws {
    let tree = try Tree()
    try tree.file("foreign", owner: other)
    try tree.directory("open", mode: 0o777)
    try tree.link("app/direct", to: "../secret", owner: app)
    try tree.link("app/folder", to: "../closed", owner: app)
    try tree.link("app/foreign", to: "../foreign", owner: app)
    try tree.link("app/renamed", to: "../secret")
    try tree.link("open/renamed", to: "../secret")
    try tree.link("inward", to: "app/direct")
    try tree.link("trusted", to: "secret")
    try tree.link("app/outward", to: "../trusted", owner: app)
    for name in [
      "app/direct", "app/folder/secret", "app/foreign", "app/renamed", "open/renamed", "inward", "app/outward",
    ] {
      #expect(tree.isRefused(name), "\(name)")
    }
    #expect(tree.failure("inward")?.detail?.contains("\(tree["app/direct"]), because user \(app)") == true)
  }

  @Test func `a dangling symlink reveals nothing about a closed directory`() throws {
    let tree = try Tree()
    try tree.link("app/absent", to: "missing", owner: app)
    try tree.link("app/guess", to: "../closed/missing", owner: app)
    #expect(tree.failure("app/absent")?.code == ENOENT)
    #expect(tree.isRefused("app/guess"))
  }

  @Test func `loops, FIFOs and files in place of directories are errors`() throws {
    let tree = try Tree()
    try tree.link("loop", to: "loop")
    try tree.fifo("fifo")
    #expect(tree.failure("loop")?.code == ELOOP)
    #expect(tree.failure("fifo")?.code == EINVAL)
    #expect(tree.failure("secret/")?.code == ENOTDIR)
  }

  @Test func `the same rule holds for sockets`() throws {
    let tree = try Tree()
    let listeners = [try tree.socket("private", owner: 0), try tree.socket("app/socket", owner: app)]
    defer { for listener in listeners { close(listener) } }
    try tree.link("app/good", to: "socket", owner: app)
    try tree.link("app/bad", to: "../private", owner: app)
    #expect(tree.failure("app/good", HelperFiles.connect) == nil)
    #expect(tree.failure("app/bad", HelperFiles.connect)?.isRefusedSymlink == true)
  }

  @Test func `only a socket of the caller is shared`() throws {
    let tree = try Tree()
    let listeners = [try tree.socket("private", owner: 0), try tree.socket("app/socket", owner: app)]
    defer { for listener in listeners { close(listener) } }
    try tree.link("app/link", to: "socket", owner: app)
    for name in ["private", "app/link", "app/own", "closed/missing"] {
      let error = #expect(throws: Errno.self) { try HelperFiles.share(tree[name], of: app, with: 77) }
      #expect(error?.code == EPERM, "\(name)")
    }
    try HelperFiles.share(tree["app/socket"], of: app, with: 77)
    let status = try ResolvedPath.resolve(tree["app/socket"]).status
    #expect(status.st_gid == 77 && status.st_uid == app)
  }

  @Test func `a start gives away no directory behind such a symlink`() throws {
    let tree = try Tree()
    let user = try Identity(of: "\(other):\(other)").user
    try tree.file("closed/state.json")
    try tree.link("app/state", to: "../closed", owner: app)
    try tree.link("state", to: "closed")
    #expect(throws: SystemError.self) { try Separation.give(tree["app/state"], to: user) }
    let before = try ResolvedPath.resolve(tree["closed"]).status.st_uid
    #expect(before == 0)
    try Separation.give(tree["state"], to: user)
    let after = try ResolvedPath.resolve(tree["closed/state.json"]).status.st_uid
    #expect(after == other)
  }

  @Test func `the helper reads no configuration through such a symlink`() throws {
    let tree = try Tree()
    try tree.link("app/baton.yaml", to: "../secret", owner: app)
    let error = #expect(throws: Errno.self) { try Allowlist(configuration: tree["app/baton.yaml"]).check(.open("/x")) }
    #expect(error?.detail?.contains("does not follow the symlink") == true)
  }

  @Test func `a check warns of a refused symlink, unless the helper is not needed`() throws {
    let tree = try Tree()
    try tree.link("app/weight", to: "../secret", owner: app)
    let text = """
      cluster: test
      key-file: /key
      nodes: { alpha: { address: 192.0.2.1 }, beta: { address: 192.0.2.2 } }
      groups:
        web:
          virtual-addresses: [192.0.2.10/24 on eth0]
          priority: { alpha: 200, beta: 100 }
          probes: { weight: { file: \(tree["app/weight"]) }, own: { file: \(tree["app/own"]) } }
      """
    let configuration = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha")
    #expect(ProbeFiles.symlinkWarnings(configuration).map(\.file) == [tree["app/weight"]])
    chmod(tree["secret"], 0o644)
    #expect(ProbeFiles.symlinkWarnings(configuration).isEmpty)
  }

  @Test func `a combining mark behind a slash hides no directory from the check of permissions`() throws {
    let tree = try Tree()
    try tree.file("app/\u{301}script")
    let walk = try PathWalk(to: tree["app/\u{301}script"])
    #expect(walk.places.contains { $0.owner == app })
  }
}
