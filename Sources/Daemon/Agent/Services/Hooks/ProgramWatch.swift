// Periodically has the helper test whether the configured programs can run, on its own thread, since a disk may hang.

import ConfigFile
import Glibc
import Synchronization
import System

/// Tests the programs of one configuration until it is cancelled.
final class ProgramWatch: Sendable {
  typealias Faults = [NamedProgram: ProgramFault]

  private let latest = Mutex<Faults?>(nil)
  /// The callback for changed faults; nil once the watch is cancelled.
  private let changed: Mutex<(@Sendable () -> Void)?>

  /// The faults found by the latest round of tests; nil until the first round has ended.
  var faults: Faults? { latest.withLock { $0 } }

  /// - Parameter changed: Called on the watch's thread when `faults` has changed.
  init(changed: @escaping @Sendable () -> Void) { self.changed = Mutex(changed) }

  /// Starts the watch's thread, and returns false if there is none.
  func start(_ programs: [NamedProgram]) -> Bool {
    SideThread.start { [self] in
      SideThread.leaveRealtime()
      while changed.withLock({ $0 != nil }) { sleep(round(programs)) }
    }
  }

  func cancel() { changed.withLock { $0 = nil } }

  /// - Returns: The seconds until the next round: 2, and up to 30 with thousands of programs.
  private func round(_ programs: [NamedProgram]) -> UInt32 {
    var results: [[String]: ProgramFault?] = [:]
    var found: Faults = [:]
    for program in programs {
      let line: [String] = [program.user] + program.arguments
      if results.index(forKey: line) == nil { results.updateValue(program.test(), forKey: line) }
      if case let fault?? = results[line] { found[program] = fault }
    }
    if found != faults {
      latest.withLock { [found] in $0 = found }
      changed.withLock { $0?() }
    }
    return UInt32(min(2 + results.count / 20, 30))
  }
}
