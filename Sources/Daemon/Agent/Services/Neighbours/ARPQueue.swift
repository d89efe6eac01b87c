// Holds the ARP frames of announcements and conflict checks until the `ARPBudget` has room for them.

import Base

/// The frames that wait, in order. A frame that waits already is not added again, which bounds the queue.
struct ARPQueue {
  enum Kind: CaseIterable {
    /// The two forms of gratuitous ARP.
    case request, reply
    /// Asks whether another host has the address.
    case probe
  }

  struct Frame: Hashable {
    let kind: Kind
    let address: VirtualAddress
    let group: WireID
  }

  private var waiting: [Frame] = []

  var isEmpty: Bool { waiting.isEmpty }

  /// Every address gets the first kind of frame before any gets the second.
  mutating func add(_ kinds: [Kind], for addresses: [VirtualAddress], of group: WireID) {
    let frames: [Frame] = kinds.flatMap { kind in addresses.map { Frame(kind: kind, address: $0, group: group) } }
    waiting = (waiting + frames).uniqued()
  }

  /// Removes the frames that may leave now, and counts them.
  mutating func take(within budget: ARPBudget, at now: Instant) -> [Frame] {
    var frames: [Frame] = []
    while !waiting.isEmpty, budget.hasRoom(for: .announcement, at: now) {
      budget.note(.announcement, at: now)
      frames.append(waiting.removeFirst())
    }
    return frames
  }

  /// Forgets addresses that are about to leave this host.
  mutating func remove(_ addresses: [VirtualAddress]) { waiting.removeAll { addresses.contains($0.address) } }
}
