// Files that are valid and cannot work get a warning, and similar ones that work get none.

import ConfigFile
import Testing

@Suite struct UnworkableFileTests {
  @Test(arguments: [
    ("tcp: 192.0.2.11:80", 1), ("http: 'http://192.0.2.10/'", 1), ("gateway: 192.0.2.10", 1),
    ("gateway: [192.0.2.1, 192.0.2.12]", 0), ("listener: 192.0.2.10:80", 0), ("tcp: 192.0.2.99:80", 0),
    ("tcp: 192.0.2.10:80, on-failure: ignore", 0), ("exec: [/bin/a, '|', /bin/b]", 1),
    ("exec: [/bin/a, 2>/dev/null]", 1),
    ("exec: [/bin/sh, -c, 'a | b > /c']", 0), ("exec: [/bin/grep, '<html>', /a]", 0), ("exec: [/opt/my app/check]", 0),
    ("exec: [/bin/find, /a, -exec, b, ';']", 0), ("exec: [/bin/ssh, a, b, '&&', c]", 0),
  ])
  func probes(keys: String, warnings: Int) throws {
    #expect(try parse(pairFile(with: "probes: { db: { \(keys) } }")).warnings.count == warnings)
  }

  @Test(arguments: [
    ("a\n", 0o600, 0), ("a", 0o640, 0), ("", 0o600, 1), ("\r\na", 0o600, 1), ("a", 0o644, 1), ("", 0o660, 2),
  ])
  func `password files`(content: String, mode: Int, warnings: Int) throws {
    let directory = try TemporaryDirectory()
    defer { withExtendedLifetime(directory) {} }
    let path = try directory.write("password", Array(content.utf8), permissions: UInt32(mode))
    let file = pairFile(with: "probes: { db: { mysql: 127.0.0.1:3306, password-file: \(path) } }")
    #expect(ProbeFiles.passwordWarnings(try parse(file)).count == warnings)
  }
}
