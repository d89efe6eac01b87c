// The protocols through which the control server calls the agent, since it cannot import that higher module.

import Base
import Control
import Recording
import System

/// The local node. Any thread may call it, and the completions run on an unspecified thread.
package protocol NodeAccess: Sendable {
  /// Takes a snapshot of the node's current state.
  func snapshot(_ completion: @escaping @Sendable (Snapshot) -> Void)
  /// Completes once the node's event loop has had a turn.
  func ping(_ completion: @escaping @Sendable () -> Void)
  /// Hands a group over; answers when that is done, or refused.
  func handover(of group: String, to target: String?, isForced: Bool, answer: @escaping @Sendable (Response) -> Void)
  /// Has the standbys check the VIPs of one group, or of all; completes when a snapshot would show their findings.
  func checkVIPs(of group: String?, pings: Bool, completion: @escaping @Sendable () -> Void)
  /// Ends the hold on failback that a manual handover of the group to this node has set, if there is one.
  func resumeFailback(of group: String)
  /// Switches maintenance; answers when every group has settled.
  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void)
  /// Announces that a drill injects faults for this long; nil when the drill has ended.
  func noteDrill(for span: Duration?)
  /// Returns the flight recording of the last minutes; nil if nothing was recorded.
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
