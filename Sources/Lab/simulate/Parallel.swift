// Histories are independent, so they run on all processors.

import Dispatch
import Synchronization

extension Array where Element: Sendable {
  func mapInParallel<Value: Sendable>(_ transform: @Sendable (Element) -> Value) -> [Value] {
    let results = Mutex<[Value?]>(map { _ in nil })
    DispatchQueue.concurrentPerform(iterations: count) { index in
      let result: Value = transform(self[index])
      results.withLock { $0[index] = result }
    }
    return results.withLock { $0.compactMap(\.self) }
  }
}
