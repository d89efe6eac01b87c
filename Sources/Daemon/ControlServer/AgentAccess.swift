// What the control server needs of the agent, which lies above it.

import Base
import Control
import Recording
import System

/// A node that can be asked from any thread. Answers come on some thread.
package protocol NodeAccess: Sendable {
  /// How things stand.
  func snapshot(_ completion: @escaping @Sendable (Snapshot) -> Void)
  /// Hands a group over; answers when that is done, or refused.
  func handover(of group: String, to target: String?, isForced: Bool, answer: @escaping @Sendable (Response) -> Void)
  /// Ends the manual handover by which this node has a group, if it has it by one.
  func resumeFailback(of group: String)
  /// Switches maintenance; answers when every group has settled.
  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void)
  /// Says for how long faults are injected on purpose; nil when that is over.
  func noteDrill(for span: Duration?)
  /// Hands over what was recorded of the last minutes; nil when nothing was.
  func capture(_ completion: @escaping @Sendable (FlightRecording?) -> Void)
}

/// Has the daemon read its files again, and answers on some thread. The flags are those of `Command.reload`.
package typealias Reloader =
  @Sendable (_ check: Bool, _ all: Bool, _ peer: ControlPeer, _ reply: @escaping @Sendable (Response) -> Void) ->
  Void

/// The virtual services. Used on the control loop only.
package protocol BalancerAccess: Sendable {
  /// Reports on the services of the groups in `status`.
  func report(
    _ status: StatusReport,
    refusals: [RoutingEntry: Errno],
    _ completion: @escaping @Sendable (ServicesReport) -> Void
  )
  /// Begins or ends the drain of a server.
  func drainServer(
    _ request: ServerDrainRequest,
    _ status: StatusReport,
    refusals: [RoutingEntry: Errno],
    _ reply: @escaping @Sendable (Response) -> Void
  )
}
