// A process that a script leaves in the background inherits the script's pipes, and would die of SIGPIPE once nobody
// reads them. cat(1) takes the reading over, because a thread would end with this process.

import CLinux
import Glibc

enum LeftoverOutput {
  /// Discards all further output, if the pipe still has a writer. The caller keeps its descriptor.
  static func discard(_ pipe: Int32) {
    var look = pollfd(fd: pipe, events: 0, revents: 0)
    guard poll(&look, 1, 0) == 0 else { return }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    // Opened anew, since a duplicate would share O_NONBLOCK.
    posix_spawn_file_actions_addopen(&actions, 0, "/proc/self/fd/\(pipe)", O_RDONLY, 0)
    for output: Int32 in [1, 2] { posix_spawn_file_actions_addopen(&actions, output, "/dev/null", O_WRONLY, 0) }
    posix_spawn_file_actions_addclosefrom_np(&actions, 3)
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    // A stopping service sends SIGTERM to all its processes, and the writer may have last words.
    var blocked = sigset_t()
    sigfillset(&blocked)
    posix_spawnattr_setsigmask(&attributes, &blocked)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK))
    let words: [UnsafeMutablePointer<CChar>?] = [strdup("cat"), nil]
    defer { free(words[0]) }
    var pid: pid_t = 0
    guard posix_spawn(&pid, "/bin/cat", &actions, &attributes, words, [nil]) == 0 else { return }
    SideThread.reap(pid)
  }
}
