import Base
import Health
import Settings

/// One question that the client repeats to one VIP.
struct ClientTarget: Hashable, Sendable, CustomStringConvertible {
  enum Kind: Hashable, Sendable {
    case ping
    case tcp(UInt16)
    case http(HTTPProbe)
  }

  let group: String
  let address: IPAddress
  let kind: Kind

  /// These limit the load on the service and on the client.
  static let mostAddresses: Int = 4
  static let mostAtOnce: Int = 32
  /// sshd and MySQL lock out a client that keeps connecting without logging in.
  private static let guardedPorts: [UInt16] = [22, 3306]

  static func all(of group: GroupSettings, ports named: [UInt16]) -> [ClientTarget] {
    var found: [UInt16] = []
    var requests: [Kind] = []
    for probe in group.probes {
      guard let port = probe.kind.endpoint?.port, !guardedPorts.contains(port) else { continue }
      switch probe.kind {
      case .udp, .dns, .mysql: continue
      // Other methods may change something.
      case .http(let http) where http.tls == nil && ["GET", "HEAD"].contains(http.method):
        if named.isEmpty || named.contains(port) { requests.append(.http(http)) }
      default: break
      }
      found.append(port)
    }
    let kinds: [Kind] = [.ping] + (named.isEmpty ? found : named).uniqued().map(Kind.tcp) + requests.prefix(1)
    let targets: [ClientTarget] = group.clientAddresses.filter { !$0.isLinkLocal }.prefix(mostAddresses).flatMap {
      address in
      kinds.map { ClientTarget(group: group.name, address: address, kind: $0) }
    }
    return Array(targets.prefix(mostAtOnce))
  }

  var port: UInt16? {
    switch kind {
    case .ping: nil
    case .tcp(let port): port
    case .http(let probe): probe.endpoint.port
    }
  }

  var word: String {
    switch kind {
    case .ping: "ping"
    case .tcp: "tcp"
    case .http: "http"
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
