// Starts that must not fail on a host without free processes or descriptors.

import Base
import NIOCore
import NIOPosix

extension NIOThreadPool {
  /// A pool with one running thread. NIO aborts the process if it cannot start a thread, so no pool starts on first use.
  static func started() -> NIOThreadPool {
    let pool = NIOThreadPool(numberOfThreads: 1)
    pool.start()
    return pool
  }
}

extension EventLoop {
  /// Calls `attempt` now, and again with a backoff until it returns true. Call it on this loop.
  func retry(_ backoff: Backoff = .brief, _ attempt: @escaping () -> Bool) {
    guard !attempt() else { return }
    var next: Backoff = backoff
    let delay = TimeAmount(next.delay(afterLife: .zero))
    assumeIsolated().scheduleTask(in: delay) { [next] in self.retry(next, attempt) }
  }
}
