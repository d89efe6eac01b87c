// Starts the sandboxed prober and BGP speaker processes.

import CLinux
import Glibc
import Probes
import System

extension Program {
  func startProber() throws(Errno) -> StartedProber { try start(.prober, asking: .prober, with: nil) }

  /// - Parameter timer: The descriptor of the timer that expires with the lease.
  func startSpeaker(timer: Int32) throws(Errno) -> StartedProber { try start(.speaker, asking: .speaker, with: timer) }

  /// Starts a process through the helper, as a dedicated user. If no helper answers, starts it as the agent's user.
  private func start(_ role: Role, asking request: HelperRequest, with other: Int32?) throws(Errno) -> StartedProber {
    if let connection = try? HelperLink.connect() {
      guard let stream = try connection.ask(request, other.map { [$0] } ?? []).first else { throw Errno(code: EPROTO) }
      return StartedProber(stream: stream) { connection.hangUp() }
    }
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw .current
    }
    defer { close(ends[1]) }
    do throws(SystemError) {
      let pid: pid_t = if let other { try start(as: role, ends[1], other) } else { try start(as: role, ends[1]) }
      return StartedProber(stream: ends[0]) {
        kill(pid, SIGKILL)
        SideThread.reap(pid)
      }
    } catch {
      close(ends[0])
      throw error.cause
    }
  }
}
