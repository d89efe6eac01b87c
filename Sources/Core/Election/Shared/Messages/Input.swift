// Everything that can happen to a node. The daemon turns what happens on the host into these; nothing else reaches the
// state machines.

import Base
import Etcd
import Health
import Heartbeats
import Settings
import VRRP

package enum Input: Hashable, Codable, Sendable {
  /// The agent begins. Kernel state from an earlier incarnation has not been undone yet.
  case start
  /// The time given by `Node.nextDeadline` has come, or may have.
  case timer
  /// A heartbeat arrived whose MAC holds.
  case heartbeat(Heartbeat)
  /// A router, of the cluster or not, has advertised that it is master of a group by VRRP. It was sent `to` this host
  /// from where this one would send.
  case advertisement(group: WireID, Advertisement, from: IPAddress, to: IPAddress)
  /// All groups for which this host cannot send or receive advertisements, and why, whenever that has changed.
  case routerFaults([WireID: String])
  /// A probe came to a result: of the service here, or of the one on another node.
  case probe(group: WireID, name: String, of: String? = nil, result: ProbeResult)
  case link(interface: String, isUp: Bool)
  /// This node can be heard and hear, or cannot: its own addresses answer on this host, or none of them does. They are
  /// on these interfaces.
  case reach(Bool, through: Set<String>)
  /// All that bars this host from virtual addresses, whenever that has changed or the configuration has.
  case addressFaults([VirtualAddress: AddressFault])
  /// An effect on addresses is done.
  case addressesChanged(group: WireID, operation: UInt64, failure: String?)
  /// The real MAC addresses of this host, by the `interface` of the VIPs, whenever they have changed or the
  /// configuration has.
  case hardwareAddresses([String: HardwareAddress])
  /// The address families that an established BGP session carries, and those of them whose routers have all been silent
  /// for two keepalive intervals, whenever these or the count have changed.
  case bgpSessions(
    Set<IPAddress.Family>,
    silent: Set<IPAddress.Family> = [],
    count: BGPSessionCount = BGPSessionCount()
  )
  /// `Effect.forward` is done.
  case forwardingChanged(group: WireID, operation: UInt64, failure: String?)
  /// The kernel cannot go on forwarding, for this cause.
  case forwardingLost(group: WireID, cause: String)
  /// `Effect.countConnections` is done; nil when the kernel does not say.
  case connectionsCounted(group: WireID, operation: UInt64, count: Int?)
  /// A hook that was waited for has ended, or its time is up; why it refuses what it was run for, if it does.
  case hookFinished(group: WireID, operation: UInt64, refusal: String?)
  /// The program of `master` or `before-promote` has ended, even if it was stopped or is no longer awaited.
  case hookEnded(group: WireID)
  /// The program of a state hook or a `before-` hook has begun or ended. Each that begins ends once.
  case hookProgress(group: WireID, HookProgress)
  /// A lease could not be begun, renewed or used. Comes before any other input.
  case leaseLost(LeaseLoss)
  /// Addresses that this node holds have disappeared without its doing.
  case addressesLost(group: WireID, [VirtualAddress])
  /// Another host, which is none of the cluster's, says that it has an address of this group.
  case addressClaimed(group: WireID, AddressConflict)
  /// Another node has answered a ping of an address of this group.
  case vipAnswered(group: WireID, VIPAnswer)
  /// What the neighbours know of this group's addresses is outdated, such as a MAC address.
  case neighboursOutdated(group: WireID)
  /// The arbiter outside of the cluster has said something.
  case arbiter([ArbiterNews])
  /// A peer, by its position, is to get a heartbeat without groups, which has room for `Heartbeat.outages`.
  case sendEmpty(to: Int)
  /// The operator asks for a handover; to the best successor when no node is named.
  /// A forced one overrules a handicap, or declares that node's database the true primary.
  case handover(request: UInt64, group: WireID, to: String?, isForced: Bool = false)
  /// A manual handover to this node is not to suspend failback any longer.
  case endManualHandover(group: WireID)
  /// Faults are injected on purpose until then, and say nothing of the hosts; nil when that is over.
  case drill(until: Instant?)
  /// `Effect.countFrames` is done; nil when the kernel does not say.
  case framesCounted(UInt64?)
  /// The operator turns maintenance on, up to some time or without end, or off.
  case maintenance(on: Bool, until: Instant?)
  /// The configuration changed; cluster, nodes' names and this node are the same as before. Its fingerprint comes
  /// along, since that of thousands of groups takes longer than a lease can wait.
  case reconfigure(ClusterSettings, fingerprint: UInt64)
  /// All anycast groups whose real servers all have a verdict, whenever that has changed.
  case serversProbed(Set<WireID>)
  /// Something has changed that the peers show of this host.
  case host(HostNews)
  /// The agent is asked to stop: hand everything over, then say so.
  case leave
  /// The agent is asked to stop once more: it waits for no drain any longer.
  case leaveNow

  /// The same for a caller that has the time.
  package static func reconfigure(_ settings: ClusterSettings) -> Input {
    .reconfigure(settings, fingerprint: settings.fingerprint)
  }
}
