// Probing a service from other nodes. A service may look healthy locally while no other host reaches it (a firewall, a
// wrong listen address), or unhealthy locally while others are served (a fault of loopback or the local resolver). So
// each node can run the same probe against its peers' services, and report the verdicts to them.
//
// A peer's report counts only while that peer is alive and in contact. A node without peers uses its own verdict.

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
