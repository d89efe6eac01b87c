// The waits of threads that are no event loop.

import Base
import Glibc

extension Backoff {
  /// Sleeps until the next start is due.
  package mutating func pause(afterLife life: Duration) {
    usleep(UInt32(clamping: delay(afterLife: life).nanoseconds / 1_000))
  }
}

extension [pollfd] {
  /// Calls poll(2), but never fails at once, which would make the caller's loop spin. The kernel refuses more entries
  /// than the process may open files, so they are then asked one by one after a pause.
  ///
  /// - Parameter milliseconds: The longest wait, or -1 for no limit. The call may return earlier with nothing ready.
  package mutating func wait(milliseconds: Int32 = -1) {
    let entries = nfds_t(count)
    guard poll(&self, entries, milliseconds) < 0 else { return }
    if errno != EINTR, milliseconds != 0 { usleep(10_000) }
    for index in indices {
      var entry: pollfd = self[index]
      self[index].revents = poll(&entry, 1, 0) > 0 ? entry.revents : 0
    }
  }

  /// Waits until a descriptor is ready or the deadline passes.
  package mutating func wait(until deadline: Instant) {
    let milliseconds: Int64 = (Swift.max((deadline - BootClock.now).nanoseconds, 0) + 999_999) / 1_000_000
    wait(milliseconds: Int32(clamping: milliseconds))
  }
}

/// Waits for one descriptor like `[pollfd].wait`, and returns whether it is ready or has hung up.
@discardableResult
package func waitForEvent(on descriptor: Int32, _ events: Int32 = POLLIN, milliseconds: Int32 = -1) -> Bool {
  var polls: [pollfd] = [pollfd(fd: descriptor, events: Int16(events), revents: 0)]
  polls.wait(milliseconds: milliseconds)
  return polls[0].revents != 0
}
