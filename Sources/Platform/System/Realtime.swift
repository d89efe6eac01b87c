// Being in time on a busy host: the two threads on the heartbeat path run before all ordinary ones. That needs a
// privilege; without it the agent works, and says so.

import CLinux
import Glibc

/// Real-time scheduling.
package enum Realtime {
  /// The priority among SCHED_FIFO threads, 1 to 99: above ordinary services, below the kernel's own at 50 and more.
  package static let priority: Int32 = 40

  /// Has the calling thread run under SCHED_FIFO (sched(7)); what it starts falls back to normal.
  ///
  /// - Returns: The cause when it was refused.
  package static func raiseThread() -> String? {
    limitRuns()
    let thread = thread_number()
    do throws(Errno) {
      do throws(Errno) { try raise(thread: thread) } catch {
        guard error.code == EPERM, HelperLink.isThere else { throw error }
        _ = try HelperLink.ask(.raise(thread: thread))
      }
      return nil
    } catch {
      return "SCHED_FIFO: \(error); raise LimitRTPRIO or grant CAP_SYS_NICE, and give the service's control "
        + "group a real-time budget"
    }
  }

  /// Has a thread run under SCHED_FIFO, of this process or another one.
  package static func raise(thread: pid_t) throws(Errno) {
    var parameters = sched_param()
    parameters.sched_priority = priority
    guard sched_setscheduler(thread, SCHED_FIFO | SCHED_RESET_ON_FORK, &parameters) == 0 else { throw .current }
  }

  /// How long a real-time thread may run without ever sleeping. Ten thousand IPv6 addresses take the kernel almost as long.
  package static let longestRun: Duration = .seconds(30)

  /// Has the kernel end this process when a real-time thread of it runs on and on (setrlimit(2), RLIMIT_RTTIME): on a
  /// host with one processor no other process would get to do that.
  private static func limitRuns() {
    let microseconds = rlim_t(longestRun.components.seconds * 1_000_000)
    var limit = rlimit(rlim_cur: microseconds, rlim_max: microseconds)
    setrlimit(Int32(__RLIMIT_RTTIME.rawValue), &limit)
  }
}
