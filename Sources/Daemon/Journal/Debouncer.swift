// Many changes of one moment are one piece of work.

import NIOCore

/// Does something soon, and once, however often that is asked for until then. Used on its loop only.
package final class Debouncer: Sendable {
  private let delay: TimeAmount
  private let eventLoop: any EventLoop
  private let isDue: NIOLoopBoundBox<Bool>

  package init(_ delay: TimeAmount, on eventLoop: any EventLoop) {
    self.delay = delay
    self.eventLoop = eventLoop
    isDue = .makeBoxSendingValue(false, eventLoop: eventLoop)
  }

  /// Has the work done after the delay, or after `longer` if that is more, unless that is due already.
  package func schedule(atLeast longer: TimeAmount = .zero, _ work: @escaping @Sendable () -> Void) {
    guard !isDue.value else { return }
    isDue.value = true
    eventLoop.scheduleTask(in: max(delay, longer)) { [isDue] in
      isDue.value = false
      work()
    }
  }
}
