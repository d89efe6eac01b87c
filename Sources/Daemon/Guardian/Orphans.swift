// What process 1 of a container owes to others: a process whose parent has ended becomes its child, and takes up a
// place in the process table until process 1 has asked how it ended.

import Glibc

/// Processes that checks and hooks have left behind.
enum Orphans {
  /// Whether this process gets them (pid_namespaces(7)).
  static let areOurs = getpid() == 1

  /// Collects those that have ended. Does not wait.
  ///
  /// - Parameter agent: A child whose end counts, and is learnt elsewhere.
  static func collect(except agent: pid_t?) {
    while let pid = endedChild, pid != agent {
      var status: Int32 = 0
      guard waitpid(pid, &status, WNOHANG) == pid else { return }
    }
  }

  /// A child that has ended and can still be asked how.
  private static var endedChild: pid_t? {
    var information = siginfo_t()
    guard waitid(P_ALL, 0, &information, WEXITED | WNOHANG | WNOWAIT) == 0 else { return nil }
    let pid = information._sifields._sigchld.si_pid
    return pid > 0 ? pid : nil
  }
}
