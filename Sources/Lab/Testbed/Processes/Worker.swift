// A thread inside one of the lab's network namespaces. setns(2) moves a single thread, so client, observers and attacker
// can be one program with one clock. Real-time priority, where permitted, keeps their timing accurate on a busy machine.

import CLinux
import Glibc
import Synchronization

/// A thread, mostly in a network namespace.
package final class Worker: Sendable {
  /// The thread's work, and its error if it failed.
  private final class Task: Sendable {
    let namespace: Int32?
    let body: @Sendable () throws(DrillError) -> Void
    let failure = Mutex<DrillError?>(nil)

    init(namespace: Int32?, body: @escaping @Sendable () throws(DrillError) -> Void) {
      self.namespace = namespace
      self.body = body
    }

    func run() {
      do throws(DrillError) {
        if let namespace, setns(namespace, CLONE_NEWNET) != 0 { throw .system("enter", "a network namespace") }
        try body()
      } catch {
        failure.withLock { $0 = error }
      }
      if let namespace { close(namespace) }
    }
  }

  private let thread: pthread_t
  private let task: Task

  /// Starts a thread.
  ///
  /// - Parameters:
  ///   - namespace: The name of the network namespace to run in; the program's own unless given.
  ///   - realtimePriority: The SCHED_FIFO priority to ask for, if any; refused silently, as in a user namespace.
  ///   - body: What to do.
  package init(
    in namespace: String? = nil,
    realtimePriority: Int32? = nil,
    body: @escaping @Sendable () throws(DrillError) -> Void
  ) throws(DrillError) {
    var descriptor: Int32?
    if let namespace {
      let path = Namespace.path(of: namespace)
      let opened = open(path, O_RDONLY | O_CLOEXEC)
      guard opened >= 0 else { throw .system("open", path) }
      descriptor = opened
    }
    let task = Task(namespace: descriptor, body: body)
    self.task = task
    var thread = pthread_t()
    let code = pthread_create(
      &thread,
      nil,
      { argument in
        guard let argument else { return nil }
        let task = Unmanaged<Task>.fromOpaque(argument).takeRetainedValue()
        task.run()
        return nil
      },
      Unmanaged.passRetained(task).toOpaque()
    )
    guard code == 0 else { throw .system("start", "a thread", code: code) }
    self.thread = thread
    guard let realtimePriority else { return }
    var parameters = sched_param()
    parameters.sched_priority = realtimePriority
    pthread_setschedparam(thread, SCHED_FIFO, &parameters)
  }

  /// Runs some work on a thread in a namespace, and waits for its result.
  package static func result<Value: Sendable>(
    in namespace: String,
    realtimePriority: Int32? = nil,
    of work: @escaping @Sendable () throws(DrillError) -> Value
  ) throws(DrillError) -> Value {
    let result = Mutex<Value?>(nil)
    try Worker(in: namespace, realtimePriority: realtimePriority) { () throws(DrillError) in
      let value: Value = try work()
      result.withLock { $0 = value }
    }.join()
    guard let value = result.withLock({ $0 }) else { throw DrillError("run", "a thread", "it gave no result") }
    return value
  }

  /// Waits for the thread's end.
  ///
  /// - Throws: The error that the thread's work threw.
  package func join() throws(DrillError) {
    pthread_join(thread, nil)
    if let failure = task.failure.withLock({ $0 }) { throw failure }
  }
}
