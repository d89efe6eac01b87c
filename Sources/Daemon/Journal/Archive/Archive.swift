// The journal on disk, for questions about the past that outlive the agent. A disk may be slow, full, read-only,
// hanging or gone: that costs records, which are counted, and never time.

import Base
import Control
import Synchronization
import System

/// Keeps records, and finds them again. Any thread may use it; the disk is used by a thread of its own.
package final class Archive: Sendable {
  private let directory: String
  let thread: DiskThread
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
  ///   - report: Takes why records cannot be kept, once; and nil when they can again.
  package init(
    stateDirectory: String,
    on thread: DiskThread,
    report: @escaping @Sendable (String?) -> Void
  ) {
    self.thread = thread
    directory = "\(stateDirectory)/journal"
    files = Mutex(JournalFiles(directory: directory))
    self.report = report
  }

  /// How it fares.
  var health: JournalReport {
    let stall: String? = self.stall
    return state.withLock { JournalReport(lost: $0.lost, problem: stall ?? $0.problem) }
  }

  /// Says for how long the disk has been hanging; nil if it is not.
  var stall: String? { thread.stall.map { "\(directory): \($0)" } }

  func keep(_ record: EventRecord) {
    guard waiting.add(1, ordering: .relaxed).newValue <= Self.capacity else {
      waiting.subtract(1, ordering: .relaxed)
      return state.withLock { $0.lost += 1 }
    }
    attempt(.record) { [self, delay = WriteDelay(for: record)] () throws(SystemError) in
      defer { waiting.subtract(1, ordering: .relaxed) }
      delay?.wait()
      guard let line = try? record.encoded() else { return }
      try files.withLock { (files) throws(SystemError) in try files.append(line, at: .now) }
    }
  }

  /// Writes to the disk, and takes note of how that went.
  private func attempt(_ content: Content, _ work: @escaping @Sendable () throws(SystemError) -> Void) {
    thread.write { () -> String? in
      do throws(SystemError) { try work() } catch { return "\(error)" }
      return nil
    } then: { [self] (refusal: String?) in
      note(refusal, of: content)
    }
  }

  private func note(_ refusal: String?, of content: Content) {
    let (former, problem) = state.withLock { state in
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
    thread.read { [directory] () -> AliveMark? in
      AliveMark.load(directory: directory)
    } then: { (mark: AliveMark?) in
      completion(mark.map { FormerRun($0, boot: AliveMark.presentBoot) })
    }
  }

  /// Marks that the agent is alive, or that it leaves in order; and has on the disk what was kept before.
  func markAlive(hasLeft: Bool = false) {
    if !hasLeft, let stall {
      // Marks must not pile up behind a disk that hangs. One is queued with the report, and ends it when it is written.
      guard state.withLock({ $0.refusals[.signOfLife] == nil }) else { return }
      note(stall, of: .signOfLife)
    }
    let mark = AliveMark(time: .now, boot: AliveMark.presentBoot, hasLeft: hasLeft)
    attempt(.signOfLife) { [self] () throws(SystemError) in
      files.withLock { $0.sync() }
      try mark.save(directory: directory)
    }
  }

  /// Calls back when all that was asked before is done.
  func flush(_ completion: @escaping @Sendable () -> Void) { thread.flush(completion) }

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
    thread.read({ [self] () -> [EventRecord] in search(limit, matching: filter, before: present) }, then: completion)
  }

  private func search(_ limit: Int, matching filter: EventFilter, before present: [EventRecord]) -> [EventRecord] {
    var search = JournalSearch(limit, matching: filter, present: present)
    files.withLock { files in
      for path in files.paths.reversed() where !search.isDone && !search.isPast {
        files.readBackwards(path) { lines in
          thread.noteProgress()
          search.take(lines: lines)
          return !search.isDone
        }
      }
    }
    return search.records
  }
}
