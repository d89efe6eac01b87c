// Where a stream service listens: `ADDRESS:PORT`, or `unix:/path/to/socket`.

import Base
import Health

extension Reader where Value == Target {
  static func target(usualPort: UInt16) -> Reader {
    scalar("an address and a port, or `unix:` and a path", example: "127.0.0.1:\(usualPort)") {
      (text) throws(UnreadableText) in
      try TargetText.target(text, usualPort: usualPort)
    }
  }
}

/// Readers of the forms in which targets are written.
enum TargetText {
  static func target(_ text: String, usualPort: UInt16) throws(UnreadableText) -> Target {
    if text.hasPrefix("unix:/") { return .socket(path: try path(String(text.dropFirst(5)))) }
    if text.hasPrefix("unix:") {
      let found: String = quoted(String(text.dropFirst(5)))
      throw UnreadableText("expected an absolute path, found \(found)", "write, for example, `unix:/run/app.sock`")
    }
    if text.hasPrefix("/") {
      // PostgreSQL's clients take the socket's directory.
      let file: String = text.hasSuffix("/postgresql") ? "/.s.PGSQL.\(usualPort)" : ""
      throw UnreadableText("the path of a socket needs `unix:` before it", "write \(quoted("unix:" + text + file))")
    }
    if text.contains("://") || text.contains("@") || text.contains("=") { throw connectionString(text, usualPort) }
    return .endpoint(try AddressText.endpoint(text, usualPort: usualPort))
  }

  /// Quotes only the address of a URL or connection string, since the rest may hold a password.
  private static func connectionString(_ text: String, _ usualPort: UInt16) -> UnreadableText {
    let afterLogin: Substring = text.replacing("://", with: "@").split(separator: "@").last ?? ""
    let host = String(afterLogin.prefix { $0 != "/" && $0 != "?" })
    let endpoint: Endpoint? = (try? AddressText.endpoint(host)) ?? (try? AddressText.endpoint("\(host):\(usualPort)"))
    let target: String =
      endpoint.map { "write \(AddressText.written($0))" } ?? "write, for example, `127.0.0.1:\(usualPort)`"
    return UnreadableText(
      "expected an address and a port, found a URL or connection string",
      target
        + (text.contains("@") || text.contains("=")
          ? "; a database's probe logs in with `user` and `password-file`" : "")
    )
  }

  /// The path of a Unix domain socket: absolute, since the agent's directory is no one's business, and short enough
  /// for the kernel.
  static func path(_ text: String) throws(UnreadableText) -> String {
    guard text.hasPrefix("/"), !text.utf8.contains(0) else {
      throw UnreadableText("expected an absolute path, found \(quoted(text))", "write, for example, `/run/app.sock`")
    }
    guard text.utf8.count <= Target.longestPath else {
      throw UnreadableText("the path of a socket has at most \(Target.longestPath) bytes, found \(quoted(text))")
    }
    return text
  }
}
