// Programs of one group that run one after the other.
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
  /// The number by which the node waits for its answer; nil when it does not wait.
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
    /// Its time was up, which has been reported.
    var isOverdue = false
  }

  var running: Run?
  private(set) var waiting: [HookJob] = []

  /// How many jobs wait at most.
  static let capacity = 16

  var isEmpty: Bool { running == nil && waiting.isEmpty }

  /// Adds a job; the oldest one, if there is no room for it any more.
  mutating func add(_ job: HookJob) -> HookJob? {
    waiting.append(job)
    return waiting.count > Self.capacity ? waiting.removeFirst() : nil
  }

  /// Takes the job whose turn it is; nil while another one runs.
  mutating func takeNext() -> HookJob? {
    running == nil && !waiting.isEmpty ? waiting.removeFirst() : nil
  }

  /// Takes away the job with this number, if it has not had its turn.
  mutating func remove(_ operation: UInt64) -> HookJob? {
    waiting.firstIndex { $0.operation == operation }.map { waiting.remove(at: $0) }
  }

  /// Takes away the jobs of this hook that have not had their turn.
  mutating func removeAll(of hook: Hook) -> [HookJob] {
    defer { waiting.removeAll { $0.hook == hook } }
    return waiting.filter { $0.hook == hook }
  }

  /// Takes away all that have not had their turn.
  mutating func removeAll() { waiting.removeAll() }
}
