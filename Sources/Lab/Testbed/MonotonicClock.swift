// All threads of the drill use CLOCK_MONOTONIC, so that the times of the client and of the observers can be compared.

import Base
import Glibc

/// Reads and waits on CLOCK_MONOTONIC.
package enum MonotonicClock {
  /// The present moment.
  package static var now: Instant {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
  }

  /// Sleeps until a moment; returns at once when it has passed.
  package static func sleep(until moment: Instant) {
    var time = timespec(
      tv_sec: Int(moment.nanoseconds / 1_000_000_000),
      tv_nsec: Int(moment.nanoseconds % 1_000_000_000)
    )
    while clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nil) == EINTR {}
  }

  /// Sleeps for a while.
  package static func sleep(for span: Duration) {
    sleep(until: now + span)
  }

  /// Looks again and again whether a condition holds, and stops when it does or when time is up.
  ///
  /// - Returns: Whether the condition came to hold.
  package static func wait(
    atMost timeout: Duration,
    every pause: Duration = .milliseconds(5),
    until condition: () throws -> Bool
  ) rethrows -> Bool {
    let deadline = now + timeout
    while try !condition() {
      if now >= deadline { return false }
      sleep(for: pause)
    }
    return true
  }
}

/// Polls until a state is reached, and throws if that takes more than five seconds.
package func waitUntil(_ state: String, _ isReached: () throws -> Bool) throws {
  guard try MonotonicClock.wait(atMost: .seconds(5), every: .milliseconds(1), until: isReached) else {
    throw DrillError("wait until", state, "not reached within 5 s")
  }
}

extension Duration {
  /// The duration in milliseconds, fractions included.
  package var milliseconds: Double { Double(nanoseconds) / 1_000_000 }
}
