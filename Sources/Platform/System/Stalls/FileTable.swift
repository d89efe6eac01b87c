// Not even SIGKILL ends a thread that waits for a disk, and the kernel closes a table of descriptors only when its last
// thread has ended. A thread that may wait like that therefore takes a table of its own. The process's sockets and locks
// are then free as soon as its other threads are gone.

import CLinux
import Glibc

package enum FileTable {
  /// Gives the calling thread a table with only the standard streams.
  ///
  /// All other descriptors are invalid on this thread afterwards, so it must neither wake an event loop nor ask the
  /// helper. If the kernel refuses, the thread keeps the process's table.
  package static func unshare() {
    let first: Int32 = STDERR_FILENO + 1
    // Containers usually forbid unshare(2), and kernels before 5.9 have nothing else.
    guard unshare_and_close_from(first) != 0, CLinux.unshare(CLONE_FILES) == 0 else { return }
    for name in Directories.names(in: "/proc/thread-self/fd") {
      if let number = Int32(name), number >= first { close(number) }
    }
  }
}
