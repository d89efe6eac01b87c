// A failover must not wait for a disk. Under memory pressure the kernel evicts code that has not run lately, and on a
// standby that is the code of a takeover.

import CLinux
import Synchronization

package enum Memory {
  private static let refusal = Mutex<Errno?>(nil)

  /// Why `lock` has failed in this process; nil if it has not.
  package static var problem: String? { refusal.withLock { $0 }.map { "\($0)" } }

  /// Lifts RLIMIT_MEMLOCK as far as permitted. A process that is about to give up root calls it first.
  package static func raiseLimit() { raise_lock_limit() }

  /// Reads the whole executable into memory and keeps it there, as well as all data from its first use on. The processes
  /// share the executable's pages.
  package static func lock() {
    raiseLimit()
    let codes: [Int32] = [lock_used_pages(), lock_program()]
    let cause: Errno? = codes.first { $0 != 0 }.map { Errno(code: $0) }
    refusal.withLock { $0 = cause }
  }

  /// Keeps only what this process uses, if its limit allows that. Agent and guardian keep the executable for it.
  package static func lockUsedPages() { _ = lock_used_pages() }
}
