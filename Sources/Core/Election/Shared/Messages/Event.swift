// The events that make up the journal, the log and `baton why`.

import Base
import Health
import Heartbeats

package enum Event: Hashable, Sendable {
  /// A group changed its state on this node.
  case transition(group: String, from: GroupState, to: GroupState, term: UInt64, reason: Reason)
  case handoverBegan(group: String, to: String, cause: HandoverCause)
  /// A handover that was begun here came to nothing; the group stays.
  case handoverFailed(group: String, to: String, cause: String)
  /// The group was handed over, and its open connections may finish here for so long.
  case drainBegan(group: String, to: String, limit: Duration)
  /// The drain is over. So many connections had finished at the last count, and so many were left, which are reset
  /// unless the group was taken back.
  case drainEnded(group: String, DrainEnd, finished: Int, left: Int, after: Duration)
  /// A group with `drain` is handed over without one, so its connections are reset.
  case drainSkipped(group: String, cause: String)
  /// This node cannot forward to draining nodes, or cannot go on.
  case forwardingFailed(group: String, cause: String)
  /// A step of the ride-through for an old master.
  case rideThrough(group: String, node: String, RideThroughStep)
  /// A group stays here although something forbids it, since no live node may hold it.
  case kept(group: String, though: Ineligibility)
  /// Something has happened to the role of a group's databases.
  case primary(group: String, PrimaryNews)
  /// A move waits for the operator, or none does any more.
  case movePending(group: String, PendingMove?)
  /// Another node is seen to be the group's master.
  case masterSeen(group: String, node: String, term: UInt64)
  /// No node holds a group, and a takeover would have been over by now.
  case vacant(group: String, for: Duration)
  /// Two nodes are master: this one and another.
  case rivalSeen(group: String, node: String)
  /// A node that is not heard answers pings of the VIPs, so they are not taken over. Several are named where it may be
  /// any of them.
  case heartbeatsBlocked(group: String, node: String)
  /// It has stopped answering them.
  case vipUnanswered(group: String, node: String, for: Duration)
  /// A peer named a term that no changes of masters can have led to; it is ignored. Noted once for each incarnation of
  /// the peer.
  case termRefused(group: String, node: String, term: UInt64)
  /// An address of the group had been removed by another program and is put back.
  case addressRepaired(group: String, VirtualAddress)
  /// Another host, which is none of the cluster's, answers for an address that is held here.
  case addressClaimed(group: String, AddressConflict, yields: Bool)
  /// Something bars this host from an address of the group, or nothing does any more.
  case addressFault(group: String, VirtualAddress, AddressFault?)
  /// The hook before a promotion refused it, or did not answer.
  case promotionRefused(group: String, cause: String)
  /// An operation on addresses failed.
  case addressesFailed(group: String, String)
  /// A peer was heard for the first time, or again.
  case peerAlive(node: String)
  case peerRestarted(node: String)
  /// A peer fell silent for good.
  case peerDead(node: String, silence: Duration, challenges: Int)
  /// A peer was silent for nearly as long as it takes to be given up.
  case nearMiss(node: String, CloseCall)
  /// A peer sent its shutdown notice.
  case peerLeft(node: String)
  /// A peer's guardian said that the agent is gone and its addresses released.
  case peerObituary(node: String)
  /// A probe's verdict changed: of the service here, or of the one on another node.
  case probeChanged(group: String, probe: String, of: String?, isPassing: Bool, detail: String)
  /// What a probe adds to the priority here has changed.
  case probeWeighs(group: String, probe: String, weight: Int)
  /// Another node has come to a verdict on the service here.
  case probeSeen(group: String, probe: String, by: String, verdict: ProbeVerdict)
  case linkChanged(interface: String, isUp: Bool, isMissing: Bool = false)
  case maintenance(on: Bool)
  /// This agent ran late.
  case late(Duration)
  /// This host stood still, and its clock with it, as a peer's clock shows.
  case stoodStill(Duration, seenBy: String)
  /// This node's lease has another length.
  case timeoutChanged(TimeoutStatus)
  case leaseLost(LeaseLoss)
  /// This node has lost a group so often that it must be well for this long before it asks for it.
  case damped(group: String, losses: Int, for: Duration)
  /// Another node's configuration has addresses of a group in a group of another name.
  case configurationsDisagree(Disagreement, node: String)
  /// A group had to move to a node whose configuration lacks some of its VIPs. Both the old and the new master note it.
  case addressesDropped(group: String, MissingAddresses, node: String)
  /// Another node may be using another etcd cluster, or none may any more.
  case arbiterDisputed(ArbiterDispute?)
  /// A new configuration is in force.
  case reconfigured
  /// Something happened that must not: a defect of Baton.
  case defect(String)
}

/// What a journal notes of a group's databases.
package enum PrimaryNews: Hashable, Sendable {
  case promoted
  /// An operator has declared this node's server the true primary.
  case forced
  case superseded(by: String)
  case reinstated
  /// These nodes' servers have all been primary for longer than a switchover takes.
  case conflict([String])
  case conflictEnded
}
