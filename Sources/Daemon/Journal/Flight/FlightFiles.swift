// Recordings on disk: of agents that died, of incidents, and those that an operator requested.

import Base
import Control
import Glibc
import Recording
import Synchronization
import System

/// Keeps recordings in the state directory. Any thread may use it.
package final class FlightFiles: Sendable {
  private let directory: String
  private let journal: JournalService
  /// When an incident was last kept.
  private let latest = Mutex<Instant?>(nil)

  /// How many are kept, and how much time has to lie between two incidents.
  private static let most = 8
  private static let pause: Duration = .seconds(600)
  private static let suffix = ".flight"

  package init(stateDirectory: String, _ journal: JournalService) {
    (directory, self.journal) = ("\(stateDirectory)/flights", journal)
  }

  /// Keeps one, and notes where. It waits for the disk, unless that hangs.
  ///
  /// - Returns: Its path.
  @discardableResult
  package func keep(_ flight: FlightRecording, because cause: String) throws(SystemError) -> String {
    // A name that sorts by time, and that a shell does not have to be told of.
    let time = "\(Timestamp.now)".filter { $0 != ":" && $0 != "-" }
    let path = "\(directory)/\(time)\(Self.suffix)"
    let thread: DiskThread = journal.archive.thread
    let timeout = SystemError("write \(path)", cause: Errno(code: ETIMEDOUT, detail: "the disk does not answer"))
    guard thread.stall == nil else { throw timeout }
    let bytes: [UInt8] = flight.redacted.bytes
    let result = LateResult<Result<Void, SystemError>>()
    thread.write { [self] () -> Result<Void, SystemError> in
      Result { () throws(SystemError) in try write(bytes, to: path) }
    } then: { [journal] (outcome: Result<Void, SystemError>) in
      if case .success = outcome { journal.note(.recorded(path, because: cause)) }
      result.provide(outcome)
    }
    guard let outcome = result.wait(while: { thread.stall == nil }) else { throw timeout }
    try outcome.get()
    return path
  }

  private func write(_ bytes: [UInt8], to path: String) throws(SystemError) {
    try Directories.make(directory, mode: 0o700)
    try WholeFile.create(path, with: bytes, permissions: 0o600)
    prune()
  }

  /// The same for something that may come again and again.
  package func keep(incident cause: String, _ capture: (@escaping @Sendable (FlightRecording?) -> Void) -> Void) {
    let now = BootClock.now
    let isWanted = latest.withLock { latest in
      if let latest, now - latest < Self.pause { return false }
      latest = now
      return true
    }
    guard isWanted else { return }
    capture { [self] flight in
      guard let flight else { return }
      do throws(SystemError) { try keep(flight, because: cause) } catch { journal.warn("\(error)") }
    }
  }

  private func prune() {
    let names = Directories.names(in: directory).filter { $0.hasSuffix(Self.suffix) }
    for name in names.sorted().dropLast(Self.most) { unlink("\(directory)/\(name)") }
  }
}
