// When a router restarts, the nodes lose their BGP sessions within moments and get them back one by one. A move for
// that would reset connections that outlive the restart, so a master without a session waits a little before it hands
// over.

import Base

/// The grace period in which a master without a BGP session keeps its group although another node has one.
enum BGPSessionGrace: Hashable, Codable, Sendable {
  /// This node has a BGP session for every VIP.
  case unneeded
  /// This node lacks BGP sessions, but no other node can announce more of the VIPs.
  case shared
  case until(Instant)

  /// How long a master that has lost its BGP sessions waits for peers to report the same loss.
  private static let afterLoss: Duration = .milliseconds(100)
  /// How long this node's speaker gets to reconnect to a router after another node's speaker has. Its SYNs are up to 3
  /// s apart.
  private static let afterReturn: Duration = .milliseconds(3500)

  /// - Parameter unrouted: The number of VIPs for which this node has no BGP session.
  mutating func review(unrouted: Int, _ peers: PeerTable, _ context: Context) {
    guard unrouted > 0 else { return self = .unneeded }
    let hasBetterPeer: Bool = peers.indices.contains { node in
      peers.report(of: node, context).map { $0.priority > 0 && $0.unrouted < UInt16(clamping: unrouted) } ?? false
    }
    switch self {
    case _ where !hasBetterPeer: self = .shared
    case .unneeded: self = .until(context.now + Self.afterLoss + context.roundTrip * 2)
    case .shared: self = .until(context.now + Self.afterReturn)
    case .until: break
    }
  }

  /// When the grace period ends; nil unless another node can announce more of the VIPs.
  var end: Instant? { if case .until(let end) = self { end } else { nil } }
}
