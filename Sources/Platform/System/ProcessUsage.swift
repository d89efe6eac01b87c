// What this process takes of its host.

import CLinux
import Glibc

/// The memory and the processor time of this process.
package struct ProcessUsage: Hashable, Sendable {
  package let residentBytes: Int64
  /// The processor time of all threads since the start.
  package let processorSeconds: Double

  package static var current: ProcessUsage {
    // proc(5), /proc/pid/statm: the second number counts resident pages.
    let pages = (try? SystemFile.text(of: "/proc/self/statm"))?.split(separator: " ").dropFirst().first
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return ProcessUsage(
      residentBytes: pages.flatMap { Int64($0) }.map { $0 * Int64(sysconf(Int32(_SC_PAGESIZE))) } ?? 0,
      processorSeconds: Double(time.tv_sec) + Double(time.tv_nsec) / 1_000_000_000
    )
  }
}
