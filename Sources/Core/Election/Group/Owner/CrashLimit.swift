// No timeout helps an agent that keeps crashing, and each crash costs the clients two moves. The successor counts them,
// because a killed agent remembers nothing.

import Base

/// Counts the agent crashes after which this node took the group over, and bars a node that crashes too often.
package struct CrashLimit: Hashable, Codable, Sendable {
  private struct Death: Hashable, Codable {
    let node: WireID
    let time: Instant
  }

  private var deaths: [Death] = []
  /// The old master whose agent has either died or hung. It counts as a crash only once that agent has restarted.
  private var suspect: WireID?
  /// The node that has crashed too often, and may not preempt this master.
  private(set) var barred: WireID?
  /// When the barred node may preempt again; nil while that node is not heard.
  private var barEnds: Instant?

  /// The number of crashes within `window` that bars a node and makes the failover final.
  package static let deaths: Int = 3
  /// The period in which crashes are counted. A barred node must also be heard this long without a break to preempt.
  package static let window: Duration = .seconds(300)

  mutating func noteTakeover(from node: Int?, _ peers: PeerTable, _ context: Context) {
    suspect = node.flatMap { context.peers[$0].death == .obituary || peers[$0].hasRestarted ? context.ids[$0] : nil }
  }

  /// Counts a crash once the old master's agent has restarted. Lifts the bar when its time is up or this node is no
  /// longer master.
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
