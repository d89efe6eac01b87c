// The options of baton-web: what they mean, and that nobody opens it to the world by mistake.

import Base
import Testing

@testable import ConfigFile

@Suite("Options of baton-web")
struct WebConfigurationTests {
  private static let token = "0123456789abcdef0123"
  private static let tls = "tls: { certificate: web.crt, key: /etc/ssl/web.key }\n"

  @Test(arguments: ["", "# nothing yet\n", "listen: localhost:7113\n"])
  func `without options it is for this host alone`(text: String) throws {
    let options = try load(text)
    #expect(options == WebConfiguration() && options.listen.address.isLoopback)
  }

  @Test func `files are looked for beside the options`() throws {
    let options = try load("listen: \"[::]:80\"\ntoken-file: token\n" + Self.tls)
    #expect(options.listen.description == "[::]:80" && options.token == Self.token)
    #expect(options.tls?.certificate.hasSuffix("/web.crt") == true && options.tls?.key == "/etc/ssl/web.key")
  }

  @Test(arguments: [
    ("listen: 192.0.2.1:80\n", "1:9", "other hosts can reach 192.0.2.1:80"),
    ("listen: 0.0.0.0:80\ntoken-file: token\n", "1:9", "other hosts can reach 0.0.0.0:80"),
    ("\nlisten: 0.0.0.0:80\n" + tls, "2:9", "other hosts can reach 0.0.0.0:80"),
    ("listen: 127.0.0.1\n", "1:9", "`127.0.0.1` lacks its port"),
    ("listen: 7200\n", "1:9", "`7200` is a port without an address"),
    ("listen: \":7200\"\n", "1:9", "`:7200` is a port without an address"),
    ("listen: alpha:80\n", "1:9", "found the name `alpha`"),
    ("host-names: [a.example, \"b:80\"]\n", "1:25", "`b:80` is not a host name"),
    ("port: 80\n", "1:1", "unknown key `port`"),
    ("tls: { certificate: web.crt }\n", "1:6", "`key` is missing"),
    ("token-file: nothing\n", "1:13", "cannot open it"),
    ("token-file: open\n", "1:13", "every user on this host can read or change"),
    ("token-file: short\n", "1:13", "expected one word of at least 20 ASCII characters"),
    ("listen: [\n", "2:1", "expected a value"),
  ])
  func `a mistake is named with its place`(text: String, place: String, message: String) {
    let error = #expect(throws: ConfigurationErrors.self) { try load(text) }
    let diagnostics = error?.diagnostics ?? []
    #expect(diagnostics.count == 1 && diagnostics.first?.message.contains(message) == true, "\(diagnostics)")
    #expect(diagnostics.first.map { "\($0.line):\($0.column)" } == place, "\(diagnostics)")
  }

  private func load(_ text: String) throws -> WebConfiguration {
    let directory = try TemporaryDirectory()
    _ = try directory.write("token", Array("\(Self.token)\n".utf8), permissions: 0o640)
    _ = try directory.write("open", Array("\(Self.token)\n".utf8), permissions: 0o644)
    _ = try directory.write("short", Array("secret\n".utf8))
    let file = try directory.write("web.yaml", Array(text.utf8))
    return try withExtendedLifetime(directory) { try WebConfiguration.load(path: file) }
  }
}
