// Follows an agent's journal over the control socket, and times each change of a probe's verdict by the drill's clock.

import Base
import Control
import Synchronization
import Testbed

/// Follows the verdicts of one agent until that ends.
package final class VerdictWatch: Sendable {
  /// A verdict that has changed.
  package struct Change: Hashable, Sendable {
    /// When the drill heard of it.
    package let time: Instant
    /// The probe's name.
    package let probe: String
    /// Whether the service now counts as healthy.
    package let isPassing: Bool
    /// The result of the deciding attempt, in the journal's words.
    package let outcome: String
  }

  private let changes = Mutex<[Change]>([])
  private let worker = Mutex<Worker?>(nil)

  /// Starts following.
  package init(_ client: ControlClient) throws(DrillError) {
    let worker = try Worker(realtimePriority: 10) { [self] () throws(DrillError) in
      // The stream ends when the agent exits, and by then its result is not needed.
      try? client.follow(.events(since: nil, limit: ControlProtocol.maximumEventLimit, follow: true)) {
        (response) throws(ControlError) in
        let now = MonotonicClock.now
        for record in try response.eventRecords() { note(record, at: now) }
        return true
      }
    }
    self.worker.withLock { $0 = worker }
  }

  /// Waits for the end of the agent.
  package func end() {
    try? worker.withLock { $0 }?.join()
  }

  /// What has changed since a moment, in order.
  package func changes(since moment: Instant) -> [Change] {
    changes.withLock { changes in changes.filter { $0.time >= moment } }
  }

  /// Waits until a probe's verdict has changed to this after a moment.
  ///
  /// - Returns: The first such change; nil at the timeout.
  package func wait(
    for probe: String,
    isPassing: Bool,
    since moment: Instant,
    until deadline: Instant
  ) -> Change? {
    var found: Change?
    _ = MonotonicClock.wait(atMost: max(deadline - MonotonicClock.now, .zero)) {
      found = changes(since: moment).first { $0.probe == probe && $0.isPassing == isPassing }
      return found != nil
    }
    return found
  }

  private func note(_ record: EventRecord, at now: Instant) {
    guard let probe = record.probe, let name = probe.name, let isPassing = probe.isPassing else { return }
    let change = Change(time: now, probe: name, isPassing: isPassing, outcome: probe.outcome ?? "")
    changes.withLock { $0.append(change) }
  }
}
