// Proof that the machine did not run anybody: a thread for each processor that is due every millisecond and notes when
// it comes late. Where it may, it goes just before the agents. Then all that can hold them up holds it up too: another
// virtual machine, the kernel, or a program that goes first. An agent that is slow by itself does not, and is not excused.

import Base
import CLinux
import Glibc
import Synchronization
import Testbed

/// Watches whether the processors run what is due.
final class ProcessorWatch: Sendable {
  private let late = Mutex<[Range<Instant>]>([])
  private let background = Background()
  private static let period: Duration = .milliseconds(1)

  /// Starts watching.
  ///
  /// - Parameter agents: The real-time priority of the agents.
  init(before agents: Int32) throws(DrillError) {
    for processor in Self.processors {
      try background.start { [self] in
        // Without real-time priority the thread stays unpinned, and waits for any free processor as the agents do.
        if Precedence.take(agents + 1) { Self.stay(on: processor) }
        watch()
      }
    }
  }

  /// Stops watching.
  ///
  /// - Returns: When a processor did not run its thread.
  func stop() throws(DrillError) -> Lateness {
    try background.stop()
    return Lateness(late.withLock { $0 })
  }

  private func watch() {
    var ran = MonotonicClock.now
    while !background.isStopping {
      let due = ran + Self.period
      MonotonicClock.sleep(until: due)
      let now = MonotonicClock.now
      // Nobody knows when in between the processor stopped: all of it may have been lost to an agent.
      if now - due > Reading.resolution { late.withLock { $0.append(ran..<now) } }
      ran = now
    }
  }

  /// The numbers of the processors that this program may use.
  static var processors: [Int] {
    var set = cpu_set_t()
    guard sched_getaffinity(0, MemoryLayout<cpu_set_t>.size, &set) == 0 else { return [0] }
    return withUnsafeBytes(of: set) { bytes in
      (0..<bytes.count * 8).filter { bytes[$0 / 8] & 1 << UInt8($0 % 8) != 0 }
    }
  }

  /// Binds the calling thread to a processor.
  private static func stay(on processor: Int) {
    var set = cpu_set_t()
    withUnsafeMutableBytes(of: &set) { $0[processor / 8] = 1 << UInt8(processor % 8) }
    sched_setaffinity(0, MemoryLayout<cpu_set_t>.size, &set)
  }
}
