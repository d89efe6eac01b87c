// A site that points its own name at 127.0.0.1 (DNS rebinding) could read a server on loopback through a visitor's
// browser. The browser still sends that site's name as `Host`, and so it is refused.

import Base
import ConfigFile
import Control

/// Admits localhost, IP literals and the configured names, on any port: a tunnel may have another one.
struct HostHeaderCheck: Sendable {
  private let names: Set<String>

  init(names: [String]) { self.names = Set(names.map { $0.lowercased() } + ["localhost"]) }

  /// Nil where any name will do: other addresses require a token, which a browser sends only to the site it was typed
  /// for.
  init?(_ configuration: WebConfiguration) {
    guard configuration.listen.address.isLoopback || !configuration.hostNames.isEmpty else { return nil }
    self.init(names: configuration.hostNames)
  }

  /// - Parameter authority: The header's value. Browsers always send one; health checks of HTTP/1.0 need not.
  func check(_ authority: String?) throws(Refusal) {
    guard let authority, !authority.isEmpty, !admits(authority) else { return }
    let failure = Failure(
      .badRequest,
      "this server does not answer for the host \(quoted(authority))",
      hint: "use localhost or an IP address, or add the name to `host-names` in \(WebConfiguration.defaultPath)"
    )
    throw Refusal(.misdirectedRequest, failure)
  }

  private func admits(_ authority: String) -> Bool {
    guard authority.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else { return false }
    var host: Substring = authority.lowercased()[...]
    if let colon = host.lastIndex(of: ":"), host[colon...].dropFirst().allSatisfy(\.isNumber) { host = host[..<colon] }
    if host.hasPrefix("["), host.hasSuffix("]") { return IPAddress(String(host.dropFirst().dropLast())) != nil }
    return IPAddress(String(host)) != nil || names.contains(String(host.hasSuffix(".") ? host.dropLast() : host))
  }
}
