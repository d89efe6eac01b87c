// Everything that can happen to a node. The daemon turns what happens on the host into these; nothing else reaches the
// state machines.

import Base
import Etcd
import Health
import Heartbeats
import Settings
import VRRP

package enum Input: Hashable, Codable, Sendable {
  /// The agent has started. Kernel state that the previous agent left behind has not been cleaned up yet.
  case start
  /// The timer for `Node.nextDeadline` has fired, possibly early.
  case timer
  /// A heartbeat with a valid message authentication code has arrived.
  case heartbeat(Heartbeat)
  /// A VRRP advertisement has arrived from a router, which need not be a node of the cluster. `to` is the local address
  /// from which this host would send its own advertisements.
  case advertisement(group: WireID, Advertisement, from: IPAddress, to: IPAddress)
  /// The groups for which this host cannot send or receive VRRP advertisements, each with the cause. The whole list is
  /// delivered after every change.
  case routerFaults([WireID: String])
  /// A probe has produced a result. `of` names the node whose service was probed, and is nil for the local service.
  case probe(group: WireID, name: String, of: String? = nil, result: ProbeResult)
  case link(interface: String, isUp: Bool)
  /// Whether at least one of this node's own addresses is usable, so that it can exchange heartbeats. `through` lists
  /// the interfaces that have those addresses.
  case reach(Bool, through: Set<String>)
  /// The VIPs that this host cannot serve, each with the cause. The whole list is delivered after every change and
  /// reload.
  case addressFaults([VirtualAddress: AddressFault])
  /// The interfaces of VIPs that heartbeats can bypass. The whole set is delivered after every change.
  case bypassedLinks(Set<String>)
  /// The result of `Effect.askLinks`.
  case linksAnswered([LinkAnswer])
  /// An effect that adds, removes or drains VIPs has finished.
  case addressesChanged(group: WireID, operation: UInt64, failure: String?)
  case addressProgress(group: WireID, AddressProgress)
  /// The real MAC addresses of this host, by the `interface` of the VIPs, whenever they have changed or the
  /// configuration has.
  case hardwareAddresses([String: HardwareAddress])
  /// The BGP sessions have changed. The first set has the address families that an established BGP session carries, and
  /// `silent` has those whose routers have all been silent for two keepalive intervals.
  case bgpSessions(
    Set<IPAddress.Family>,
    silent: Set<IPAddress.Family> = [],
    count: BGPSessionCount = BGPSessionCount()
  )
  /// `Effect.forward` is done.
  case forwardingChanged(group: WireID, operation: UInt64, failure: String?)
  /// The kernel can no longer forward the group's packets to draining nodes.
  case forwardingLost(group: WireID, cause: String)
  /// The result of `Effect.countConnections`. The count is nil if the kernel could not provide it.
  case connectionsCounted(group: WireID, operation: UInt64, count: Int?)
  /// The result of `Effect.findClients`. Nil if the kernel could not tell.
  case clientsFound(group: WireID, operation: UInt64, Bool?)
  /// A hook that the group waited for has ended or timed out. `refusal` says why it failed, and is nil on success.
  case hookFinished(group: WireID, operation: UInt64, refusal: String?)
  /// The process of a `master` or `before-promote` hook has exited. This is reported even for a cancelled hook.
  case hookEnded(group: WireID)
  /// The process of a state hook or a `before-` hook has started or ended. Every start is followed by exactly one end.
  case hookProgress(group: WireID, HookProgress)
  /// A lease could not be begun, renewed or used. This input is delivered before any other pending one.
  case leaseLost(LeaseLoss)
  /// Something other than the agent has removed VIPs that this node holds.
  case addressesLost(group: WireID, [VirtualAddress])
  /// A host outside the cluster answers for one of the group's VIPs.
  case addressClaimed(group: WireID, AddressConflict)
  /// Another node has answered a ping of an address of this group.
  case vipAnswered(group: WireID, VIPAnswer)
  /// The neighbours' ARP or neighbour cache entries for the group's VIPs are stale, for example after a MAC change.
  case neighboursOutdated(group: WireID)
  /// Replies or notifications have arrived from the arbiter (etcd).
  case arbiter([ArbiterNews])
  /// Asks for a heartbeat without group records, which leaves room for `Heartbeat.outages`. `to` is the peer's index.
  case sendEmpty(to: Int)
  /// The operator asks for a handover, to the best successor if `to` is nil. A forced handover accepts a successor with
  /// a `Handicap`, or declares the successor's database the true primary.
  case handover(request: UInt64, group: WireID, to: String?, isForced: Bool = false)
  /// The manual handover that gave this node the group should stop suspending failback.
  case endManualHandover(group: WireID)
  /// `baton drill` injects faults until the given time, so they do not count against the hosts. Nil ends the drill.
  case drill(until: Instant?)
  /// The result of `Effect.countFrames`. Nil if the kernel could not provide the count.
  case framesCounted(UInt64?, anywhere: UInt64?)
  /// The write for one `Effect.keepInterval` has reached the disk.
  case intervalKept
  /// The operator turns maintenance on or off. With a nil `until`, maintenance has no time limit.
  case maintenance(on: Bool, until: Instant?)
  /// The configuration was reloaded; the cluster, the nodes' names and this node's identity are unchanged. The caller
  /// supplies the fingerprint, because hashing thousands of groups here could let the lease expire.
  case reconfigure(ClusterSettings, fingerprint: UInt64)
  /// The anycast groups whose real servers all have a probe verdict. The whole set is delivered after every change.
  case serversProbed(Set<WireID>)
  /// A fact about this host has changed that heartbeats pass on to the peers.
  case host(HostNews)
  /// The agent is asked to stop. The node hands over all its groups, and then emits `Effect.left`.
  case leave
  /// The agent is asked to stop a second time, so it no longer waits for drains to finish.
  case leaveNow

  /// Builds the `reconfigure` input and computes the fingerprint, which is slow with thousands of groups.
  package static func reconfigure(_ settings: ClusterSettings) -> Input {
    .reconfigure(settings, fingerprint: settings.fingerprint)
  }
}
