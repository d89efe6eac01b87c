// The process at the other end of the channel. Either may be the other's parent, and only a parent is told by the
// kernel how a child ended; and only as long as the kinship lasts is the number certain to be the same process.

import Glibc
import Supervision
import System

/// An agent as its guardian knows it, or a guardian as its agent does.
package struct PeerProcess: Hashable, Sendable {
  /// Its process id.
  package let pid: pid_t
  /// Whether this process started it, or was started by it.
  private let isChild: Bool

  private init(pid: pid_t, isChild: Bool) {
    self.pid = pid
    self.isChild = isChild
  }

  /// A process that was just started.
  package static func child(_ pid: pid_t) -> PeerProcess { PeerProcess(pid: pid, isChild: true) }
  /// The process that started this one, and made the channel for that. It may be dead by now, and another process be
  /// the parent, such as init.
  package static func parent(over channel: Channel) -> PeerProcess {
    PeerProcess(pid: channel.maker, isChild: false)
  }

  /// Safe against PID reuse: an unreaped child keeps its PID, and a dead parent no longer matches getppid(2).
  package func signal(_ number: Int32) {
    if isChild || getppid() == pid { kill(pid, number) }
  }

  /// Waits for its end, which its end of the channel has announced; kills it when it takes longer than a second.
  ///
  /// - Parameter isPatient: Whether to wait that long even for a process of which only a thread on a slow disk is left.
  package func collect(isPatient: Bool = false) -> End {
    if let end = awaitEnd(isPatient) { return end }
    signal(SIGKILL)
    return awaitEnd(isPatient) ?? .unknown
  }

  private func awaitEnd(_ isPatient: Bool) -> End? {
    for milliseconds in 1...Self.timeout {
      if let end { return end }
      if !isPatient, milliseconds.isMultiple(of: 100), RunningProcess.isStuckExiting(pid) { return .unknown }
      usleep(1_000)
    }
    return end
  }

  /// How it ended; nil while it has not.
  private var end: End? {
    guard isChild else { return getppid() == pid ? nil : .unknown }
    var status: Int32 = 0
    switch waitpid(pid, &status, WNOHANG) {
    case 0: return nil
    case pid: return End(waitStatus: status)
    default: return errno == EINTR ? nil : .unknown
    }
  }

  /// In milliseconds.
  private static let timeout = 1_000
}
