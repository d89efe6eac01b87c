// Limits the number of concurrent probe attempts; the rest wait in a FIFO queue.
//
// The cap matters when services hang, or when an agent starts and asks them all: each attempt holds a connection until
// its time is up. No probe is queued twice, so none starves.

import NIOCore

/// A counting semaphore for probe attempts. Confined to one event loop.
final class ConcurrencyLimiter {
  /// The maximum number of concurrent attempts.
  private(set) var limit: Int
  private(set) var underWay = 0
  /// The total number of attempts that had to be queued.
  private(set) var heldBack = 0
  private var isAdmitting = false
  private var queue = CircularBuffer<(who: ObjectIdentifier, begin: () -> Void)>()

  init(limit: Int) {
    self.limit = limit
  }

  var waiting: Int { queue.count }

  /// Changes the limit. Running attempts are not cancelled.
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

  /// Releases the slot of a finished attempt, and starts the next queued attempt.
  func finish() {
    underWay -= 1
    admit()
  }

  /// Removes the caller's request from the queue.
  func withdraw(_ who: AnyObject) {
    queue.removeAll { $0.who == ObjectIdentifier(who) }
  }

  private func admit() {
    // An attempt may finish inside `begin` and re-enter this function. The outer call's loop then uses the freed slot.
    guard !isAdmitting else { return }
    isAdmitting = true
    defer { isAdmitting = false }
    while underWay < limit, let next = queue.popFirst() {
      underWay += 1
      next.begin()
    }
  }
}
