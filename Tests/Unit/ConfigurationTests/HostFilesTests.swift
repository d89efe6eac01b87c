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

  @Test(arguments: [
    ("[/bin/true, /bin/false]", true), ("[/bin/true, /bin/false now]", true), ("[/bin/sh, /bin/false]", false),
    ("[/bin/true, /etc/passwd]", false), ("[/bin/true, /etc]", false), ("[/bin/true, -x, /bin/false]", false),
  ])
  func `a second program in a list is named as an argument`(hook: String, isNamed: Bool) throws {
    #expect(try diagnostics(hook: hook).contains { $0.message.contains("as an argument") } == isNamed)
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
    ("/usr/bin/env, absent-9", 1), ("/usr/bin/env, -u, A, B=1, absent-9", 1), ("/usr/bin/env, PATH=/none, sh", 1),
    ("/usr/bin/env, -S, 'sh /none'", 1), ("/bin/sh, -e, /none", 1), ("/bin/sh, -ec, '/none a; true'", 1),
    ("/usr/bin/timeout, '3', absent-9", 1), ("/usr/bin/env, /etc/passwd", 1), ("/etc", 1),
    ("/usr/bin/env, -u, A, sh, /etc/passwd", 0), ("/bin/sh, -c, '/none || true'", 0), ("/bin/sh, -c, '/$A/b'", 0),
    ("/usr/bin/env, --argv0, a, sh", 0), ("/bin/cat, /none", 0),
  ])
  func `the program behind a launcher is tested`(words: String, count: Int) throws {
    #expect(try diagnostics(hook: "[\(words)]").map(\.severity) == Array(repeating: .warning, count: count))
  }

  @Test(arguments: [
    ("case $BATON_REASON in *'shutting down') /none;; *) /bin/true;; esac", 1),
    ("case $BATON_REASON in *'shutting down') ;; *) /usr/bin/env absent-9 'a|b';; esac", 1),
    ("case $BATON_REASON in *'shutting down') ;; *) /bin/echo 'a) /none';; esac", 0),
    ("case $BATON_REASON in *) case $BATON_NODE in beta) /none;; esac;; esac", 0),
    ("case $BATON_NODE in beta) /none;; esac", 0), ("/bin/true; /mounted/later", 0), ("exec '/no ne'", 1),
  ])
  func `a line of shell is tested as far as it is certain`(line: String, count: Int) throws {
    #expect(try diagnostics(hook: "[/bin/sh, -c, \"\(line)\"]").count == count)
  }

  @Test(arguments: [("/bin/true", 0), ("/none", 1)])
  func `imported scripts are tested behind others`(script: String, count: Int) throws {
    let shim = try directory.write("keepalived-notify", Array("#!/bin/sh\n".utf8), permissions: 0o755)
    #expect(try diagnostics(hook: "[/bin/sh, -c, \"/bin/true; \(shim) GROUP a 'a=2 b=1' \(script)\"]").count == count)
  }

  @Test(arguments: [("/bin/true", 0), ("/none", 1)])
  func `the script of the last real server is tested`(script: String, count: Int) throws {
    let others = String(repeating: "a) /bin/true;; ", count: 40)
    let line = "case \"$BATON_SERVICE $BATON_SERVER\" in \(others)\"b c\") \(script);; esac"
    #expect(try diagnostics(hook: "[/bin/sh, -c, '\(line)']").count == count)
  }

  @Test(arguments: [
    ("/bin/sh, ", ""), ("/bin/sh, -c, 'true; sh ", "'"), ("/bin/sh, -l, ", ""), ("/bin/sh, -o, errexit, ", ""),
    ("/bin/sh, -c, 'true && . ", "; true'"),
  ])
  func `an open script that releases accepted is only warned of`(start: String, end: String) throws {
    let script = try directory.write("hook", [], permissions: 0o666)
    #expect(try diagnostics(hook: "[\(start)\(script)\(end)]").map(\.severity) == [.warning])
  }

  @Test(arguments: [
    ("/bin/cat, -f, '", "'"), ("/bin/cat, '-f", "'"), ("/bin/cat, '--file=", "'"), ("/bin/cat, 'a:", "'"),
    ("/bin/sh, -c, 'sh <\"", "\" && true'"),
  ])
  func `an open file is warned of wherever an argument names it`(start: String, end: String) throws {
    let file = try directory.write("the rules", [], permissions: 0o666)
    let found = try diagnostics(hook: "[\(start)\(file)\(end)]")
    #expect(found.map(\.severity) == [.warning])
    #expect(found.first?.message.contains(file) == true)
  }

  @Test func `a script that is only warned of is said to run all the same`() throws {
    let script = try directory.write("hook", Array("#!/bin/sh\n".utf8), permissions: 0o775)
    let message = try #require(try diagnostics(hook: script).first?.message)
    #expect(message.contains("runs as \(user) all the same") && message.contains("does not prevent misuse"))
  }

  @Test(.enabled(if: geteuid() == 0)) func `each file and each cause is named`() throws {
    let files = try ["one", "two"].map { try directory.write($0, [], permissions: 0o666) }
    for file in files { try #require(chown(file, 4242, 4242) == 0) }
    let found = try diagnostics(hook: "[/bin/cat, \(files[0]), \(files[1])]")
    #expect(
      found.map { String($0.message.prefix { $0 != "," }) }
        == files.flatMap { ["\($0) belongs to user 4242", "everybody may write to \($0) (mode 0666)"] }
    )
  }

  @Test func `a binary without its loader is warned of`() throws {
    var bytes = Array("\u{7f}ELF\u{2}\u{1}".utf8) + [UInt8](repeating: 0, count: 114)
    (bytes[32], bytes[56], bytes[64], bytes[72]) = (64, 1, 3, 120)
    let program = try directory.write("hook", bytes + Array("/lib/ld-none.so\0".utf8), permissions: 0o755)
    #expect(try diagnostics(hook: program).first?.message.contains("/lib/ld-none.so") == true)
  }

  @Test(arguments: [
    ("#!/usr/bin/env sh -e\n", "needs sh -e"), ("#!/etc/passwd\n", "may not run /etc/passwd"),
    ("#!/bin/sh\r\ntrue\r\n", "has Windows line endings"),
    ("true\n", nil), ("\n#!/bin/sh\ntrue\n", nil),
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
