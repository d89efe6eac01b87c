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
  }

  var running: Run?
  private(set) var waiting: [HookJob] = []

  /// How many jobs wait at most.
  static let capacity = 16

  var isEmpty: Bool { running == nil && waiting.isEmpty }

  /// Appends a job. If the queue overflows, removes and returns the oldest job.
  mutating func add(_ job: HookJob) -> HookJob? {
    waiting.append(job)
    return waiting.count > Self.capacity ? waiting.removeFirst() : nil
  }

  /// Removes and returns the next job. Returns nil while another job runs.
  mutating func takeNext() -> HookJob? {
    running == nil && !waiting.isEmpty ? waiting.removeFirst() : nil
  }

  /// Removes and returns the job of this operation, unless it has already started.
  mutating func remove(_ operation: UInt64) -> HookJob? {
    waiting.firstIndex { $0.operation == operation }.map { waiting.remove(at: $0) }
  }

  /// Removes and returns the waiting jobs of this hook.
  mutating func removeAll(of hook: Hook) -> [HookJob] {
    defer { waiting.removeAll { $0.hook == hook } }
    return waiting.filter { $0.hook == hook }
  }

  /// Removes all waiting jobs. A running job is not affected.
  mutating func removeAll() { waiting.removeAll() }
}
