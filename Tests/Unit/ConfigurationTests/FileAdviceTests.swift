// Advice about owners and modes does no harm when it is followed to the letter.

import Base
import ConfigFile
import Glibc
import System
import Testing

private func folder(_ path: String, owner: uid_t = 0, mode: mode_t = 0o755) -> PathWalk.Entry {
  PathWalk.Entry(path: path, owner: owner, group: owner, mode: S_IFDIR | mode)
}

private func file(_ path: String, owner: uid_t = 0, mode: mode_t = 0o755) -> PathWalk.Entry {
  PathWalk.Entry(path: path, owner: owner, group: owner, mode: S_IFREG | mode)
}

private func remedies(_ places: [PathWalk.Entry], _ use: FileAdvice.Use) -> [String] {
  let weaknesses = PathWalk(places).weaknesses(trusting: [0])
  return weaknesses.map { FileAdvice.remedy(for: $0, among: weaknesses, of: use) }
}

@Suite struct FileAdviceTests {
  private static let foreign: [[PathWalk.Entry]] = [
    [folder("/srv/deploy", owner: 7), file("/srv/deploy/promote", owner: 7)],
    [folder("/srv/baton", owner: 7), file("/srv/baton/promote", mode: 0o777)],
    [folder("/tmp", mode: 0o1777), file("/tmp/promote", owner: 7)],
    [folder("/tmp", mode: 0o777)],
    [folder("/srv/team", mode: 0o2775), file("/srv/team/promote", mode: 0o775)],
    [folder("/etc/batons", owner: 7)],
    [PathWalk.Entry(path: "/opt/promote", owner: 7, group: 7, mode: S_IFLNK | 0o777)],
  ]

  @Test(arguments: foreign, [FileAdvice.Use.file, .program, .directory])
  func `no command changes what belongs to others`(places: [PathWalk.Entry], use: FileAdvice.Use) {
    let found = remedies(places, use)
    #expect(
      Set(found).count == 1 && found.allSatisfy { $0.hasSuffix("use the copy") || $0.hasPrefix("name ") },
      "\(found)"
    )
  }

  @Test func `what belongs to Baton is mended in place`() {
    #expect(
      remedies([folder("/etc/baton", mode: 0o777), file("/etc/baton/key", owner: 7)], .file) == [
        "run `chmod go-w /etc/baton`", "run `chown -h 0 /etc/baton/key`",
      ]
    )
    #expect(remedies([folder("/run/baton-witness", owner: 7)], .directory) == ["run `chown -h 0 /run/baton-witness`"])
    #expect(remedies([file("/usr/local/sbin/up", owner: 7)], .program) == ["run `chown -h 0 /usr/local/sbin/up`"])
  }

  @Test(arguments: ["/", "/usr/local", "/usr/local/sbin"])
  func `no copy is advised to a place that is unsafe itself`(path: String) {
    #expect(remedies([folder(path, mode: 0o775)], .program).map { $0.hasPrefix("restore ") } == [true])
  }

  @Test func `a secret outside Baton's directories may be another program's`() {
    #expect(FileAdvice.protecting("/etc/baton/no such key") == "run `chmod 600 '/etc/baton/no such key'`")
    #expect(FileAdvice.protecting("/etc/passwd").hasPrefix("if only Baton uses this file, "))
  }

  @Test func `a path in a command stays one word`() {
    #expect(remedies([file("/opt/a b;c", mode: 0o777)], .program) == ["run `chmod go-w '/opt/a b;c'`"])
    #expect(shellWord(path: "/opt/it's $HOME") == #"'/opt/it'\''s $HOME'"#)
    #expect(shellWord(path: "-R") == "./-R")
  }

  @Test(.enabled(if: geteuid() == 0), arguments: [(65534, "nobody"), (54321, #""54321:54321""#)] as [(uid_t, String)])
  func `a hook in a home directory gets one error, which names its owner as the user`(id: uid_t, user: String) throws {
    let (own, home) = (try TemporaryDirectory(), try TemporaryDirectory())
    let script = try home.write("promote", Array("#!/bin/sh\n".utf8), permissions: 0o755)
    try #require(chown(home.path, id, id) == 0 && chown(script, id, id) == 0)
    func suggestions(_ setting: String) throws -> [String?] {
      let text = goodFile(replacing: "/etc/baton/key", by: "key") + "\n    hooks: { master: \(script)\(setting) }"
      let path = try own.write("baton\(setting.count).yaml", Array(text.utf8))
      return HostFiles.check(try NodeConfiguration.load(path: path, hostName: "alpha"), at: path).map(\.suggestion)
    }
    #expect(
      try suggestions("") == [
        "check that nobody has changed the script, copy it to /usr/local/sbin as root, and use the copy, "
          + "or set `user: \(user)` if it can run as that user"
      ]
    )
    #expect(try suggestions(", user: \(user)") == [])
    withExtendedLifetime(home) {}
  }

  @Test func `a file that is no action token is not to be removed, for it may be the key`() throws {
    let directory = try TemporaryDirectory()
    let key = try directory.write("key", Array("1 \(String(repeating: "ab", count: 32))\n".utf8))
    let configuration = try parse(goodFile(replacing: "group: adm", by: "action-token-file: \(key)"))
    let errors = #expect(throws: ConfigurationErrors.self) { try ActionToken.load(for: configuration) }
    #expect(errors?.diagnostics.first?.suggestion?.hasPrefix("make a token in a new file") == true)
    withExtendedLifetime(directory) {}
  }
}
