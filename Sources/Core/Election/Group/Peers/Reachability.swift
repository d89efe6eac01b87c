import Heartbeats

/// How well routers can reach one group on one node.
struct Reachability: Hashable, Codable, Sendable {
  /// The number of VIPs that have no BGP session for their address family.
  var unrouted: Int = 0
  var bgpSessions: BGPSessionRecord?

  /// The sort key for comparing nodes by their BGP sessions. Lower is better.
  var order: (Int, Int) { (unrouted, bgpSessions?.deficit ?? 0) }

  func isBehind(_ other: Reachability) -> Bool {
    unrouted == other.unrouted ? bgpSessions?.isBehind(other.bgpSessions) == true : unrouted > other.unrouted
  }

  /// Returns the message that refuses a manual handover to `node`, whose BGP sessions are worse than those of `other`.
  func refusal(toMove group: String, to node: String, ratherThan other: String) -> String {
    let lack: String =
      unrouted > 0 ? "has no BGP session to announce \(group)" : "has fewer of its BGP sessions than \(other)"
    return "\(node) \(lack); `baton status` on \(node) says why"
  }
}
