import Synchronization

/// Takes what comes back on any thread, in its order.
final class Collector<Value: Sendable>: Sendable {
  private let values = Mutex<[Value]>([])
  var all: [Value] { values.withLock { $0 } }

  @Sendable func take(_ value: Value) { values.withLock { $0.append(value) } }
}
