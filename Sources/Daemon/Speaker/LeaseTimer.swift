// The lease as a timerfd, which the agent sets and the speaker watches. A renewal is one system call that cannot block,
// passes through no queue or thread, and wakes no process.

import Base
import CLinux
import Glibc
import System

/// A timer that two processes share. It has run out until it is first set.
package final class LeaseTimer: Sendable {
  /// Readable from expiry until the timer is set again. It is polled, never read.
  package var descriptor: Int32 { owner.number }
  private let owner: OwnedDescriptor

  package init(owning descriptor: Int32) { owner = OwnedDescriptor(owning: descriptor) }

  package convenience init() throws(SystemError) {
    let number: Int32 = timerfd_create(CLOCK_BOOTTIME, O_CLOEXEC | O_NONBLOCK)
    guard number >= 0 else { throw .last("make the BGP speaker's timer") }
    self.init(owning: number)
    set(until: Instant(nanoseconds: 0))
  }

  package func set(until end: Instant) {
    // Zero would disarm the timer.
    let (seconds, rest) = max(end.nanoseconds, 1).quotientAndRemainder(dividingBy: 1_000_000_000)
    var time = itimerspec(
      it_interval: timespec(),
      it_value: timespec(tv_sec: Int(seconds), tv_nsec: Int(rest))
    )
    timerfd_settime(descriptor, Int32(TFD_TIMER_ABSTIME), &time, nil)
  }

  package var hasRunOut: Bool {
    var look = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&look, 1, 0) > 0
  }
}
