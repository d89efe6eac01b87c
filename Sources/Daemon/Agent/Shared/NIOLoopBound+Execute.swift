// Lets other threads hand their results to an object that lives on an event loop.

import NIOCore

extension NIOLoopBound {
  /// Schedules `work` with the value on the value's event loop. Any thread may call this.
  func execute(_ work: @escaping @Sendable (Value) -> Void) {
    eventLoop.execute { work(value) }
  }
}
