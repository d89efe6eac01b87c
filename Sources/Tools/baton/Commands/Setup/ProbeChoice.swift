// Chooses the probe that `baton init` writes for a service. It must pass now, test this host on every node, and notice
// the service's exit at once.
//
// Only a loopback address means "this host" on every node. There the probe sends a request that the service answers
// itself, which shows a hang whatever its backends do. Any other service is watched by its socket. An `http` probe
// notices the exit by its standing connection, and beside any other the process is watched. `hold` is never chosen: an
// idle connection blocks a server that takes one client at a time, and nginx does not close it when it stops in order.

import ConfigText
import Base
import ConfigFile

/// Chooses the probe for a service of this host that is neither a database nor in a container.
struct ProbeChoice {
  /// Web servers that may have pages of their own, and serve many idle connections beside each other.
  private static let webServers: Set<String> = ["nginx", "openresty", "angie", "apache2", "httpd", "caddy", "lighttpd"]
  private static let proxies: Set<String> = ["haproxy", "traefik", "envoy", "varnishd", "cache-main"]
  private static let nameServers: Set<String> = [
    "dnsmasq", "unbound", "named", "pihole-FTL", "coredns", "dnsdist", "pdns_server", "pdns_recursor", "knotd", "kresd",
  ]

  /// Whether a program is of a kind that commonly serves a VIP.
  static func knows(_ service: LocalService) -> Bool {
    [webServers, proxies, nameServers].contains { $0.contains(service.name) }
  }

  let service: LocalService
  let host: HostView
  let vips: [IPAddress]

  private var speaksHTTP: Bool { Self.webServers.union(Self.proxies).contains(service.name) }
  private var isNameServer: Bool { service.port == 53 || Self.nameServers.contains(service.name) }

  var probe: FirstConfiguration.Probe {
    var probe: FirstConfiguration.Probe = page() ?? ownAnswer() ?? presence()
    probe.isOfWebServer = speaksHTTP
    return probe
  }

  /// Requests the home page. Returns nil unless the web server itself serves it with a healthy status.
  private func page() -> FirstConfiguration.Probe? {
    guard Self.webServers.contains(service.name), !service.hasBackends, !service.isUDP, let address = service.loopback
    else { return nil }
    let endpoint = Endpoint(address: address, port: service.port)
    // HEAD is used since the page may be large. The random query bypasses caches that could hide a backend.
    let request = "HEAD /?baton=\(UInt32.random(in: 0 ... .max)) HTTP/1.1\r\nHost: \(endpoint)\r\n"
    let reply = host.trial(
      ServiceTrial(.endpoint(endpoint), sending: Array((request + "User-Agent: baton\r\n\r\n").utf8))
    )
    // A TLS port answers plain HTTP with status 400.
    guard !reply.mayBeRelayed, let status = reply.status, (200...499).contains(status), status != 400 else {
      return nil
    }
    let options: [String] = ["method: HEAD"] + (status < 400 ? [] : ["expect-status: 200-499"])
    let target = "http://\(endpoint)/"
    guard reply.text.hasPrefix("HTTP/1.1"), !reply.text.lowercased().contains("connection: close") else {
      return polled("http", target, options)
    }
    return FirstConfiguration.Probe(name: service.name, key: "http", target: target, options: options)
  }

  /// The first request that the program answers itself. A proxy's other ports, such as that of its statistics, show a
  /// hang as well as the one of its clients.
  private func ownAnswer() -> FirstConfiguration.Probe? {
    let sockets: [LocalService] = host.services.filter { $0.program == service.program && $0.loopback != nil }
    let samePort: [LocalService] = sockets.filter { $0.port == service.port }
    let others: [LocalService] = speaksHTTP ? sockets.filter { $0.port != service.port && !$0.isUDP } : []
    for socket in samePort.filter(\.isUDP) + samePort.filter({ !$0.isUDP }) + others.prefix(4) {
      guard let address: IPAddress = socket.loopback else { continue }
      let endpoint = Endpoint(address: address, port: socket.port)
      let questions: [ServiceQuestion] =
        socket.isUDP ? (isNameServer ? ServiceQuestion.dns : []) : (speaksHTTP ? [.http, .tls] : [.tls])
      guard let question = questions.first(where: { isAnsweredItself($0, at: endpoint, overUDP: socket.isUDP) }) else {
        continue
      }
      var probe: FirstConfiguration.Probe = polled(question.key, "\(endpoint)", question.options)
      probe.remark = question.remark
      if !socket.isUDP {
        probe.preparation = [
          "The probe sends an invalid request each second, which \(service.name) counts as a client's error.",
          "If a rate limit or fail2ban acts on such errors, exempt \(address).",
        ]
      }
      if socket.port != service.port { probe.listener = listener }
      return probe
    }
    return nil
  }

  /// Unrelated traffic looks like relaying, so one answer without such traffic is enough.
  private func isAnsweredItself(_ question: ServiceQuestion, at endpoint: Endpoint, overUDP isUDP: Bool) -> Bool {
    for _ in 0..<8 {
      let reply = host.trial(ServiceTrial(.endpoint(endpoint), sending: question.request, overUDP: isUDP))
      guard reply.failure == nil, question.accepts(reply.bytes) else { return false }
      if !reply.mayBeRelayed { return true }
    }
    return false
  }

  /// The probe for a service that answers no request here.
  private func presence() -> FirstConfiguration.Probe {
    var probe: FirstConfiguration.Probe = polled("listener", listener)
    guard let address: IPAddress = service.loopback else {
      let bound: String = service.addresses.uniqued().map { "\($0)" }.joined(separator: ", ")
      probe.preparation = [
        "The probe notices an exit but not a hang: port \(service.port) is open only at \(bound), where a node cannot ask",
        "its own instance. Bind the service to 127.0.0.1 too, remove the configuration file, and run `baton init` again.",
      ]
      return probe
    }
    let endpoint = Endpoint(address: address, port: service.port)
    // A proxy would pass each connection on to a backend.
    if !service.isUDP, !speaksHTTP { probe = polled("tcp", "\(endpoint)") }
    probe.preparation = [
      "The probe notices an exit but may miss a hang: \(service.name) gave no answer of its own at \(endpoint).",
      service.isStopped
        ? "Let it continue, remove the configuration file, and run `baton init` again."
        : "If it has a health endpoint, add a probe for that.",
    ]
    return probe
  }

  private var listener: String { service.listener(among: vips) }

  /// A probe without a standing connection, and the process beside it.
  private func polled(_ key: String, _ target: String, _ options: [String] = []) -> FirstConfiguration.Probe {
    FirstConfiguration.Probe(
      name: service.name,
      key: key,
      target: target,
      options: options + [FirstConfiguration.Probe.quickRetry],
      watchesProcess: service.program != nil
    )
  }
}
