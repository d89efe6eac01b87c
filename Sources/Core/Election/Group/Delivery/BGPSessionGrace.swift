// When a router restarts, the nodes lose their BGP sessions within moments and get them back one by one. A move for
// that would reset connections that outlive the restart, so a master without a session waits a little before it hands
// over.

import Base

/// How long a node without a BGP session keeps its group from one that has a session.
enum BGPSessionGrace: Hashable, Codable, Sendable {
  /// This node has its sessions.
  case unneeded
  /// No other node is better off.
  case shared
  case until(Instant)

  /// The time in which peers report that they have lost their sessions too.
  private static let afterLoss: Duration = .milliseconds(100)
  /// The time in which this node's speaker reaches a router that another node's has reached. Its SYNs are up to 3 s
  /// apart.
  private static let afterReturn: Duration = .milliseconds(3500)

  /// - Parameter unrouted: How many VIPs this node has no session for.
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

  /// Nil unless another node is better off.
  var end: Instant? { if case .until(let end) = self { end } else { nil } }
}
