// Starts that must not fail on a host without free processes or descriptors.

import Base
import NIOCore

extension EventLoop {
  /// Calls `attempt` now, and again with a backoff until it returns true. Call it on this loop.
  func retry(_ backoff: Backoff = .brief, _ attempt: @escaping () -> Bool) {
    guard !attempt() else { return }
    var next: Backoff = backoff
    let delay = TimeAmount(next.delay(afterLife: .zero))
    assumeIsolated().scheduleTask(in: delay) { [next] in self.retry(next, attempt) }
  }
}
