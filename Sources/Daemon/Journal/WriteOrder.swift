// An agent that was killed can leave a write in the kernel, which completes when the disk answers again. Its successor
// runs meanwhile, but must not write, or the late write would replace newer data.
//
// So each write holds a lock on one byte of the state directory (fcntl(2), "Open file description locks"). The byte's
// offset is the time at which the process took the directory over, and a write waits until no lower byte is locked.
// Such a lock changes nothing on the disk, so it works on a frozen file system. It is independent of flock(2).

import Base
import CLinux
import Glibc
import System

/// Orders the writes of this process after those of all earlier ones. To be used on a thread with its own `FileTable`.
package struct WriteOrder: Sendable {
  private let directory: String
  private let start: Instant?

  /// This is evaluated at its first use, when the process has locked the directory against other daemons.
  private static let takeover: Instant = BootClock.now

  /// - Parameter start: Lets a test stand in for another process.
  package init(directory: String, start: Instant? = nil) { (self.directory, self.start) = (directory, start) }

  private var offset: Int64 { (start ?? Self.takeover).nanoseconds }

  /// Whether an earlier process is still in the middle of a write.
  package var isBehind: Bool { withDirectory(hasEarlierLock) }

  /// Waits for the writes of earlier processes, and keeps later ones waiting until `write` returns.
  func inTurn<Value>(_ write: () -> Value) -> Value {
    withDirectory { (descriptor: Int32) -> Value in
      lock_byte(descriptor, offset)
      while hasEarlierLock(descriptor) { usleep(50_000) }
      return write()
    }
  }

  private func hasEarlierLock(_ descriptor: Int32) -> Bool { is_locked_below(descriptor, offset) }

  /// If the directory cannot be opened, it counts as unlocked. The write then fails, and names the cause.
  private func withDirectory<Value>(_ body: (Int32) -> Value) -> Value {
    let descriptor: Int32 = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { if descriptor >= 0 { close(descriptor) } }
    return body(descriptor)
  }
}
