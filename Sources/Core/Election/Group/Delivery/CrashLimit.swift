// No timeout helps an agent that keeps crashing, and each crash costs the clients two moves. The successor counts them,
// because a killed agent remembers nothing.

import Base

/// The deaths of the agents that this node has taken the group from, and the node that has had too many.
package struct CrashLimit: Hashable, Codable, Sendable {
  private struct Death: Hashable, Codable {
    let node: WireID
    let time: Instant
  }

  private var deaths: [Death] = []
  /// The old master whose agent has died or hangs. Only its restart tells which.
  private var suspect: WireID?
  /// The node that may not take the group from this one.
  private(set) var barred: WireID?
  /// When that ends; nil while the node is not heard.
  private var barEnds: Instant?

  /// So many deaths within the window make the failover final.
  package static let deaths: Int = 3
  /// A barred node must also be heard for so long without a break before it may preempt again.
  package static let window: Duration = .seconds(300)

  mutating func noteTakeover(from node: Int?, _ peers: PeerTable, _ context: Context) {
    suspect = node.flatMap { context.peers[$0].death == .obituary || peers[$0].hasRestarted ? context.ids[$0] : nil }
  }

  /// Counts a death, or lifts the bar after its time or when this node is not master any more.
  ///
  /// - Returns: The node that has just been barred.
  mutating func review(isMaster: Bool, _ peers: PeerTable, _ pass: inout Pass) -> Int? {
    if !isMaster || pass.context.isDrilled { suspect = nil }
    var culprit: Int?
    if let id = suspect, let node = pass.context.ids.firstIndex(of: id), peers[node].hasRestarted {
      suspect = nil
      deaths = deaths.filter { pass.now - $0.time < Self.window } + [Death(node: id, time: pass.now)]
      if deaths.count(where: { $0.node == id }) >= Self.deaths { (barred, barEnds, culprit) = (id, nil, node) }
    }
    guard let barred else { return nil }
    if isMaster, let node = pass.context.ids.firstIndex(of: barred) {
      barEnds = pass.context.peers[node].isAlive ? barEnds ?? pass.now + Self.window : nil
      guard let barEnds, pass.wait(for: .damping, until: barEnds) == .over else { return culprit }
    }
    (self.barred, barEnds) = (nil, nil)
    pass.tellPeers()
    return nil
  }
}
