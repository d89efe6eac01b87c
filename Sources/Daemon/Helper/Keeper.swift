// Without a service manager, the keeper replaces a helper that dies or hangs. No other process has the rights for that.

import Base
import CLinux
import Glibc
import System

package enum Keeper {
  /// How many of the helper's signs of life may be missing in a row. They are counted, not timed, because the whole host
  /// may have stalled.
  private static let mostMissed: Int = 5

  /// Forks one helper after the other, and exits with the last. Call it while there is one thread.
  ///
  /// - Parameter lifeline: A socket that hangs up when agent and guardian are both gone, or -1.
  /// - Returns: Only in a helper, the function with which it gives a sign of life.
  package static func run(lifeline: Int32) -> @Sendable () -> Void {
    set_thread_name("baton-keeper")
    let signs: Int32 = eventfd(0, O_CLOEXEC | O_NONBLOCK)
    var backoff: Backoff = .brief
    while true {
      let began: Instant = BootClock.now
      let helper: pid_t = fork_process()
      if helper == 0 { return { _ = eventfd_write(signs, 1) } }
      if helper > 0 {
        let status: Int32 = watch(helper, signs: signs, lifeline: lifeline)
        // The low bits are zero if no signal has ended it (wait(2)).
        if status & 0x7f == 0 { _exit(status >> 8 & 0xff) }
      }
      if waitForEvent(on: lifeline, 0, milliseconds: 0) { _exit(0) }
      backoff.pause(afterLife: BootClock.now - began)
    }
  }

  /// Waits for the helper's end, kills it if it hangs, and returns its wait status.
  private static func watch(_ helper: pid_t, signs: Int32, lifeline: Int32) -> Int32 {
    let end: Int32 = open_process(helper)
    defer { close(end) }
    var polls: [pollfd] = [
      pollfd(fd: end, events: Int16(POLLIN), revents: 0), pollfd(fd: lifeline, events: 0, revents: 0),
    ]
    var (status, missed): (Int32, Int) = (0, 0)
    var checkAt: Instant = BootClock.now + HelperProcess.signInterval
    while waitpid(helper, &status, WNOHANG) == 0 {
      if polls[1].revents != 0 {
        // A stopped helper could not end by itself.
        kill(helper, SIGCONT)
        polls[1] = pollfd(fd: -1, events: 0, revents: 0)
      }
      if BootClock.now >= checkAt {
        var count: eventfd_t = 0
        missed = eventfd_read(signs, &count) < 0 && errno == EAGAIN ? missed + 1 : 0
        if missed >= mostMissed { kill(helper, SIGKILL) }
        checkAt = BootClock.now + HelperProcess.signInterval
      }
      polls.wait(until: checkAt)
    }
    return status
  }
}
