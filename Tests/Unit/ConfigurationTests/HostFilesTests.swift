// What is said of the files that a configuration names, on the host that it is for.

import ConfigFile
import Glibc
import Testing

@Suite struct HostFilesTests {
  private let directory: TemporaryDirectory
  private let user = "\(geteuid()):\(getegid())"

  init() throws { directory = try TemporaryDirectory() }

  /// What is said of a configuration with a hook and a check.
  private func diagnostics(hook: String, check: String = "/bin/true", mode: mode_t = 0o600) throws -> [Diagnostic] {
    let text =
      goodFile(replacing: "/etc/baton/key", by: "key") + """

              check: { exec: \(check), user: "\(user)" }
            hooks: { master: \(hook), user: "\(user)" }
        """
    let path = try directory.write("baton.yaml", Array(text.utf8), permissions: mode)
    _ = try directory.write("key", [])
    return HostFiles.check(try NodeConfiguration.load(path: path, hostName: "alpha"), at: path)
  }

  @Test func `what is in order is not spoken of`() throws {
    #expect(try diagnostics(hook: "/bin/true").map(\.description) == [])
  }

  @Test func `a configuration that everybody may write is refused, with the way out`() throws {
    let path = "\(directory.path)/baton.yaml"
    #expect(
      try diagnostics(hook: "/bin/true", mode: 0o666).map(\.description) == [
        "\(path): error: everybody may write to \(path) (mode 0666), so users other than root could modify the "
          + "configuration; run `chmod go-w \(path)`"
      ]
    )
  }

  @Test func `a group that may write is warned of`() throws {
    #expect(try diagnostics(hook: "/bin/true", mode: 0o660).map(\.severity) == [.warning])
  }

  @Test func `a program that everybody may write is refused, also behind its shell`() throws {
    let script = try directory.write("hook", Array("#!/bin/sh\n".utf8), permissions: 0o777)
    for hook in [script, "[/bin/sh, \(script)]"] {
      let found = try diagnostics(hook: hook)
      unlink("\(directory.path)/baton.yaml")
      unlink("\(directory.path)/key")
      #expect(found.map(\.severity) == [.error])
      #expect(found.first?.message.contains("could modify hook `master` of group `web`, which runs as") == true)
    }
  }

  @Test func `a program that cannot run is warned of, for it may come later`() throws {
    let text = try directory.write("text", [], permissions: 0o644)
    let found = try diagnostics(hook: "\(directory.path)/none", check: text)
    #expect(found.map(\.severity) == [.warning, .warning])
    #expect(
      found.map(\.message) == [
        "hook `master` of group `web` cannot run: stat \(directory.path)/none: ENOENT (No such file or directory)",
        "probe `check` of group `web` cannot run: \(user) may not run \(text) (mode 0644)",
      ]
    )
  }

  @Test(arguments: [
    ("#!/bin/sh\r\ntrue\r\n", "has Windows line endings"),
    ("true\n", "does not begin with `#!`"),
    ("#!/usr/bin/python9\n", "needs /usr/bin/python9, which is not there"),
    ("#!/usr/bin/env -S A=1 python9 -u\n", "needs python9, which is in none of /usr/local/sbin:"),
    ("#!\n", "names no interpreter"), ("#!/usr/bin/env sh\n", nil), ("#! /bin/sh -e\n", nil),
  ])
  func `a script that the kernel would not begin is warned of`(text: String, complaint: String?) throws {
    let script = try directory.write("hook", Array(text.utf8), permissions: 0o755)
    let found = try diagnostics(hook: script)
    #expect(found.map(\.severity) == (complaint == nil ? [] : [.warning]))
    #expect(found.first.map { $0.message.contains(complaint ?? "") } ?? (complaint == nil), "\(found)")
  }
}
