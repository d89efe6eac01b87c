// Scheduling priorities on a busy machine. The hosts of the lab stand for machines of their own, so what runs on them
// goes before all that this machine does besides; the observers go before the observed. All of it needs a privilege
// that no process has in a user namespace: there the drill relies on `ProcessorWatch` alone.

import Glibc

/// Real-time priorities (SCHED_FIFO and SCHED_RR of sched(7)), 1 to 99.
package enum Precedence {
  /// What runs on the lab's hosts.
  package static let hosts: Int32 = 1
  /// The bystander at the switch.
  package static let bystander: Int32 = 19
  /// The client.
  package static let client: Int32 = 20
  /// The heartbeats of agents with `realtime: true`, which choose it themselves.
  package static let realtimeAgents: Int32 = 40

  /// Gives the calling thread, and all that it starts from now on, a priority; 0 makes it an ordinary one again.
  ///
  /// - Returns: Whether it is permitted.
  @discardableResult
  package static func take(_ priority: Int32) -> Bool {
    var parameters = sched_param()
    parameters.sched_priority = priority
    // 0 is the calling thread.
    return sched_setscheduler(0, priority > 0 ? SCHED_RR : SCHED_OTHER, &parameters) == 0
  }
}
