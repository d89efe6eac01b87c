// The threads of a client or an observer, which work until the drill has seen enough.

import Synchronization

/// Threads that are told to stop together.
package final class Background: Sendable {
  private let stopping = Atomic<Bool>(false)
  private let workers = Mutex<[Worker]>([])

  package init() {}

  /// A thread's work must check this regularly, and return once it is true.
  package var isStopping: Bool { stopping.load(ordering: .relaxed) }

  /// Starts a thread, with the parameters of `Worker`.
  package func start(
    in namespace: String? = nil,
    realtimePriority: Int32? = nil,
    body: @escaping @Sendable () throws(DrillError) -> Void
  ) throws(DrillError) {
    let worker = try Worker(in: namespace, realtimePriority: realtimePriority, body: body)
    workers.withLock { $0.append(worker) }
  }

  /// Tells the threads to stop, and waits for their end. A second call does nothing.
  package func stop() throws(DrillError) {
    stopping.store(true, ordering: .relaxed)
    while let worker = workers.withLock({ $0.popLast() }) { try worker.join() }
  }
}
