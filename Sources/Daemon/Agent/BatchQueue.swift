// Batches work while the consumer is busy: a thousand changes cost little more than one, and a single one never waits.

import Synchronization

/// Any thread may use it.
final class BatchQueue<Element: Sendable>: Sendable {
  private let elements = Mutex<[Element]>([])

  /// Adds one.
  ///
  /// - Returns: Whether the queue was empty, so that the caller must schedule `takeAll`.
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
