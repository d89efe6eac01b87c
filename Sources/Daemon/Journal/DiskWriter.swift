// Writes the log and the state file without blocking the caller. Each has its own thread, so that a log reader that stalls
// does not delay the state file, nor a disk that hangs the log.

import Base
import Control
import Logging
import NIOCore
import Synchronization
import System

/// Writes log lines and the state file. Any thread may use it.
package final class DiskWriter: Sendable {
  let lines: LogQueue
  private let stateDirectory: String
  private let thread: DiskThread
  /// The newest state that no write has taken yet.
  private let unsaved = Mutex<StateFile?>(nil)
  private let refusal = Mutex<String?>(nil)

  package init(log: LogQueue, stateDirectory: String, on thread: DiskThread) {
    lines = log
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
    lines.add { (logger: Logger) in
      delay?.wait()
      logger.log(level: level, "\(message)", metadata: metadata)
    }
  }

  /// Writes the state file, and then reports whether that succeeded. Of the states that wait for a slow disk, only the
  /// newest is written.
  package func save(_ state: StateFile, completion: @escaping @Sendable (Bool) -> Void = { _ in }) {
    unsaved.withLock { $0 = state }
    thread.write({ [self] () -> Bool in writeUnsaved() }, then: completion)
  }

  /// Returns whether the file has the newest state. A failure is logged only once until a write succeeds again.
  private func writeUnsaved() -> Bool {
    guard let state: StateFile = unsaved.withLock({ $0.take() }) else { return refusal.withLock { $0 == nil } }
    var problem: String?
    do throws(StateFileError) {
      try state.save(directory: stateDirectory)
    } catch {
      problem = "\(error)"
    }
    let former: String? = refusal.withLock { [problem] in exchange(&$0, with: problem) }
    if let problem, problem != former {
      log(.error, "\(problem); until it can be written, a restart loses terms and maintenance mode")
    } else if problem == nil, former != nil {
      log(.notice, "the state file can be written again")
    }
    return problem == nil
  }

  /// Why the state file is not up to date: a write hangs, or the last one has failed.
  package var stateProblem: String? { thread.stall.map { problem($0) } ?? refusal.withLock(\.self) }

  private func problem(_ cause: String) -> String { "write \(stateDirectory)/\(StateFile.name): \(cause)" }

  /// Waits for the writes so far, and says why the state file may lack them; nil if it has them.
  package func confirmState(within timeout: Duration, on eventLoop: any EventLoop) -> EventLoopFuture<String?> {
    let answer: EventLoopPromise<String?> = eventLoop.makePromise()
    flush { [self] in answer.succeed(refusal.withLock(\.self)) }
    eventLoop.scheduleTask(in: TimeAmount(timeout)) { [self] in
      answer.succeed(problem("still waiting for the disk after \(timeout.readable)"))
    }
    return answer.futureResult
  }

  /// Calls back on some thread once all earlier writes of the state file have finished.
  func flush(_ completion: @escaping @Sendable () -> Void) { thread.flush(completion) }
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
