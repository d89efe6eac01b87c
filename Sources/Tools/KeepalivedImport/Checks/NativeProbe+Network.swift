// Clients of services: `curl`, `nc` and `ping`.

import Base

extension NativeProbe {
  static func curl(_ arguments: [String]) -> NativeProbe? {
    let valued: Set<String> = ["o", "output", "m", "max-time", "connect-timeout", "H", "header", "X", "request"]
    let flags: Set<String> = [
      "s", "silent", "S", "show-error", "g", "i", "include", "v", "q", "f", "fail", "k", "insecure", "I", "head",
    ]
    let parsed = ParsedArguments(arguments, valued: valued)
    let limits: [String] = parsed.given("m", "max-time")
    let timeout: Duration? = limits.first.flatMap(limit)
    let headers: [String] = parsed.given("H", "header")
    // A probe has one timeout, for the whole attempt.
    let hasOneLimit: Bool = parsed.given("connect-timeout").allSatisfy { text in
      guard let timeout, let connecting = limit(text) else { return false }
      return connecting >= timeout
    }
    guard parsed.has(only: valued.union(flags)), parsed.operands.count == 1, let url = parsed.operands.first,
      parsed.given("o", "output").allSatisfy({ $0 == "/dev/null" }), headers.count <= 1,
      parsed.given("X", "request").allSatisfy({ $0 == "GET" && !parsed.flag("I", "head") }),
      limits.count == (timeout == nil ? 0 : 1), hasOneLimit
    else { return nil }
    var settings: [Setting] = parsed.flag("I", "head") ? [Setting("method", .text("HEAD"))] : []
    if let header = headers.first {
      let parts = header.split(separator: ":", maxSplits: 1).map { Comment.trimmed(String($0)) }
      // Over TLS, `host` is also the name in the handshake, and curl's header is not.
      guard parts.count == 2, parts[0].lowercased() == "host", !parts[1].isEmpty, !url.hasPrefix("https://") else {
        return nil
      }
      settings.append(Setting("host", .text(parts[1])))
    }
    // Without `-f`, an error page is an answer, too.
    if !parsed.flag("f", "fail") { settings.append(Setting("expect-status", .text("100-599"))) }
    return http(url, settings, verifies: !parsed.flag("k", "insecure"), timeout: timeout)
  }

  /// Nil for 0, which these programs take for no limit.
  private static func limit(_ text: String) -> Duration? {
    BlockReader.seconds(text).flatMap { $0 > .zero ? $0 : nil }
  }

  /// Nil when a name would have to be looked up, which a probe never does, and for what curl expands or does not send.
  private static func http(_ url: String, _ settings: [Setting], verifies: Bool, timeout: Duration?) -> NativeProbe? {
    let scheme = url.hasPrefix("https://") ? "https://" : "http://"
    let rest = url.hasPrefix(scheme) ? url.dropFirst(scheme.count) : url[...]
    let authority = rest.prefix { $0 != "/" }
    let path: Substring = rest[authority.endIndex...]
    guard !rest.contains("://"), isAddress(host(of: authority)), !authority.contains(where: { "@?".contains($0) }),
      rest.utf8.allSatisfy({ (0x21...0x7e).contains($0) }), !path.contains(where: { "$#[{".contains($0) }),
      !path.contains("/..")
    else { return nil }
    let trust = scheme == "https://" && !verifies ? [Setting("verify", .text("false"))] : []
    return NativeProbe([Setting("http", .text(scheme + rest))] + settings + trust, timeout: timeout)
  }

  private static func host(of authority: Substring) -> String {
    if authority.hasPrefix("[") { return String(authority.dropFirst().prefix { $0 != "]" }) }
    return String(authority.prefix { $0 != ":" })
  }

  private static func isAddress(_ host: String) -> Bool { host == "localhost" || IPAddress(host) != nil }

  /// `nc -z 127.0.0.1 80`
  static func connection(_ arguments: [String]) -> NativeProbe? {
    let parsed = ParsedArguments(arguments, valued: ["w"])
    guard parsed.flag("z"), parsed.has(only: ["z", "v", "n", "w"]), parsed.operands.count == 2,
      parsed.given("w").allSatisfy({ limit($0) != nil }), var probe = tcp(parsed.operands[0], parsed.operands[1])
    else { return nil }
    probe.timeout = parsed.given("w").first.flatMap(limit)
    return probe
  }

  static func tcp(_ host: String, _ port: String) -> NativeProbe? {
    guard isAddress(host), let port = UInt16(port), port > 0 else { return nil }
    let written = host.contains(":") ? "[\(host)]" : host
    return NativeProbe([Setting("tcp", .text("\(written):\(port)"))])
  }

  /// With another count than 1, the status says something else.
  static func ping(_ arguments: [String]) -> NativeProbe? {
    let parsed = ParsedArguments(arguments, valued: ["c", "W", "w"])
    let limits: [Duration?] = parsed.given("W", "w").map(limit)
    guard parsed.has(only: ["c", "W", "w", "q", "n"]), parsed.given("c") == ["1"], !limits.contains(nil),
      parsed.operands.count == 1, let address = parsed.operands.first.flatMap(IPAddress.init), !address.isLoopback,
      !address.isLinkLocal, !address.isMulticast
    else { return nil }
    return NativeProbe(
      [Setting("gateway", .text("\(address)")), Setting("method", .text("icmp"))],
      timeout: limits.compactMap(\.self).min()
    )
  }
}
