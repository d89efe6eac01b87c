// Works in the state directory so that a disk that hangs holds nothing but this thread. The thread has its own
// `FileTable`, and so cannot wake an event loop; a second thread delivers its results.

import Base
import NIOPosix
import Synchronization
import System

/// Runs jobs that use the disk, one after the other. Any thread may use it.
package final class DiskThread: Sendable {
  private let order: WriteOrder
  private let thread: NIOThreadPool = .started()
  private let replies: NIOThreadPool = DiskThread.sharedReplies
  /// When the running job began or last made progress; nil while there is none.
  private let busySince = Mutex<Instant?>(nil)
  /// Whether `finish` has waited in vain.
  private let isGivenUp = Atomic<Bool>(false)

  private static let sharedReplies: NIOThreadPool = .started()

  /// How long a disk may take before it counts as hanging.
  package static let patience: Duration = .seconds(3)

  package init(_ order: WriteOrder) {
    self.order = order
    thread.submit { _ in FileTable.unshare() }
  }

  /// Runs a job that changes nothing.
  ///
  /// - Parameter completion: Gets the result on an ordinary thread, in the order of the jobs. It must not block.
  func read<Value: Sendable>(
    _ job: @escaping @Sendable () -> Value,
    then completion: @escaping @Sendable (Value) -> Void
  ) {
    thread.submit { [self] _ in
      noteProgress()
      let value: Value = job()
      busySince.withLock { $0 = nil }
      replies.submit { _ in completion(value) }
    }
  }

  /// Runs a job once no write of an earlier agent is pending.
  func write<Value: Sendable>(
    _ job: @escaping @Sendable () -> Value,
    then completion: @escaping @Sendable (Value) -> Void
  ) {
    read({ [order] () -> Value in order.inTurn(job) }, then: completion)
  }

  /// Calls back once all earlier jobs and their completions have run.
  func flush(_ completion: @escaping @Sendable () -> Void) { read({ true }, then: { _ in completion() }) }

  /// Keeps a long job from passing for a disk that hangs.
  func noteProgress() { busySince.withLock { $0 = BootClock.now } }

  /// Says for how long the disk has been hanging; nil if it is not.
  var stall: String? {
    guard let since: Instant = busySince.withLock({ $0 }) else { return nil }
    let length: Duration = BootClock.now - since
    guard length >= Self.patience else { return nil }
    return "the disk has not answered for \(Duration.seconds(length.components.seconds).readable)"
  }

  /// Waits for all jobs so far, and returns whether they are done. After one failure it waits no more, since the many
  /// clusters of a witness share the thread.
  package func finish(by deadline: Instant) -> Bool {
    guard !isGivenUp.load(ordering: .relaxed) else { return false }
    let result = LateResult<Bool>()
    flush { result.provide(true) }
    let isDone: Bool = result.wait(while: { BootClock.now < deadline }) ?? false
    isGivenUp.store(!isDone, ordering: .relaxed)
    return isDone
  }
}

extension NIOThreadPool {
  /// A pool with one running thread. NIO aborts the process if it cannot start a thread, so no pool starts on first use.
  package static func started() -> NIOThreadPool {
    let pool = NIOThreadPool(numberOfThreads: 1)
    pool.start()
    return pool
  }
}
