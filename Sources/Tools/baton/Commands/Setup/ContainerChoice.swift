// Chooses the probe that `baton init` writes for a published port. The program that holds the port says nothing about the
// service, and accepts connections while the container hangs. So the port is asked which protocol it speaks, and no
// process is watched: another container's publisher has the same name.

import ConfigText
import Base
import ConfigFile

/// Chooses the probe for a service in a container of this host.
struct ContainerChoice {
  /// The service over each transport on which it may listen.
  let sockets: [LocalService]
  let host: HostView
  let vips: [IPAddress]

  /// The usual ports of MySQL, PostgreSQL and Redis.
  private static let databasePorts: Set<UInt16> = [3306, 5432, 6379]

  func probe(of service: LocalService) -> FirstConfiguration.Probe {
    // Other services than DNS mostly use UDP beside TCP, as HTTP/3 does.
    let prefersUDP: Bool = service.port == 53
    let ordered: [LocalService] = sockets.filter { $0.isUDP == prefersUDP } + sockets.filter { $0.isUDP != prefersUDP }
    var found: FirstConfiguration.Probe?
    for socket in ordered where found == nil {
      for endpoint in endpoints(of: socket) where found == nil { found = answer(of: socket, at: endpoint) }
    }
    var probe: FirstConfiguration.Probe = found ?? presence(of: service)
    if let container = service.container, probe.endpoint == container {
      probe.preparation.append(Self.fixedAddress(container.address))
    }
    if !Self.databasePorts.isDisjoint(with: [service.port, service.container?.port ?? 0]) {
      probe.preparation += DatabaseChoice.roleCaveat(of: "port \(service.port)")
    }
    return probe
  }

  static func fixedAddress(_ address: IPAddress) -> String {
    "The container must have the fixed address \(address) on every host."
  }

  /// An engine may give a new container another address, so that is used only where the host has no socket.
  private func endpoints(of service: LocalService) -> [Endpoint] {
    let loopback: Endpoint? = service.loopback.map { Endpoint(address: $0, port: service.port) }
    return [loopback, service.hasSocket ? nil : service.container].compactMap(\.self)
  }

  private func answer(of service: LocalService, at endpoint: Endpoint) -> FirstConfiguration.Probe? {
    let questions: [ServiceQuestion] = service.isUDP ? ServiceQuestion.dns : [.http, .tls]
    for question in questions {
      let reply: ServiceTrial.Reply = ask(question.request, at: endpoint, overUDP: service.isUDP)
      // A DNS response repeats the query's id, and has the QR bit.
      let isDNS: Bool = reply.bytes.count >= 12 && reply.bytes.starts(with: [0, 1]) && reply.bytes[2] & 0x80 != 0
      guard question.accepts(reply.bytes), isDNS || !service.isUDP else { continue }
      var probe: FirstConfiguration.Probe = polled(service, question.key, "\(endpoint)", question.options)
      probe.remark = question.remark
      probe.isOfWebServer = reply.status != nil
      if service.isUDP { return probe }
      probe.preparation = [
        "The probe of port \(service.port) sends an invalid request each second. If a rate limit or fail2ban acts on such errors,",
        "exempt the host's address in the container's network. A server at its connection limit fails this probe.",
        "If it answers a health URL itself and keeps the connection open, give that URL to `--probe` instead.",
      ]
      return probe
    }
    return service.isUDP ? nil : page(of: service, at: endpoint)
  }

  /// Some servers close the connection after an invalid request, or answer it without a status line.
  private func page(of service: LocalService, at endpoint: Endpoint) -> FirstConfiguration.Probe? {
    // Redis would log an HTTP request as an attack.
    guard !Self.databasePorts.contains(service.container?.port ?? service.port) else { return nil }
    let request = "HEAD / HTTP/1.1\r\nHost: \(endpoint)\r\nUser-Agent: baton\r\n\r\n"
    guard let status: Int = ask(Array(request.utf8), at: endpoint).status else { return nil }
    // A server without this page, or without HEAD, shows by any status that it is alive.
    let options: [String] = ["method: HEAD"] + (status < 400 ? [] : ["expect-status: 200-599"])
    var probe: FirstConfiguration.Probe = polled(service, "http", "http://\(endpoint)/", options)
    probe.isOfWebServer = true
    return probe
  }

  /// The probe for a service that answers no request here.
  private func presence(of service: LocalService) -> FirstConfiguration.Probe {
    let port: UInt16 = service.port
    var probe: FirstConfiguration.Probe = polled(service, "listener", service.listener(among: vips))
    guard !endpoints(of: service).isEmpty else {
      probe.preparation = [
        "The probe notices the container's exit but not a hang: port \(port) is not published on 127.0.0.1. Publish it there too,",
        "or give `--probe` a fixed address of the container. Then remove the configuration file, and run `baton init` again.",
      ]
      return probe
    }
    guard service.hasSocket || !service.isUDP else {
      probe.preparation = [
        "UDP port \(port) does not answer DNS, and has no socket on the host. Replace its probe with a `udp` probe that has",
        "`send` and `expect` for its protocol.",
      ]
      return probe
    }
    // Podman never accepts on the socket that reserves a port, and the kernel cannot translate `::1`.
    let usable: [Endpoint] = service.isUDP ? [] : endpoints(of: service).filter { $0.address != IPAddress(v6: 1) }
    let open: Endpoint? = usable.first { ask([], at: $0).failure == nil }
    if let endpoint = open ?? usable.first { probe = polled(service, "tcp", "\(endpoint)") }
    probe.preparation = [
      "Port \(port) does not answer \(service.isUDP ? "DNS" : "HTTP or TLS"). The probe notices the container's exit, but misses a hang, and may miss",
      "a crash of the server within it. Add a probe with `send` and `expect` for its protocol, or one of a health endpoint.",
    ]
    return probe
  }

  private func ask(_ request: [UInt8], at endpoint: Endpoint, overUDP isUDP: Bool = false) -> ServiceTrial.Reply {
    host.trial(ServiceTrial(.endpoint(endpoint), sending: request, overUDP: isUDP))
  }

  private func polled(_ service: LocalService, _ key: String, _ target: String, _ options: [String] = [])
    -> FirstConfiguration.Probe
  {
    FirstConfiguration.Probe(
      name: "container-\(service.port)",
      key: key,
      target: target,
      options: options + [FirstConfiguration.Probe.quickRetry]
    )
  }
}
