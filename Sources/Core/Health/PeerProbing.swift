// Probing a service from other nodes. A service may look healthy locally while no other host reaches it (a firewall, a
// wrong listen address), or unhealthy locally while others are served (a fault of loopback or the local resolver). So
// each node can run the same probe against its peers' services, and report the verdicts to them.
//
// A peer's report counts only while that peer is alive and in contact. A node without peers uses its own verdict.

import Base

/// When a service that peers also probe counts as unhealthy.
package enum PeerRule: String, Hashable, Sendable, CaseIterable, Codable {
  /// The service is unhealthy if the local probe fails and so does that of every peer that has a verdict.
  case both
  /// The service is unhealthy if the local probe fails, or if that of every peer that has a verdict fails.
  case either

  /// Combines the local verdict on a service with the peers' verdicts. The result is unknown while the local verdict
  /// is, so a starting node always waits for its own probe.
  package func judge(own: RiseFall.State, reports: some Sequence<ProbeVerdict>) -> RiseFall.State {
    let said = reports.filter { $0 != .unknown }
    guard own != .unknown, !said.isEmpty else { return own }
    let isReached = said.contains(.passed)
    let isUnhealthy =
      switch self {
      case .both: own == .failing && !isReached
      case .either: own == .failing || !isReached
      }
    return isUnhealthy ? .failing : .passing
  }
}

/// The verdicts that this node and one peer have on each other's service, for one probe.
package struct PeerFindings: Hashable, Codable, Sendable {
  package let node: String
  /// This node's verdict on the peer's service.
  package internal(set) var judgement: RiseFall
  /// The peer's verdict on this node's service; unknown if the peer has none or is not in contact.
  package internal(set) var word: ProbeVerdict = .unknown
}

extension ProbeSpecification.Kind {
  /// The IP address and port that the probe contacts. Nil for a Unix socket, a program or a probe that watches the
  /// host.
  package var endpoint: Endpoint? {
    switch self {
    case .tcp(let probe): probe.target.endpoint
    case .redis(let probe): probe.target.endpoint
    case .postgres(let probe): probe.target.endpoint
    case .mysql(let probe): probe.target.endpoint
    case .grpc(let probe): probe.target.endpoint
    case .http(let probe): probe.listener.endpoint
    case .udp(let probe): probe.endpoint
    case .dns(let probe): probe.endpoint
    case .exec, .watch: nil
    }
  }

  /// Returns a copy that probes the same port at another IP address. A probe without an address is returned unchanged.
  package func moved(to address: IPAddress) -> Self {
    guard let port = endpoint?.port else { return self }
    let endpoint = Endpoint(address: address, port: port)
    switch self {
    case .tcp(var probe):
      probe.target = .endpoint(endpoint)
      return .tcp(probe)
    case .redis(var probe):
      probe.target = .endpoint(endpoint)
      return .redis(probe)
    case .postgres(var probe):
      probe.target = .endpoint(endpoint)
      return .postgres(probe)
    case .mysql(var probe):
      probe.target = .endpoint(endpoint)
      return .mysql(probe)
    case .grpc(var probe):
      probe.target = .endpoint(endpoint)
      return .grpc(probe)
    case .http(var probe):
      probe.endpoint = endpoint
      return .http(probe)
    case .udp(var probe):
      probe.endpoint = endpoint
      return .udp(probe)
    case .dns(var probe):
      probe.endpoint = endpoint
      return .dns(probe)
    case .exec, .watch: return self
    }
  }
}
