// The key IDs of peers' heartbeats that failed authentication. Anybody can forge them, so only the status uses this.

import Base

struct RefusedKeys {
  private let nodes: [WireID]
  private var latest: [WireID: (key: UInt8, at: Instant)] = [:]

  /// How long a refusal is remembered. This is longer than the heartbeat interval of a witness.
  private static let memory: Duration = .seconds(10)

  /// - Parameter nodes: Nothing is remembered of other senders.
  init(nodes: [WireID]) { self.nodes = nodes }

  mutating func note(_ key: UInt8, of sender: WireID, at now: Instant) {
    if nodes.contains(sender) { latest[sender] = (key, now) }
  }

  mutating func forget(_ sender: WireID) {
    if !latest.isEmpty { latest[sender] = nil }
  }

  func key(of sender: WireID, at now: Instant) -> UInt8? {
    latest[sender].flatMap { now - $0.at < Self.memory ? $0.key : nil }
  }
}
