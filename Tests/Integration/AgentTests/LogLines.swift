// A log that a test can read.

import Dispatch
import Logging
import Synchronization
import System
import Testing

@testable import Agent
@testable import Journal

/// Remembers what is logged.
final class LogLines: Sendable {
  private let lines = Mutex<[String]>([])

  /// Each line as its level, its message, and its fields in the order of their names.
  var all: [String] { lines.withLock { $0 } }

  /// - Parameter write: Called with each line before it is remembered; may hold up the writer.
  func logger(write: @escaping @Sendable (String) -> Void = { _ in }) -> Logger {
    Logger(label: "test") { _ in
      Handler { line in
        write(line)
        self.lines.withLock { $0.append(line) }
      }
    }
  }

  private struct Handler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?
    var logLevel: Logger.Level = .debug
    let write: @Sendable (String) -> Void

    init(_ write: @escaping @Sendable (String) -> Void) { self.write = write }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      let fields = (event.metadata ?? [:]).sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
      write("\(event.level) \(event.message)\(fields)")
    }
  }
}

extension Archive {
  convenience init(stateDirectory: String, report: @escaping @Sendable (String?) -> Void) {
    self.init(stateDirectory: stateDirectory, on: DiskThread(WriteOrder(directory: stateDirectory)), report: report)
  }
}

extension Services {
  convenience init(_ state: StateFile, stateDirectory: String, logger: Logger) {
    let threads = ServiceThreads(stateDirectory: stateDirectory)
    self.init(state, stateDirectory: stateDirectory, log: LogQueue(logger), threads: threads)
  }
}

extension DiskWriter {
  convenience init(logger: Logger, stateDirectory: String) {
    let thread = DiskThread(WriteOrder(directory: stateDirectory))
    self.init(log: LogQueue(logger), stateDirectory: stateDirectory, on: thread)
  }

  /// Writes all that it was given, and returns.
  func finish() {
    let isDone = DispatchSemaphore(value: 0)
    flush { isDone.signal() }
    #expect(isDone.wait(timeout: .now() + 10) == .success)
    #expect((0..<5).contains { _ in lines.flush() })
  }
}
