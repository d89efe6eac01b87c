// Threads beside the event loops: for what waits in the kernel, or may hang there.

import Glibc

/// Threads that are never waited for.
package enum SideThread {
  /// Starts one; false when the system has no thread to give.
  @discardableResult
  package static func start(_ body: @escaping @Sendable () -> Void) -> Bool {
    let box = Unmanaged.passRetained(ThreadBody(body))
    var thread = pthread_t()
    let code = pthread_create(
      &thread,
      nil,
      { pointer in
        guard let pointer else { return nil }
        Unmanaged<ThreadBody>.fromOpaque(pointer).takeRetainedValue().body()
        return nil
      },
      box.toOpaque()
    )
    if code == 0 { pthread_detach(thread) } else { box.release() }
    return code == 0
  }

  /// Gives the calling thread the ordinary policy. It has inherited that of its creator, which may be real-time.
  package static func leaveRealtime() {
    var ordinary = sched_param()
    pthread_setschedparam(pthread_self(), SCHED_OTHER, &ordinary)
  }

  private final class ThreadBody: Sendable {
    let body: @Sendable () -> Void
    init(_ body: @escaping @Sendable () -> Void) { self.body = body }
  }
}
