// Writes on a thread that may block. A disk can take seconds to sync and a log reader can stall, and neither may delay
// a heartbeat or `baton status`.

import Base
import Control
import Logging
import NIOCore
import NIOPosix
import Synchronization

/// Writes log lines and the state file, in order, on one thread.
package final class DiskWriter: Sendable {
  private let logger: Logger
  private let stateDirectory: String
  private let thread: NIOThreadPool
  private let waiting = Atomic<Int>(0)
  private let dropped = Atomic<Int>(0)
  private let refusal = Mutex<String?>(nil)

  /// The limit on queued log lines. Further lines are dropped and counted.
  static let capacity = 4096

  /// - Parameter thread: Must be running, and execute its work serially.
  package init(logger: Logger, stateDirectory: String, on thread: NIOThreadPool = .single()) {
    self.logger = logger
    self.stateDirectory = stateDirectory
    self.thread = thread
  }

  package func log(_ record: EventRecord) {
    var metadata: Logger.Metadata = ["kind": .string(record.kind.rawValue)]
    if let group = record.group { metadata["group"] = .string(group) }
    for (key, value) in record.fields { metadata[key] = .string(value) }
    log(Logger.Level(record.level), record.message, metadata, after: WriteDelay(for: record))
  }

  /// Logs a line.
  package func log(_ level: Logger.Level, _ message: String, _ metadata: Logger.Metadata = [:]) {
    log(level, message, metadata, after: nil)
  }

  private func log(_ level: Logger.Level, _ message: String, _ metadata: Logger.Metadata, after delay: WriteDelay?) {
    guard waiting.add(1, ordering: .relaxed).newValue <= Self.capacity else {
      waiting.subtract(1, ordering: .relaxed)
      dropped.add(1, ordering: .relaxed)
      return
    }
    thread.submit { [self] _ in
      delay?.wait()
      let lost = dropped.exchange(0, ordering: .relaxed)
      if lost > 0 { logger.warning("\(lost) log lines were dropped: the log reader is too slow") }
      logger.log(level: level, "\(message)", metadata: metadata)
      waiting.subtract(1, ordering: .relaxed)
    }
  }

  /// Writes the state file, and then reports whether that succeeded. A failure is logged only once until a write
  /// succeeds again.
  package func save(_ state: StateFile, completion: @escaping @Sendable (Bool) -> Void = { _ in }) {
    thread.submit { [self] _ in
      var refusal: String?
      do throws(StateFileError) {
        try state.save(directory: stateDirectory)
      } catch {
        refusal = "\(error)"
      }
      let former = self.refusal.withLock { former in
        defer { former = refusal }
        return former
      }
      if let refusal, refusal != former {
        logger.error(
          "\(refusal); until it can be written, a restart loses terms and maintenance mode"
        )
      } else if refusal == nil, former != nil {
        logger.notice("the state file can be written again")
      }
      completion(refusal == nil)
    }
  }

  /// The error of the last write of the state file; nil if it succeeded.
  package var stateProblem: String? { refusal.withLock(\.self) }

  /// Waits for the writes so far, and says why the state file may lack them; nil if it has them.
  package func confirmState(within timeout: Duration, on eventLoop: any EventLoop) -> EventLoopFuture<String?> {
    let problem = eventLoop.makePromise(of: String?.self)
    flush { [self] in problem.succeed(stateProblem) }
    eventLoop.scheduleTask(in: TimeAmount(timeout)) { [stateDirectory] in
      let cause = "still waiting for the disk or the log reader after \(timeout.readable)"
      problem.succeed("write \(stateDirectory)/\(StateFile.name): \(cause)")
    }
    return problem.futureResult
  }

  /// Calls back on the writer's thread once all earlier writes have finished.
  package func flush(_ completion: @escaping @Sendable () -> Void) {
    thread.submit { _ in completion() }
  }
}

extension Logger.Level {
  fileprivate init(_ level: EventRecord.Level) {
    switch level {
    case .debug: self = .debug
    case .info: self = .info
    case .notice: self = .notice
    case .warning: self = .warning
    case .error: self = .error
    }
  }
}

extension NIOThreadPool {
  /// A single thread that executes work serially.
  package static func single() -> NIOThreadPool {
    let thread = NIOThreadPool(numberOfThreads: 1)
    thread.start()
    return thread
  }
}
