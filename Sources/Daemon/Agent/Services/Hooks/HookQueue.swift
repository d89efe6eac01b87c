// A queue of one group's hooks, which run one at a time.
//
// On overflow the oldest jobs are dropped: a hook that runs minutes late is useless, and the last has the true state.

import Control
import Election
import NIOCore
import Settings
import System

/// A program that is to be run once.
struct HookJob: Sendable {
  let hook: Hook
  let command: HookCommand
  let message: HookMessage
  /// The ID of the operation that waits for this hook's result; nil if the node does not wait.
  let operation: UInt64?
  /// Called with the reason for a refusal, or with nil on success.
  let whenOver: (@Sendable (String?) -> Void)?
  /// Whether a shortage has kept it from starting.
  var isDeferred: Bool = false

  /// Whether this job tells of a state that has ended that of an earlier one.
  func supersedes(_ earlier: HookJob) -> Bool {
    guard hook != earlier.hook else { return false }
    guard let server = message.server else { return hook.isOfState && earlier.hook.isOfState }
    return server == earlier.message.server && message.service == earlier.message.service
  }
}

struct HookQueue {
  /// A job whose program was started.
  struct Run {
    let job: HookJob
    let since: Timestamp
    let command: RunningCommand
    let timer: Scheduled<Void>
    /// Whether the hook has timed out and the timeout has been reported.
    var isOverdue = false
    /// Whether it would have been removed had it still been waiting, so that it gets no second attempt.
    var isStale: Bool = false
  }

  var running: Run?
  private(set) var waiting: [HookJob] = []
  /// Whether the queue waits for a shortage to pass.
  var isPaused: Bool = false

  /// How many jobs wait at most.
  static let capacity = 16

  var isEmpty: Bool { running == nil && waiting.isEmpty }

  /// Appends a job. If the queue overflows, removes and returns the oldest job.
  mutating func add(_ job: HookJob) -> HookJob? {
    waiting.append(job)
    return waiting.count > Self.capacity ? waiting.removeFirst() : nil
  }

  /// Removes and returns the next job. Returns nil while another job runs, or the queue is paused.
  mutating func takeNext() -> HookJob? {
    running == nil && !isPaused && !waiting.isEmpty ? waiting.removeFirst() : nil
  }

  /// Puts a job that could not start back at the front, and pauses the queue.
  mutating func putBack(_ job: HookJob) {
    var job: HookJob = job
    job.isDeferred = true
    waiting.insert(job, at: 0)
    isPaused = true
  }

  /// Removes and returns the deferred job if its state no longer holds.
  mutating func removeSuperseded() -> HookJob? {
    guard let first = waiting.first, first.isDeferred, waiting.contains(where: { $0.supersedes(first) }) else {
      return nil
    }
    return waiting.removeFirst()
  }

  /// Removes and returns the job of this operation, unless it has already started.
  mutating func remove(_ operation: UInt64) -> HookJob? {
    waiting.firstIndex { $0.operation == operation }.map { waiting.remove(at: $0) }
  }

  /// Removes and returns the waiting jobs of this hook.
  mutating func removeAll(of hook: Hook) -> [HookJob] {
    if running?.job.hook == hook { running?.isStale = true }
    defer { waiting.removeAll { $0.hook == hook } }
    return waiting.filter { $0.hook == hook }
  }

  /// The newest waiting job of each state hook.
  private var finalJobs: [Int] {
    Hook.allCases.filter(\.isOfState).compactMap { hook in waiting.lastIndex { $0.hook == hook } }
  }

  /// Removes and returns the waiting jobs, except for the newest of each state hook.
  mutating func removeBacklog() -> [HookJob] {
    let kept: [Int] = finalJobs.sorted()
    defer { waiting = kept.map { waiting[$0] } }
    return waiting.indices.filter { !kept.contains($0) }.map { waiting[$0] }
  }

  /// How long the queue can take once its backlog is gone, whichever job is running by then.
  ///
  /// - Parameter pause: The time from a job's timeout to the start of the next.
  func longestEnd(pause: Duration) -> Duration {
    let jobs: [HookJob] = waiting + [running?.job].compactMap(\.self)
    guard let longest = jobs.map(\.command.timeout).max() else { return .zero }
    return finalJobs.reduce(longest + pause) { $0 + waiting[$1].command.timeout + pause }
  }
}
