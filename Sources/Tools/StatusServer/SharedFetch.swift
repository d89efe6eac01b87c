// However many clients want a report, the agent is asked once at a time, and a recent answer is used again.

import NIOPosix

/// The control socket's client blocks, so it gets threads of its own.
private let threads: NIOThreadPool = {
  let pool = NIOThreadPool(numberOfThreads: 4)
  pool.start()
  return pool
}()

actor SharedFetch<Value: Sendable> {
  private let lifetime: Duration
  private var last: (value: Value, revision: Int, time: ContinuousClock.Instant)?
  private var running: (task: Task<Value, Never>, revision: Int)?

  /// - Parameter lifetime: For how long an answer serves others.
  init(lifetime: Duration) { self.lifetime = lifetime }

  /// Returns the last answer, unless it has expired or belongs to another revision.
  func recent(at revision: Int) -> Value? {
    guard let last, last.revision == revision, .now - last.time < lifetime else { return nil }
    return last.value
  }

  /// Returns a recent answer, or that of the running fetch, or else fetches one.
  ///
  /// - Parameter revision: Grows whenever earlier answers become outdated.
  func value(at revision: Int = 0, _ fetch: @escaping @Sendable () -> Value) async -> Value {
    // A fetch for an earlier revision may have been answered before the change. The next one cannot.
    if let running, running.revision < revision { _ = await running.task.value }
    if let value = recent(at: revision) { return value }
    if let running { return await running.task.value }
    let task = Task<Value, Never> {
      let value: Value = await withCheckedContinuation { (continuation: CheckedContinuation<Value, Never>) in
        threads.submit { _ in continuation.resume(returning: fetch()) }
      }
      self.last = (value, revision, .now)
      self.running = nil
      return value
    }
    running = (task, revision)
    return await task.value
  }
}
