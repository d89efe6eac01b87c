// Chooses the probe that `baton init` writes for a service. It must pass now, and notice the service's exit at once.
//
// An HTTP probe does that by its standing connection, and sees a hang too. Beside any other, the process is watched.
// `hold` is never chosen: an idle connection blocks a server that takes one client at a time, and nginx does not close
// it when it stops in order.

import ConfigFile

/// Chooses the probe for a service of this host that `DatabaseChoice` does not know.
struct ProbeChoice {
  /// Sends a request to a port of this host, and returns the beginning of the answer.
  typealias Trial = (_ request: String, _ port: UInt16) -> String?

  /// Programs that serve many idle HTTP connections beside each other.
  private static let webServers: Set<String> = [
    "nginx", "openresty", "angie", "apache2", "httpd", "haproxy", "caddy", "lighttpd", "traefik", "envoy", "varnishd",
    "cache-main",
  ]

  let service: LocalService
  let trial: Trial

  private var endpoint: String { "127.0.0.1:\(service.port)" }

  var probe: FirstConfiguration.Probe {
    switch service.program {
    case let program where Self.webServers.contains(program):
      var probe: FirstConfiguration.Probe = http() ?? polled("tcp", endpoint)
      probe.isOfWebServer = true
      return probe
    default:
      return polled("tcp", endpoint)
    }
  }

  /// Nil when the port does not answer plain HTTP as a healthy server would. A port for TLS says 400.
  private func http() -> FirstConfiguration.Probe? {
    // HEAD, since the page may be large.
    let request: String = "HEAD / HTTP/1.1\r\nHost: \(service.port == 80 ? "127.0.0.1" : endpoint)\r\n"
    guard let answer: String = trial(request + "User-Agent: baton\r\n\r\n", service.port)?.lowercased(),
      answer.hasPrefix("http/1."), let status = Int(answer.dropFirst(9).prefix(3)),
      (200...499).contains(status), status != 400
    else { return nil }
    let options: [String] = ["method: HEAD"] + (status < 400 ? [] : ["expect-status: 200-499"])
    let target: String = "http://\(endpoint)/"
    guard answer.hasPrefix("http/1.1"), !answer.contains("connection: close") else {
      return polled("http", target, options)
    }
    return FirstConfiguration.Probe(name: service.program, key: "http", target: target, options: options)
  }

  /// A probe without a standing connection, and the process beside it.
  private func polled(_ key: String, _ target: String, _ options: [String] = []) -> FirstConfiguration.Probe {
    FirstConfiguration.Probe(
      name: service.program,
      key: key,
      target: target,
      options: options + [FirstConfiguration.Probe.quickRetry],
      watchesProcess: true
    )
  }
}
