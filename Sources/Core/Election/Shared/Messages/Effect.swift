// Everything that a node wants done. The daemon carries these out in order, and so does the simulator (see
// `Execution`); effects that can fail report back as inputs.

import Base
import Etcd
import Heartbeats
import Settings
import VRRP

package enum Effect: Hashable, Sendable {
  /// Send this to a peer (its position in `ClusterSettings.nodes`) over the path that it names.
  case send(Heartbeat, to: Int)
  /// Advertise by VRRP that this host is master of a group, or stops.
  case advertise(group: WireID, Advertisement)
  /// What follows was decided under a lease that ends then. From then on nothing of it is sent, renewed or opened, and
  /// the lease is lost.
  case limit(until: Instant)
  /// The kernel may add, refresh and announce addresses until then; not at all when that is nil.
  case allowAddresses(until: Instant?)
  /// Tell the guardian that the agent lives, with all obituaries: it counts as hung if it does not say so again until
  /// then.
  case beat(until: Instant, isHolding: Bool)
  /// Begin a lease that ends then; from now on only renewals keep it alive. A node lease begins with nothing open, a
  /// quorum lease with what is open already. A failure of this or any of the next two is answered by `Input.leaseLost`
  /// at once, before any other input.
  case beginLease(LeaseKind, until: Instant)
  /// Let a lease live until then, if it still does.
  case renewLease(LeaseKind, until: Instant)
  /// Open the gate for these addresses, up to the end of the lease.
  case openGate([VirtualAddress], until: Instant)
  /// Have the gate's rules renew leases of this length from now on. Fails like `openGate`.
  case retimeGate(Timing)
  /// Open the gate for these addresses only for TCP and its ICMP errors, up to the end of the lease. Fails like
  /// `openGate`.
  case drainGate([VirtualAddress], until: Instant)
  /// Close the gate for these addresses. Without effect where it is closed; failing it only leaves work to the kernel.
  case closeGate([VirtualAddress])
  /// Let the kernel keep these addresses for another lifetime.
  case refreshAddresses([VirtualAddress])
  /// Keep this for the guardian, in place of the one before for the same peer and path: to be sent should the agent
  /// die.
  case obituary(Heartbeat, to: Int)
  /// Put these addresses onto this host; answered by `Input.addressesChanged` with the same operation.
  case addAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Take these addresses off this host; answered by `Input.addressesChanged` with the same operation.
  case removeAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Keep these addresses for the connections that are open, and give up all else that a master has; answered by
  /// `Input.addressesChanged` with the same operation. `removeAddresses` or `addAddresses` ends that.
  case drainAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Count this host's connections to these addresses; answered by `Input.connectionsCounted` with the same operation.
  case countConnections(group: WireID, operation: UInt64, [VirtualAddress])
  /// Count the frames that these interfaces have received; answered by `Input.framesCounted`.
  case countFrames(interfaces: Set<String>)
  /// Forward like this, in place of what was asked for before; answered by `Input.forwardingChanged` with the same
  /// operation.
  case forward(group: WireID, operation: UInt64, Forwarding)
  /// Forward nothing of this group any more, whatever is still under way.
  case stopForwarding(group: WireID)
  /// Send neither resets nor tickles to clients whose connections to these addresses live on another host, for this
  /// long at most; nil ends that. It is in force before a later `addAddresses` is.
  case holdClients([VirtualAddress], for: Duration?)
  /// Refuse new TCP connections to these addresses, which are not here, for this long at most; nil ends that.
  case refuseClients([VirtualAddress], for: Duration?)
  /// Whether to keep this host's sockets of a group although another node serves it.
  case keepSockets(group: String, Bool)
  /// Have the arbiter give this node its vote for these groups, and give back what it has for any other; answered by
  /// `Input.arbiter`.
  case claimVotes([LockRequest])
  /// Tell the neighbours, once: gratuitous ARP and unsolicited neighbour advertisements. The first round of a burst is
  /// urgent.
  case announce(group: WireID, [VirtualAddress], isFirst: Bool)
  /// Announce these addresses by BGP, each in place of its former route. A higher term is preferred; without one, all
  /// nodes are equal. The first route of an address in a term is never prepended.
  case announceRoutes(group: WireID, [VirtualAddress], term: UInt64?, isPrepended: Bool)
  /// Withdraw the BGP routes of these addresses. Without effect where there is none.
  case withdrawRoutes([VirtualAddress])
  /// Ask the neighbours whether any of them has one of these addresses; answered by `Input.addressClaimed` if so.
  case askForOwners(group: WireID, [VirtualAddress])
  /// Resolve these addresses afresh and send them an echo request; answered by `Input.vipAnswered` where a node serves
  /// them. An echo request that went to the same MAC address at `echoSince` or later may stand for a new one.
  case pingVIPs(group: WireID, [VirtualAddress], askedAt: Instant, echoSince: Instant)
  /// Run these probes of this host's service now, or right after an attempt that is under way; answered by
  /// `Input.probe`.
  case probeAfresh(group: WireID, [String])
  /// Run the hook that is notified of this.
  case notifyHook(group: WireID, Transition)
  /// Run this hook, which is waited for; answered by `Input.hookFinished` with the same operation.
  case runHook(group: WireID, operation: UInt64, Hook, Transition)
  /// Stop the hook with this operation, or do not begin it: it is no longer awaited.
  case cancelHook(group: WireID, operation: UInt64)
  /// Note this for people.
  case journal(Event)
  /// Answer the operator's request.
  case answer(request: UInt64, HandoverAnswer)
  /// Keep this for the next incarnation: the highest term known of a group.
  case keepTerm(group: WireID, UInt64)
  /// Keep this for the next incarnation: the last term in which this node was master of a group.
  case keepMasterTerm(group: WireID, UInt64)
  /// Keep this for the next incarnation: the manual handover by which this node has a group.
  case keepHandover(group: WireID, LastingHandover?)
  /// Keep this for the next incarnation: whether this node has a group.
  case keepIncumbency(group: WireID, Incumbency?)
  /// Keep this for the next incarnation: the past of a group's database.
  case keepRole(group: WireID, RoleMemory)
  /// Keep this for the next incarnation: the `handover-only` list in force.
  case keepHandoverOnly(group: WireID, HandoverOnlyRecord?)
  /// Keep this for the next incarnation: whether the node is in maintenance, and until when.
  case keepMaintenance(on: Bool, until: Instant?)
  /// Keep this for the next incarnation: the longest interval by which a node of the cluster is known to live.
  case keepInterval(Duration)
  /// Keep this for the next incarnation: the names of the nodes on which all agree.
  case keepVoters([String])
  /// Everything is handed over or released: the process may end.
  case left
}

extension Effect {
  /// Whether this is left out once the lease has turned out to be lost: the lease must not be extended without the
  /// peers hearing of it.
  package var isUnderLease: Bool {
    switch self {
    case .send, .renewLease, .openGate, .drainGate, .retimeGate, .announceRoutes: true
    case .advertise(_, let advertisement): advertisement.priority != Advertisement.stopping
    case .limit, .allowAddresses, .beat, .beginLease, .closeGate, .refreshAddresses, .obituary, .addAddresses,
      .removeAddresses, .announce, .askForOwners, .pingVIPs, .notifyHook, .runHook, .cancelHook, .journal, .answer,
      .keepTerm, .claimVotes, .keepInterval, .keepMaintenance, .keepVoters, .left, .drainAddresses, .countConnections,
      .forward, .stopForwarding, .withdrawRoutes, .holdClients, .keepSockets, .probeAfresh, .refuseClients, .keepRole,
      .keepHandoverOnly, .keepMasterTerm, .keepHandover, .keepIncumbency, .countFrames:
      false
    }
  }
}

package enum HandoverAnswer: Hashable, Sendable {
  /// This node is master now.
  case done(master: String)
  /// Nothing changed; says why and what would help.
  case refused(String)
}
