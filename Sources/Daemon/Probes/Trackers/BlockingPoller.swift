// Runs checks that may block, such as statvfs on a dead NFS mount, on a separate thread with a timeout. A call that
// hangs in the kernel cannot be cancelled, so its thread is abandoned, and no second thread starts until it returns.

import Health
import NIOCore
import Synchronization
import System

/// Runs a blocking check on a side thread, one at a time: at each probe interval, and after change notifications.
/// Confined to one event loop.
final class BlockingPoller<Reading: Sendable> {
  /// The trigger of a check.
  enum Occasion {
    /// The probe's regular interval.
    case tick
    /// A change notification, such as an inotify event or a process exit.
    case news
  }

  /// Starts a thread, and returns false if none can be created.
  typealias StartThread = (@escaping @Sendable () -> Void) -> Bool

  private let loop: any EventLoop
  private let timeout: TimeAmount
  private let prepare: () -> @Sendable () -> Reading
  private let then: (Result<Reading, PollError>, Occasion) -> Void
  private let startThread: StartThread
  private let isStopped = StopFlag()
  private var occasion: Occasion?
  private var deadline: Scheduled<Void>?
  private var pause: Scheduled<Void>?
  private var isThreadOut = false
  private var hasMoreNews = false
  private var looksOnNews = 0

  /// - Parameters:
  ///   - prepare: Called on the event loop; returns the closure that performs one check.
  ///   - startThread: Starts the thread for a check.
  ///   - then: Receives the check's result or error, on the event loop.
  init(
    timeout: TimeAmount,
    on loop: any EventLoop,
    startThread: @escaping StartThread = { SideThread.start($0) },
    prepare: @escaping () -> @Sendable () -> Reading,
    then: @escaping (Result<Reading, PollError>, Occasion) -> Void
  ) {
    self.loop = loop
    self.timeout = timeout
    self.startThread = startThread
    self.prepare = prepare
    self.then = then
  }

  /// Starts the regular check. If a check is already running, its result counts as the regular one.
  func tick() {
    looksOnNews = 0
    if occasion == nil { look(.tick) } else { occasion = .tick }
  }

  /// Starts an unscheduled check after a change notification. The first few in an interval start at once, and then the
  /// delay doubles, so that constant changes cost only about a dozen checks per interval.
  func news() {
    guard pause == nil else { return }
    guard occasion == nil else {
      hasMoreNews = true
      return
    }
    // While an earlier check hangs, notifications are ignored; the regular checks report the timeout.
    guard !isThreadOut else { return }
    let delay: TimeAmount = looksOnNews < 4 ? .zero : .milliseconds(1 << min(Int64(looksOnNews) - 4, 20))
    looksOnNews += 1
    guard delay > .zero else { return look(.news) }
    pause = loop.assumeIsolated().scheduleTask(in: delay) { [weak self] in
      guard let self else { return }
      pause = nil
      if occasion == nil { look(.news) }
    }
  }

  /// Stops polling. No result is delivered afterwards.
  func stop() {
    isStopped.raise()
    deadline?.cancel()
    pause?.cancel()
    occasion = nil
  }

  private func look(_ occasion: Occasion) {
    guard !isStopped.isRaised else { return }
    self.occasion = occasion
    // The thread of an earlier check still hangs, so this check times out without starting another.
    guard !isThreadOut else { return finish(.failure(.timeout)) }
    deadline = loop.assumeIsolated().scheduleTask(in: timeout) { [weak self] in self?.finish(.failure(.timeout)) }
    let work = prepare()
    let home = NIOLoopBound(self, eventLoop: loop)
    let isStopped = isStopped
    isThreadOut = startThread {
      let reading = work()
      guard !isStopped.isRaised else { return }
      home.eventLoop.execute { home.value.returned(reading) }
    }
    if !isThreadOut { finish(.failure(.noThread)) }
  }

  private func returned(_ reading: Reading) {
    isThreadOut = false
    // A reading that arrives after the deadline is stale.
    if deadline != nil { finish(.success(reading)) }
  }

  private func finish(_ reading: Result<Reading, PollError>) {
    deadline?.cancel()
    deadline = nil
    guard let occasion, !isStopped.isRaised else { return }
    self.occasion = nil
    then(reading, occasion)
    guard hasMoreNews else { return }
    hasMoreNews = false
    news()
  }
}

/// The reason why a check produced no result.
struct PollError: Error, Hashable {
  let outcome: ProbeOutcome

  static let timeout = PollError(outcome: .timeout(.answer))
  /// No thread could be created for the check.
  static let noThread = PollError(outcome: .notAsked("no thread available"))
}

/// An atomic flag that is set once and can be read from any thread.
final class StopFlag: Sendable {
  private let state = Atomic(false)

  var isRaised: Bool { state.load(ordering: .acquiring) }

  func raise() { state.store(true, ordering: .releasing) }
}
