// What must not reach a reader: arguments of programs unless the reader is root, and control characters.

import Base
import ConfigFile
import Control
import Testing

@testable import baton

@Suite("Safe output")
struct SafeOutputTests {
  @Test func `every report keeps the program and loses its arguments`() throws {
    var status: StatusReport = Samples.status
    (status.groups[0].probes[0].kind, status.groups[0].probes[0].target) = ("exec", "/bin/check -p hunter2")
    status.groups[0].hooks = [
      HookReport(
        name: "master",
        command: ["/bin/hook", "hunter2"],
        user: "root",
        last: nil,
        runningSince: nil,
        waiting: 0
      )
    ]
    var (why, stats, probes) = (Samples.why, Samples.stats, Samples.probes)
    (why.group, stats.status, probes.groups[0].probes) = (status.groups[0], status, status.groups[0].probes)
    for response: Response in [.status(status), .why(why), .stats(stats), .probes(probes)] {
      let text = String(decoding: try response.withoutArguments.encoded(), as: UTF8.self)
      #expect(!text.contains("hunter2") && text.contains("check\""))
    }
    #expect(status.withoutArguments.groups[0].hooks?.first?.command == ["/bin/hook"])
  }

  @Test func `a report loses the query of a URL`() {
    var status: StatusReport = Samples.status
    (status.groups[0].probes[0].kind, status.groups[0].probes[0].target) = ("http", "GET http://[::1]:80/a?k=hunter2")
    #expect(status.withoutArguments.groups[0].probes[0].target == "GET http://[::1]:80/a")
  }

  @Test func `an unknown kind of probe keeps its name and loses its target`() throws {
    var status = Samples.status
    status.groups[0].probes[0].kind = "ldap"
    status.groups[0].probes[0].target = "admin:hunter2@localhost"
    let line = try Response.status(status).encoded()
    let probe = try Response(line: Array(line.dropLast())).withoutArguments.statusReport().groups[0].probes[0]
    #expect(probe.kind.rawValue == "ldap")
    #expect(probe.target.isEmpty)
  }

  private func bundled(_ keys: String) -> String? {
    let file = """
      x-word: &word hunter2
      x-command: &command [/bin/x, hunter2]
      cluster: shop # once had [/bin/x, hunter2]
      key-file: key
      nodes: { a: { address: 192.0.2.11 }, b: { address: 192.0.2.12 } }
      groups: { web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { a: 2, b: 1 }, \(keys) } }
      """
    return ProgramArguments.hidden(inFile: Array(file.utf8), mark: "(out)")
  }

  @Test(arguments: [
    "probes: { a: { exec: [/bin/x, -p, hunter2] } }", "hooks: { master: [/bin/x, *word] }", "provider: *command",
    "hooks: { fault: { command: [/bin/x hunter2] } }", "probes: { a: { tcp: unix:/bin/x, send: *word } }",
    "services: { a: { port: 80, servers: [{ address: 10.0.0.1, probe: { http: '/bin/x?hunter2' } }] } }",
  ])
  func `a file in a bundle loses arguments, queries and texts to send`(keys: String) throws {
    let text: String = try #require(bundled(keys))
    #expect(!text.contains("hunter") && text.contains("/bin/x") && text.contains("192.0.2.10/24 on eth0"), "\(text)")
  }

  @Test func `an invalid file stays out of a bundle`() {
    #expect(bundled("probes: { a: { exec: /bin/x, args: [hunter2] } }") == nil)
  }

  @Test func `control characters become escapes that JSON understands`() {
    #expect(printable("ä\u{1b}[2J\r\n\u{7f}\u{9b}\u{202e}") == #"ä\u001b[2J\u000d\u000a\u007f\u009b\u202e"#)
    #expect(printable("a\n\tb\r", keepingLines: true) == "a\n\tb\\u000d")
  }

  @Test func `a terminal gets Baton's styles and no other escape`() {
    let canvas = Canvas(isColoured: true)
    let text: String = canvas.paint("a\u{1b}[32m", .bad) + "\u{1b}]0;title\u{7}\n"
    #expect(canvas.printable(painted: text) == "\u{1b}[1;31ma\\u001b[32m\u{1b}[0m\\u001b]0;title\\u0007\n")
    #expect(Canvas().printable(painted: "\u{1b}[32m") == "\\u001b[32m")
  }
}
