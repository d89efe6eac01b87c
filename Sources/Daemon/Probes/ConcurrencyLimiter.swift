// Limits the number of concurrent probe attempts; the rest wait in a FIFO queue.
//
// The cap matters when services hang, or when an agent starts and asks them all: each attempt holds a connection until
// its time is up. No probe is queued twice, so none starves.

import NIOCore

/// The turns of all probes. Lives on one event loop.
final class ConcurrencyLimiter {
  /// How many may be under way.
  private(set) var limit: Int
  private(set) var underWay = 0
  /// How often an attempt had to wait.
  private(set) var heldBack = 0
  private var isAdmitting = false
  private var queue = CircularBuffer<(who: ObjectIdentifier, begin: () -> Void)>()

  init(limit: Int) {
    self.limit = limit
  }

  var waiting: Int { queue.count }

  /// Changes the limit; turns under way are not taken back.
  func setLimit(_ limit: Int) {
    self.limit = limit
    admit()
  }

  /// Calls `begin` once a slot is free. The caller must call `finish` afterwards, and not request again while queued.
  func request(_ who: AnyObject, _ begin: @escaping () -> Void) {
    guard underWay >= limit else {
      underWay += 1
      return begin()
    }
    heldBack += 1
    queue.append((ObjectIdentifier(who), begin))
  }

  /// Gives back a turn that was begun.
  func finish() {
    underWay -= 1
    admit()
  }

  /// Leaves the queue.
  func withdraw(_ who: AnyObject) {
    queue.removeAll { $0.who == ObjectIdentifier(who) }
  }

  private func admit() {
    // A turn may end before `begin` returns; the loop below sees it.
    guard !isAdmitting else { return }
    isAdmitting = true
    defer { isAdmitting = false }
    while underWay < limit, let next = queue.popFirst() {
      underWay += 1
      next.begin()
    }
  }
}
