// The options of baton-web. By default it listens on loopback. Remote access needs both TLS and a token, so that one
// wrong line cannot expose it.

import Base
import Glibc
import System

package struct WebConfiguration: Hashable, Sendable {
  package var listen = Endpoint(address: IPAddress(v4: 0x7f00_0001), port: 7113)
  /// The files for TLS; nil to serve plain HTTP.
  package var tls: TLSFiles?
  /// The token that clients must present; nil for no authentication.
  package var token: String?
  /// The names that a request may have as its `Host`, besides localhost and IP literals.
  package var hostNames: [String] = []

  /// The certificate of the server with those that lead to its root, and its key: both PEM.
  package struct TLSFiles: Hashable, Sendable {
    package var certificate: String
    package var key: String
  }

  package init() {}

  /// Where the file is unless told otherwise.
  package static let defaultPath = "/etc/baton/web.yaml"

  /// Reads a file, and the token's file that it names.
  ///
  /// - Throws: Every mistake in them, or why they could not be read.
  package static func load(path fileName: String) throws(ConfigurationErrors) -> WebConfiguration {
    let bytes = try ConfigurationText.load(path: fileName)
    let diagnostics = DiagnosticCollector(file: fileName)
    guard let root = ConfigurationText.root(of: bytes, diagnostics) else {
      guard !diagnostics.hasErrors else { throw diagnostics.errors }
      return WebConfiguration()
    }
    let draft = Reader<WebDraft>.web.read(root, Subject(name: "the options of baton-web", diagnostics: diagnostics))
    guard let draft, !diagnostics.hasErrors else { throw diagnostics.errors }
    var configuration = WebConfiguration()
    if let listen = draft.listen { configuration.listen = listen.value }
    configuration.hostNames = draft.hostNames
    configuration.tls = draft.tls.map {
      TLSFiles(
        certificate: ConfigurationText.resolve($0.certificate, besides: fileName),
        key: ConfigurationText.resolve($0.key, besides: fileName)
      )
    }
    if let file = draft.tokenFile {
      let path = ConfigurationText.resolve(file.value, besides: fileName)
      do throws(FileError) {
        configuration.token = token(in: try FileContent(path: path, limit: 4096), path, file.position, diagnostics)
      } catch {
        diagnostics.error(at: file.position, "\(quoted(path)): \(error.message)", error.suggestion)
      }
    }
    draft.checkReach(diagnostics)
    guard !diagnostics.hasErrors else { throw diagnostics.errors }
    return configuration
  }

  /// Reads the token from a file that is not world-readable; nil after reporting an error.
  private static func token(
    in file: FileContent,
    _ path: String,
    _ position: SourcePosition,
    _ diagnostics: DiagnosticCollector
  ) -> String? {
    guard file.permissions & (S_IROTH | S_IWOTH) == 0 else {
      diagnostics.error(
        at: position,
        "every user on this host can read or change \(quoted(path))",
        FileAdvice.protecting(path, by: ["chown root:baton", "chmod 640"])
      )
      return nil
    }
    let token = DecodedText(file.bytes).text.split(whereSeparator: \.isWhitespace)
    guard token.count == 1, let token = token.first, token.utf8.count >= 20, token.utf8.allSatisfy({ $0 < 0x7f }) else {
      diagnostics.error(
        at: position,
        "expected one word of at least 20 ASCII characters in \(quoted(path))",
        "make one with `openssl rand -hex 32`"
      )
      return nil
    }
    return String(token)
  }
}

/// The options as they were read.
private struct WebDraft {
  var listen: Located<Endpoint>?
  var tls: WebConfiguration.TLSFiles?
  var tokenFile: Located<String>?
  var hostNames: [String]

  /// Reports what is missing where other hosts can ask.
  func checkReach(_ diagnostics: DiagnosticCollector) {
    guard let listen, !listen.value.address.isLoopback else { return }
    var missing: [String] = []
    if tls == nil { missing.append("tls: { certificate: web.crt, key: web.key }") }
    if tokenFile == nil { missing.append("token-file: web.token") }
    guard !missing.isEmpty else { return }
    diagnostics.error(
      at: listen.position,
      "other hosts can reach \(listen.value), so it needs TLS and a token",
      "add \(alternatives(missing, "and"))"
    )
  }
}

extension Reader where Value == WebDraft {
  fileprivate static var web: Reader {
    section("a mapping with `listen`, `tls`, `token-file` and `host-names`", example: "listen: 127.0.0.1:7113") { map in
      let tls = map.has("tls")
      let draft = WebDraft(
        listen: map.located("listen", .listen),
        tls: map.optional("tls", .tlsFiles),
        tokenFile: map.located("token-file", .text("the path of the token's file", example: "/etc/baton/web.token")),
        hostNames: map.optional("host-names", .oneOrMore(of: .webHostName, "name", plural: "names", count: 1...64))
          ?? []
      )
      // An invalid `tls` has been reported, and must not also be called missing.
      return tls && draft.tls == nil ? nil : draft
    }
  }
}

extension Reader where Value == String {
  /// `status.example.org`
  fileprivate static var webHostName: Reader {
    scalar("a host name", example: "status.example.org") { (text) throws(UnreadableText) in
      let labels: [Substring] = text.split(separator: ".", omittingEmptySubsequences: false)
      let isPlain: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
      guard isPlain, text.count <= 253, !labels.contains(where: \.isEmpty) else {
        throw UnreadableText(
          "\(quoted(text)) is not a host name",
          "write it without scheme, port, wildcard or final dot"
        )
      }
      return text
    }
  }
}

extension Reader where Value == Endpoint {
  /// `127.0.0.1:7113`, `[::]:7113`
  fileprivate static var listen: Reader {
    scalar("an address and a port", example: "127.0.0.1:7113") { (text) throws(UnreadableText) in
      try AddressText.refusePortAlone(text)
      let (host, port) = try AddressText.split(text)
      guard let port else { throw UnreadableText("\(quoted(text)) lacks its port", "write \(quoted(text + ":7113"))") }
      return Endpoint(
        address: host == "localhost" ? WebConfiguration().listen.address : try AddressText.address(host, "a start"),
        port: try AddressText.port(port)
      )
    }
  }
}

extension Reader where Value == WebConfiguration.TLSFiles {
  /// `tls: { certificate: web.crt, key: web.key }`
  fileprivate static var tlsFiles: Reader {
    section("the files for TLS", example: "{ certificate: /etc/baton/web.crt, key: /etc/baton/web.key }") { map in
      let certificate = map.required(
        "certificate",
        .text("the path of a certificate", example: "/etc/baton/web.crt"),
        example: "certificate: /etc/baton/web.crt"
      )
      let key = map.required(
        "key",
        .text("the path of a key", example: "/etc/baton/web.key"),
        example: "key: /etc/baton/web.key"
      )
      guard let certificate, let key else { return nil }
      return WebConfiguration.TLSFiles(certificate: certificate, key: key)
    }
  }
}
