// Brings one peer up to date with the server drains. Each is repeated until the peer has sent the same revision, so lost
// heartbeats and a peer that does not have the server yet need no rule of their own.

import Base
import Heartbeats

/// The drains that one peer is known to have, and those that it is still to be sent.
struct PeerDrains {
  private let peer: String
  /// The highest revision that the peer has sent, by server.
  private var known: [UInt64: UInt64] = [:]
  /// The servers for which the peer awaits a reply.
  private var asked: Set<UInt64> = []
  /// The servers to send notes about, in turn.
  private var queue: [UInt64] = []

  init(of peer: String, _ orders: [UInt64: DrainOrder]) {
    self.peer = peer
    review(orders)
  }

  var isUpToDate: Bool { queue.isEmpty }

  func has(_ order: DrainOrder, of server: UInt64) -> Bool { known[server, default: 0] >= order.revision }

  /// Call it whenever this node's orders have changed.
  mutating func review(_ orders: [UInt64: DrainOrder]) {
    let due: Set<UInt64> = Set(orders.filter { isDue($0.value, of: $0.key) }.keys)
    let new: [UInt64] = due.subtracting(queue).sorted()
    // Running drains go first, since there may be many more that have ended.
    queue =
      new.filter { orders[$0]?.drain != nil } + new.filter { orders[$0]?.drain == nil } + queue.filter(due.contains)
  }

  /// A reply waits until this node has applied the peer's revision, since it is the confirmation.
  private func isDue(_ order: DrainOrder, of server: UInt64) -> Bool {
    guard has(order, of: server) else { return order.peers.contains(peer) }
    return asked.contains(server) && order.revision == known[server]
  }

  /// Returns the next notes to send.
  mutating func take(atMost count: Int, of orders: [UInt64: DrainOrder], at now: Instant) -> [ServerDrainNote] {
    let servers: [UInt64] = Array(queue.prefix(max(count, 0)))
    queue.removeFirst(servers.count)
    var notes: [ServerDrainNote] = []
    for server in servers {
      guard let order = orders[server] else { continue }
      let isReply: Bool = has(order, of: server)
      asked.remove(server)
      if !isReply { queue.append(server) }
      notes.append(
        ServerDrainNote(server: server, revision: order.revision, left: order.left(at: now), isReply: isReply)
      )
    }
    return notes
  }

  mutating func hear(_ notes: [ServerDrainNote], _ orders: [UInt64: DrainOrder]) {
    for note in notes {
      known[note.server] = max(known[note.server, default: 0], note.revision)
      if !note.isReply { asked.insert(note.server) }
    }
    review(orders)
  }
}
