// Programs that tests need beside them.

import CLinux
import Glibc
import Testbed

/// Runs a command to its end and returns its status; -1 when it could not be started or was killed.
func run(_ words: [String]) -> Int32 {
  guard let pid = start(words) else { return -1 }
  var status: Int32 = 0
  guard waitpid(pid, &status, 0) == pid else { return -1 }
  return status & 0x7f == 0 ? status >> 8 & 0xff : -1
}

/// Starts a command; nil when that is not possible.
func start(_ words: [String]) -> pid_t? {
  try? Spawn.start(words, descriptors: (STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO), leadsGroup: false)
}
