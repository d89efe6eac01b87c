// The journal on disk, for questions about the past that outlive the agent. A disk may be slow, full, read-only or
// gone: that costs records, which are counted, and never time.

import Base
import Control
import NIOPosix
import Synchronization
import System

/// Keeps records, and finds them again. Any thread may use it; the disk is used by a thread of its own.
package final class Archive: Sendable {
  private let directory: String
  private let thread: NIOThreadPool
  private let files: Mutex<JournalFiles>
  private let waiting = Atomic<Int>(0)
  private let state = Mutex(State())
  /// Told when the disk begins to refuse, and when it takes records again.
  private let report: @Sendable (String?) -> Void

  private struct State {
    var lost: UInt64 = 0
    /// Why the last record, and the last sign of life, could not be written.
    var refusals: [Content: String] = [:]

    var problem: String? { refusals[.record] ?? refusals[.signOfLife] }
  }

  /// What is written. A full disk that refuses the one may take the other.
  private enum Content { case record, signOfLife }

  /// The most records that wait for the disk. More are lost.
  static let capacity = 4096

  /// - Parameters:
  ///   - stateDirectory: Where the journal has a directory of its own.
  ///   - thread: Runs, and does one thing after the other.
  ///   - report: Takes why records cannot be kept, once; and nil when they can again.
  package init(
    stateDirectory: String,
    on thread: NIOThreadPool = .single(),
    report: @escaping @Sendable (String?) -> Void
  ) {
    self.thread = thread
    directory = "\(stateDirectory)/journal"
    files = Mutex(JournalFiles(directory: directory))
    self.report = report
  }

  /// How it fares.
  var health: JournalReport { state.withLock { JournalReport(lost: $0.lost, problem: $0.problem) } }

  func keep(_ record: EventRecord) {
    guard waiting.add(1, ordering: .relaxed).newValue <= Self.capacity else {
      waiting.subtract(1, ordering: .relaxed)
      return state.withLock { $0.lost += 1 }
    }
    thread.submit { [self, delay = WriteDelay(for: record)] _ in
      defer { waiting.subtract(1, ordering: .relaxed) }
      delay?.wait()
      guard let line = try? record.encoded() else { return }
      attempt(.record) { () throws(SystemError) in
        try files.withLock { (files) throws(SystemError) in try files.append(line, at: .now) }
      }
    }
  }

  /// Does something with the disk, and takes note of how that went.
  private func attempt(_ content: Content, _ work: () throws(SystemError) -> Void) {
    var refusal: String?
    do throws(SystemError) { try work() } catch { refusal = "\(error)" }
    let (former, problem) = state.withLock { [refusal] state in
      let former = state.problem
      state.refusals[content] = refusal
      if refusal != nil, content == .record { state.lost += 1 }
      return (former, state.problem)
    }
    if (problem == nil) != (former == nil) { report(problem) }
  }

  // MARK: Signs of life

  /// Says how the agent before this one ended, on some thread; nil when nothing is known of any.
  func findFormerRun(_ completion: @escaping @Sendable (FormerRun?) -> Void) {
    thread.submit { [directory] _ in
      completion(AliveMark.load(directory: directory).map { FormerRun($0, boot: AliveMark.presentBoot) })
    }
  }

  /// Marks that the agent is alive, or that it leaves in order; and has on the disk what was kept before.
  func markAlive(hasLeft: Bool = false) {
    let mark = AliveMark(time: .now, boot: AliveMark.presentBoot, hasLeft: hasLeft)
    thread.submit { [self] _ in
      files.withLock { $0.sync() }
      attempt(.signOfLife) { () throws(SystemError) in try mark.save(directory: directory) }
    }
  }

  /// Calls back when all that was asked before is done.
  func flush(_ completion: @escaping @Sendable () -> Void) { thread.submit { _ in completion() } }

  // MARK: Reading

  /// Hands over the last records that a filter admits, oldest first, on some thread.
  ///
  /// - Parameter present: The records that the agent has in its memory, which may not all be on disk.
  func read(
    _ limit: Int,
    matching filter: EventFilter,
    before present: [EventRecord],
    _ completion: @escaping @Sendable ([EventRecord]) -> Void
  ) {
    thread.submit { [self] _ in
      var search = JournalSearch(limit, matching: filter, present: present)
      files.withLock { files in
        for path in files.paths.reversed() where !search.isDone && !search.isPast {
          files.readBackwards(path) { lines in
            search.take(lines: lines)
            return !search.isDone
          }
        }
      }
      completion(search.records)
    }
  }
}
