// Batches work while the consumer is busy: a thousand changes cost little more than one, and a single one never waits.

import Synchronization

/// A thread-safe queue whose consumer takes all waiting elements at once.
final class BatchQueue<Element: Sendable>: Sendable {
  private let elements = Mutex<[Element]>([])

  /// - Returns: Whether the queue was empty, so that the caller must schedule `takeAll`.
  func add(_ element: Element) -> Bool {
    elements.withLock { elements in
      elements.append(element)
      return elements.count == 1
    }
  }

  /// Removes and returns all elements, oldest first.
  func takeAll() -> [Element] {
    elements.withLock { elements in
      defer { elements = [] }
      return elements
    }
  }
}
