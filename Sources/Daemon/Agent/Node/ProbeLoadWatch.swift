// Probes are queued when too many run at once, which delays their verdicts.

import Journal
import NIOCore
import Probes

/// Warns once a minute when probes had to wait.
struct ProbeLoadWatch {
  private let task: RepeatedTask
  private let eventLoop: any EventLoop

  init(_ probes: ProbeRunner, _ services: Services) {
    let (eventLoop, journal) = (services.eventLoop, services.journal)
    self.eventLoop = eventLoop
    let reported = NIOLoopBoundBox.makeBoxSendingValue(0, eventLoop: eventLoop)
    task = eventLoop.scheduleRepeatedTask(initialDelay: .minutes(1), delay: .minutes(1)) { _ in
      probes.load { load in
        eventLoop.execute {
          let more = load.heldBack - reported.value
          reported.value = load.heldBack
          guard more > 0 else { return }
          journal.warn(
            "\(more) probes were queued within a minute, and \(load.underWay) are running; raise their `interval`, "
              + "or `concurrency` in `probes`"
          )
        }
      }
    }
  }

  /// Stops the watch. Once this returns, the probe runner is no longer queried.
  func stop() throws {
    let isStopped = eventLoop.makePromise(of: Void.self)
    task.cancel(promise: isStopped)
    try isStopped.futureResult.wait()
  }
}
