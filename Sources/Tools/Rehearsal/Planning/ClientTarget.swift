import Base
import Health
import Settings

/// One request that the client repeatedly sends to one VIP.
struct ClientTarget: Hashable, Sendable, CustomStringConvertible {
  enum Kind: Hashable, Sendable {
    case ping
    case tcp(UInt16)
    case http(HTTPProbe)
  }

  let group: String
  let address: IPAddress
  let kind: Kind
  /// What listens on the port, if neither a probe nor the operator has named it.
  var listener: String?

  /// These limit the load on the service and on the client.
  static let mostAddresses = 4
  static let mostAtOnce = 32

  static func all(of group: GroupSettings, ports named: [UInt16]) -> [ClientTarget] {
    var found: [UInt16] = []
    var requests: [Kind] = []
    for probe in group.probes {
      guard let port = probe.kind.endpoint?.port, probe.kind.traits.allowsBareConnections else { continue }
      // Other HTTP methods may have side effects.
      if case .http(let http) = probe.kind, http.tls == nil, ["GET", "HEAD"].contains(http.method) {
        if named.isEmpty || named.contains(port) { requests.append(.http(http)) }
      }
      found.append(port)
    }
    let kinds: [Kind] = [.ping] + (named.isEmpty ? found : named).uniqued().map(Kind.tcp) + requests.prefix(1)
    return kinds.flatMap { (kind: Kind) in
      addresses(of: group).map { ClientTarget(group: group.name, address: $0, kind: kind) }
    }
  }

  /// The TCP ports that the master serves at the group's VIPs. Virtual services and sockets that are bound to a VIP come
  /// first, since they are surely meant for its clients.
  static func listening(for group: GroupSettings, among sockets: [ListeningSocket], on master: String) -> [ClientTarget]
  {
    let vips: [IPAddress] = addresses(of: group)
    var targets: [ClientTarget] = []
    func add(_ port: UInt16, at address: IPAddress, listener: String) {
      guard !targets.contains(where: { $0.port == port && $0.address == address }) else { return }
      targets.append(ClientTarget(group: group.name, address: address, kind: .tcp(port), listener: listener))
    }
    for service in group.services {
      for case .port(let port, let address, .tcp) in service.traffic where vips.contains(address) {
        add(port, at: address, listener: "the virtual service \(service.name)")
      }
    }
    let sorted: [ListeningSocket] = sockets.sorted { $0.port < $1.port }
    for socket in sorted.filter({ $0.address.map(vips.contains) == true }) + sorted {
      let program: String = socket.programs.first.map { quoted($0) } ?? "the kernel"
      for vip in vips where socket.serves(vip) { add(socket.port, at: vip, listener: "\(program) on \(master)") }
    }
    return targets
  }

  /// As many targets of these groups as can be measured at once. The groups take turns, and each begins with one port of
  /// every VIP, since a port says more than a ping.
  static func share(_ targets: [ClientTarget], among groups: [String]) -> [ClientTarget] {
    let queues: [[ClientTarget]] = groups.map { (group: String) -> [ClientTarget] in
      let own: [ClientTarget] = targets.filter { $0.group == group }
      let firstPorts: [ClientTarget] = own.compactMap { (target: ClientTarget) in
        own.first { $0.address == target.address && $0.port != nil }
      }
      return (firstPorts + own).uniqued()
    }
    let turns: [ClientTarget] = (0..<mostAtOnce).flatMap { (turn: Int) in queues.compactMap { $0.dropFirst(turn).first }
    }
    return targets.filter(Set(turns.prefix(mostAtOnce)).contains)
  }

  private static func addresses(of group: GroupSettings) -> [IPAddress] {
    Array(group.clientAddresses.filter { !$0.isLinkLocal }.prefix(mostAddresses))
  }

  var port: UInt16? {
    switch kind {
    case .ping: nil
    case .tcp(let port): port
    case .http(let probe): probe.endpoint.port
    }
  }

  var word: String { method.rawValue }

  var method: DrillReport.Measurement.Kind {
    switch kind {
    case .ping: .ping
    case .tcp: .tcp
    case .http: .http
    }
  }

  var period: Duration {
    switch kind {
    case .ping: .milliseconds(5)
    case .tcp: .milliseconds(10)
    case .http: .milliseconds(50)
    }
  }

  var description: String { "\(word) \(port.map { "\(Endpoint(address: address, port: $0))" } ?? "\(address)")" }
}
