// A log's reader may stall, and a log file may lie on a disk that hangs. Only this queue's thread waits for them.

import Base
import Glibc
import Logging
import Synchronization

/// Writes log lines in order, on a thread that starts with the first line.
///
/// It is `Sendable` because the semaphore is thread-safe and never freed, and a mutex guards all else.
package final class LogQueue: @unchecked Sendable {
  package typealias Write = @Sendable (Logger) -> Void

  private struct State {
    var waiting: [Write] = []
    /// Includes the lines that the thread has taken.
    var unwritten: Int = 0
    var dropped: Int = 0
    var lastWritten = Instant(nanoseconds: 0)
    var hasThread: Bool = false
  }

  private let target: Logger
  private let state = Mutex<State>(State())
  private let news = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  /// The limit on queued lines. Further lines are dropped and counted.
  package static let capacity: Int = 4096

  /// The log of this process, which is flushed when the process exits.
  package static let standardError: LogQueue = {
    atexit { _ = LogQueue.standardError.flush() }
    return LogQueue(Logger(label: "batond") { _ in StandardErrorLog() })
  }()

  /// - Parameter target: A logger that may block, and uses no descriptor of the process but the standard streams.
  package init(_ target: Logger) {
    self.target = target
    sem_init(news, 0, 0)
  }

  /// A logger that queues its lines here.
  package var logger: Logger { Logger(label: target.label) { _ in Handler(queue: self) } }

  /// Queues the writing of one line.
  package func add(_ write: @escaping Write) {
    let hasThread: Bool = state.withLock { state in
      if !state.hasThread { state.hasThread = startThread() }
      guard state.hasThread else { return false }
      guard state.unwritten < Self.capacity else {
        state.dropped += 1
        return true
      }
      if state.waiting.isEmpty { sem_post(news) }
      state.waiting.append(write)
      state.unwritten += 1
      return true
    }
    // A host without free processes needs its log most.
    if !hasThread, StandardErrorLog.hasRoom { write(target) }
  }

  /// Waits until all lines are written, and returns whether they are. It gives up after 3 s, or after 1 s without progress.
  package func flush() -> Bool {
    let start: Instant = BootClock.now
    while true {
      let (unwritten, lastWritten): (Int, Instant) = state.withLock { ($0.unwritten, $0.lastWritten) }
      guard unwritten > 0 else { return true }
      guard BootClock.now < min(max(start, lastWritten) + .seconds(1), start + .seconds(3)) else { return false }
      usleep(500)
    }
  }

  /// The thread inherits a full signal mask, since the process may not have blocked its signals yet.
  private func startThread() -> Bool {
    var (all, former): (sigset_t, sigset_t) = (sigset_t(), sigset_t())
    sigfillset(&all)
    pthread_sigmask(SIG_SETMASK, &all, &former)
    defer { pthread_sigmask(SIG_SETMASK, &former, nil) }
    return SideThread.start { [self] in
      FileTable.unshare()
      while true { if sem_wait(news) == 0 { writeWaiting() } }
    }
  }

  private func writeWaiting() {
    let batch: [Write] = state.withLock { exchange(&$0.waiting, with: []) }
    for write in batch {
      let lost: Int = state.withLock { exchange(&$0.dropped, with: 0) }
      if lost > 0 { target.warning("\(lost) log lines were dropped: the log reader is too slow") }
      write(target)
      state.withLock { state in
        state.unwritten -= 1
        state.lastWritten = BootClock.now
      }
    }
  }

  private struct Handler: LogHandler {
    let queue: LogQueue
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?
    var logLevel: Logger.Level = .info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      queue.add { [level = event.level, message = event.message, fields = event.metadata] (target: Logger) in
        target.log(level: level, message, metadata: fields)
      }
    }
  }
}
