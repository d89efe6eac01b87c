// Threads beside the event loops: for what waits in the kernel, or may hang there.

import Base
import Glibc
import Synchronization

/// Threads that are never waited for.
package enum SideThread {
  /// The children for which there was no thread to wait.
  private static let unreaped = Mutex<[pid_t]>([])

  /// Starts a thread, and returns false if the system has none to give.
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

  /// Starts a thread, and waits for as long as the system has none to give. Only a starting program may wait like that.
  package static func insist(_ body: @escaping @Sendable () -> Void) {
    var backoff: Backoff = .brief
    while !start(body) {
      if backoff.restarts == 1, StandardErrorLog.hasRoom {
        _ = try? WholeFile.write("no thread can be started; waiting for a free process\n".utf8, to: STDERR_FILENO)
      }
      backoff.pause(afterLife: .zero)
    }
  }

  /// Reaps a child without waiting for its end. If there is no thread for that, a later call reaps it.
  package static func reap(_ child: pid_t) {
    let isAwaited: Bool = start { while waitpid(child, nil, 0) < 0 && errno == EINTR {} }
    unreaped.withLock { (children: inout [pid_t]) in
      if !isAwaited { children.append(child) }
      children.removeAll { waitpid($0, nil, WNOHANG) != 0 }
    }
  }

  private final class ThreadBody: Sendable {
    let body: @Sendable () -> Void
    init(_ body: @escaping @Sendable () -> Void) { self.body = body }
  }
}
