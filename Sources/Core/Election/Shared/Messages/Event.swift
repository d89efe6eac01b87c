// The events that make up the journal, the log and `baton why`.

import Base
import Health
import Heartbeats

package enum Event: Hashable, Sendable {
  /// An event of the named group.
  case group(String, GroupEvent)
  /// A peer was heard for the first time, or again.
  case peerAlive(node: String)
  case peerRestarted(node: String)
  /// A peer was declared dead, because it stayed silent and answered no challenge.
  case peerDead(node: String, silence: Duration, challenges: Int)
  /// A peer was silent for almost long enough to be declared dead.
  case nearMiss(node: String, CloseCall)
  /// A peer sent its shutdown notice.
  case peerLeft(node: String)
  /// A peer's guardian sent a death notice: the agent is gone, and its VIPs are released.
  case peerObituary(node: String)
  case linkChanged(interface: String, isUp: Bool, isMissing: Bool = false)
  case maintenance(on: Bool)
  /// The agent woke up late by this duration.
  case late(Duration)
  /// This host was paused together with its clock, as a VM can be. A peer's timestamps revealed the pause.
  case stoodStill(Duration, seenBy: String)
  /// This node's timeout, which is the length of its lease, has changed.
  case timeoutChanged(TimeoutStatus)
  case leaseLost(LeaseLoss)
  /// Another node's configuration puts some of a group's VIPs into a group with a different name.
  case configurationsDisagree(Disagreement, node: String)
  /// Another node may be using a different etcd cluster. Nil means that the doubt is resolved.
  case arbiterDisputed(ArbiterDispute?)
  /// A new configuration is in force.
  case reconfigured
  /// An internal invariant was violated, which is a bug in Baton.
  case defect(String)
}

package enum GroupEvent: Hashable, Sendable {
  /// A group changed its state on this node.
  case transition(from: GroupState, to: GroupState, term: UInt64, reason: Reason)
  case handoverBegan(to: String, cause: HandoverCause)
  /// A handover that this node began has failed, so the group has not moved.
  case handoverFailed(to: String, cause: String)
  /// The group was handed over, and its open connections have `limit` to finish on this host. Here and in the next
  /// three cases, `isDefault` marks the default drain, whose failure is no warning since nobody has asked for it.
  case drainBegan(to: String, limit: Duration, isDefault: Bool = false)
  /// The drain has ended. `finished` and `left` are the numbers of connections at the last count. Those left are reset
  /// unless this node took the group back.
  case drainEnded(DrainEnd, finished: Int, left: Int, after: Duration, isDefault: Bool = false)
  /// A group that should drain is handed over without draining, so its connections are reset.
  case drainSkipped(cause: String, isDefault: Bool = false)
  /// Forwarding to draining nodes could not be set up, or has stopped working.
  case forwardingFailed(cause: String, isDefault: Bool = false)
  /// A provisional takeover (ride-through) has begun or ended. `node` is the old master.
  case rideThrough(node: String, RideThroughStep)
  /// This node stays master although it is ineligible, because no live node is eligible.
  case kept(though: Ineligibility)
  /// The group's databases have changed roles, or their roles conflict.
  case primary(PrimaryNews)
  /// A move of the group waits for a manual handover. Nil means that no move is waiting any more.
  case movePending(PendingMove?)
  /// Another node is seen to be the group's master.
  case masterSeen(node: String, term: UInt64)
  /// The group has had no master for longer than a takeover needs.
  case vacant(for: Duration)
  /// Split brain: both this node and the named one are master.
  case rivalSeen(node: String)
  /// A node whose heartbeats do not arrive still answers pings of the VIPs, so this node does not take over. `node`
  /// names several nodes if the answers could come from any of them.
  case heartbeatsBlocked(node: String)
  /// An unknown host answers pings of a VIP, and this node has heard no peer since its start, so it does not take over.
  case unknownHolder(HardwareAddress)
  /// A master whose heartbeats were blocked has stopped answering pings of the VIPs.
  case vipUnanswered(node: String, for: Duration)
  /// A peer reported an implausibly high term, which is ignored. This is logged once per incarnation of the peer.
  case termRefused(node: String, term: UInt64)
  /// Another program removed a VIP, and the agent is adding it again.
  case addressRepaired(VirtualAddress)
  /// A host outside the cluster answers for one of the group's VIPs.
  case addressClaimed(AddressConflict, yields: Bool)
  /// A fault keeps this host from serving a VIP. Nil means that the fault has ended.
  case addressFault(VirtualAddress, AddressFault?)
  /// The `before-promote` hook refused the promotion or timed out.
  case promotionRefused(cause: String)
  /// Adding or removing VIPs failed.
  case addressesFailed(String)
  /// A probe's verdict changed. `of` names the node whose service is probed, and is nil for the local service.
  case probeChanged(probe: String, of: String?, isPassing: Bool, detail: String)
  /// A probe's contribution to this node's priority has changed.
  case probeWeighs(probe: String, weight: Int)
  /// Another node that probes this node's service has reached a verdict.
  case probeSeen(probe: String, by: String, verdict: ProbeVerdict)
  /// The service has begun or ceased to turn the probe away while it serves its clients.
  case serviceFull(probe: String, isFull: Bool)
  /// The probe has failed on several masters in a row, so the next move waits.
  case failureFollows(probe: String, masters: Int, wait: Duration)
  /// Failback is damped: this node has lost the group so often that it must stay healthy for the given time before it
  /// asks for the group again.
  case damped(losses: Int, for: Duration)
  /// A group had to move to a node whose configuration lacks some of its VIPs. Both the old and the new master note it.
  case addressesDropped(MissingAddresses, node: String)
}

/// An event that concerns the primary and replica roles of a group's databases.
package enum PrimaryNews: Hashable, Sendable {
  case promoted
  /// An operator has declared this node's server the true primary.
  case forced
  case superseded(by: String)
  case reinstated
  /// The databases on these nodes have all been primary at once for longer than a switchover takes.
  case conflict([String])
  case conflictEnded
}
