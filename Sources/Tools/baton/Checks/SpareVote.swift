// Decides whether the quorum can spare a node that is about to be rebooted.

import Control

/// A node's vote, as one status shows it.
struct SpareVote {
  let node: String
  let status: StatusReport

  /// Why a group needs the vote; nil if none does.
  var obstacle: String? {
    let leaving: Set<String> = status.nodesInMaintenance.subtracting([node])
    guard let group = status.groups.first(where: { $0.needsVote(of: node, leaving: leaving) }) else { return nil }
    let text: String = "\(group.name) has no majority without the vote of \(node)"
    guard !group.needsVote(of: node) else { return text }
    let names: String = leaving.sorted().joined(separator: " and ")
    return "\(text), because \(names) \(leaving.count == 1 ? "is" : "are") in maintenance and may stop at any time; "
      + "run `baton maintenance off` there first"
  }

  /// Whether every running voter has sent a heartbeat within this time. Two nodes that enter maintenance at once would
  /// otherwise each count on the other.
  func isCurrent(within span: Duration) -> Bool {
    guard status.groups.contains(where: { $0.votes?.inForce == true }) else { return true }
    return status.nodes.allSatisfy { (peer: NodeReport) -> Bool in
      guard peer.state == .alive || peer.state == .suspect, let age = peer.lastHeardMilliseconds else { return true }
      let transit: Int64 = peer.paths.compactMap(\.roundTripMicroseconds).max() ?? 0
      // The age is rounded down.
      return Duration.milliseconds(age + 1) + Duration.microseconds(transit) <= span
    }
  }
}
