// What piles up while somebody is busy is one piece of work for him. So a thousand changes at once cost little more than one,
// and a single one never waits for others.

import Synchronization

/// Things that wait until somebody takes all of them. Any thread may use it.
final class BatchQueue<Element: Sendable>: Sendable {
  private let elements = Mutex<[Element]>([])

  /// Adds one.
  ///
  /// - Returns: Whether it is the first, so that somebody has to be asked to take what is there.
  func add(_ element: Element) -> Bool {
    elements.withLock { elements in
      elements.append(element)
      return elements.count == 1
    }
  }

  /// Takes all, in order.
  func takeAll() -> [Element] {
    elements.withLock { elements in
      defer { elements = [] }
      return elements
    }
  }
}
