// How the agent comes by a process that speaks with the services that it probes.

import CLinux
import Glibc
import Probes
import System

extension Program {
  /// Starts a prober: by the helper as a user of its own, and where none answers as the one that this process is.
  func startProber() throws(Errno) -> StartedProber {
    if let connection = try? HelperLink.connect() {
      guard let stream = try connection.ask(.prober).first else { throw Errno(code: EPROTO) }
      return StartedProber(stream: stream) { connection.hangUp() }
    }
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw .current
    }
    defer { close(ends[1]) }
    do throws(SystemError) {
      let pid = try start(as: .prober, ends[1])
      return StartedProber(stream: ends[0]) {
        kill(pid, SIGKILL)
        waitpid(pid, nil, 0)
      }
    } catch {
      close(ends[0])
      throw error.cause
    }
  }
}
