// Warns of an HTTP request that is too short for some servers to answer, such as the one that `baton init` wrote in 0.4.0.

import Base
import Health

enum RequestAdvice {
  /// Go's HTTP server reads this many bytes to recognise cleartext HTTP/2, before it parses anything.
  private static let shortest: Int = "PRI * HTTP/2.0".utf8.count

  static func give(on probe: DraftProbe, to diagnostics: DiagnosticCollector) {
    guard case .tcp(let tcp) = probe.specification.kind, let exchange = tcp.exchange,
      (1..<shortest).contains(exchange.send.count), exchange.expect.contains(where: expectsHTTP)
    else { return }
    diagnostics.warning(
      at: probe.position,
      "probe \(quoted(probe.specification.name)) sends \(counted(exchange.send.count, "byte")), "
        + "but current Traefik and other servers written in Go may answer only after \(shortest)",
      #"write `send: 'baton-health-probe\r\n\r\n'`"#
    )
  }

  private static func expectsHTTP(_ rule: TextRule) -> Bool {
    if case .contains(let text) = rule { text.hasPrefix("HTTP") } else { false }
  }
}
