// The actions that the state machine asks for. The daemon and the simulator carry them out in order (see
// `EffectRunner`). An effect that can fail reports its result as an `Input`.

import Base
import Etcd
import Heartbeats
import Settings
import VRRP

package enum Effect: Hashable, Sendable {
  /// Send the heartbeat over the path that it names. `to` is the peer's index in `ClusterSettings.nodes`.
  case send(Heartbeat, to: Int)
  /// Send a VRRP advertisement, which says that this host is the group's master or is resigning.
  case advertise(group: WireID, Advertisement)
  /// The effects that follow were decided under a lease, or a beat, that ends at `until`. If they run later than that, the lease
  /// counts as lost, and nothing more is sent, renewed or opened.
  case limit(until: Instant)
  /// Allow VIPs to be added, refreshed and announced until the given time. Nil forbids all three.
  case allowAddresses(until: Instant?)
  /// Tell the guardian that the agent is alive, and pass it the death notices. The guardian treats the agent as hung
  /// unless another beat arrives before `until`.
  case beat(until: Instant, isHolding: Bool)
  /// Begin a lease that expires at `until` unless it is renewed. A node lease begins with the gate closed for all VIPs,
  /// while a quorum lease keeps open VIPs open. If this effect, `renewLease` or `openGate` fails, the next input is
  /// `Input.leaseLost`.
  case beginLease(LeaseKind, until: Instant)
  /// Extend a lease to `until`, unless it has already expired.
  case renewLease(LeaseKind, until: Instant)
  /// Open the gate for these addresses, up to the end of the lease.
  case openGate([VirtualAddress], until: Instant)
  /// Change the lease length in the gate's nftables rules. A failure is reported by `Input.leaseLost`.
  case retimeGate(Timing)
  /// Open the gate for these VIPs only for TCP and its ICMP errors, until the lease ends. A failure is reported by
  /// `Input.leaseLost`.
  case drainGate([VirtualAddress], until: Instant)
  /// Close the gate for these VIPs, if it is open. A failure is harmless, since the kernel closes the gate on a
  /// timeout.
  case closeGate([VirtualAddress])
  /// Renew the lifetime of these VIPs, so that the kernel does not expire them.
  case refreshAddresses([VirtualAddress])
  /// Store a death notice, which the guardian sends if the agent dies. It replaces the previous notice for the same
  /// peer and path.
  case obituary(Heartbeat, to: Int)
  /// Put these addresses onto this host; answered by `Input.addressesChanged` with the same operation.
  case addAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Take these addresses off this host; answered by `Input.addressesChanged` with the same operation.
  case removeAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Keep these VIPs for the open connections, but give up everything else that a master has. The result arrives as
  /// `Input.addressesChanged` with the same operation. A later `removeAddresses` or `addAddresses` ends the drain.
  case drainAddresses(group: WireID, operation: UInt64, [VirtualAddress])
  /// Count this host's connections to these addresses; answered by `Input.connectionsCounted` with the same operation.
  case countConnections(group: WireID, operation: UInt64, [VirtualAddress])
  /// Find out whether another host has an established TCP connection to one of these addresses; answered by
  /// `Input.clientsFound` with the same operation.
  case findClients(group: WireID, operation: UInt64, [VirtualAddress])
  /// Count the frames that these interfaces have received, and perhaps those from any other host; answered
  /// by `Input.framesCounted`.
  case countFrames(interfaces: Set<String>, andAnywhere: Bool)
  /// Ask neighbours by ARP or neighbour discovery. Answered by one `Input.linksAnswered`.
  case askLinks([LinkQuestion])
  /// Answer the probes by which a successor checks that it can forward these VIPs to this host. The successor may take
  /// the given time before it sends them.
  case answerTransitProbes([VirtualAddress], after: Duration)
  /// Replace the group's rules for forwarding to draining nodes; answered by `Input.forwardingChanged` with the same
  /// operation.
  case forward(group: WireID, operation: UInt64, Forwarding)
  /// Stop forwarding the group's packets to draining nodes, even if a `forward` effect has not finished yet.
  case stopForwarding(group: WireID)
  /// Send neither TCP resets nor tickles to clients whose connections to these VIPs live on another host, for at most
  /// the given time. Nil ends the hold. The hold takes effect before any later `addAddresses`.
  case holdClients([VirtualAddress], for: Duration?)
  /// Refuse new TCP connections to these VIPs, which this host does not hold, for at most the given time. Nil stops
  /// refusing them.
  case refuseClients([VirtualAddress], for: Duration?)
  /// Whether to keep this host's sockets of a group although another node serves it.
  case keepSockets(group: String, Bool)
  /// Request the arbiter's (etcd's) vote for these groups, and return its votes for all other groups; answered by
  /// `Input.arbiter`.
  case claimVotes([LockRequest])
  /// Send one round of gratuitous ARP and unsolicited neighbour advertisements. The first round of a burst is urgent.
  case announce(group: WireID, [VirtualAddress], isFirst: Bool)
  /// Announce these VIPs by BGP, replacing their previous routes. Routers are made to prefer a higher term; with a nil
  /// term, all nodes' routes are equal. The AS path of a VIP's first route in a term is never prepended.
  case announceRoutes(group: WireID, [VirtualAddress], term: UInt64?, isPrepended: Bool)
  /// Withdraw the BGP routes of these addresses. Without effect where there is none.
  case withdrawRoutes([VirtualAddress])
  /// Check by ARP or neighbour discovery whether another host has one of these VIPs. A reply arrives as
  /// `Input.addressClaimed`.
  case askForOwners(group: WireID, [VirtualAddress])
  /// Resolve these addresses afresh and send them an echo request; answered by `Input.vipAnswered` where a node serves
  /// them. An echo request that went to the same MAC address at `echoSince` or later may stand for a new one.
  case pingVIPs(group: WireID, [VirtualAddress], askedAt: Instant, echoSince: Instant)
  /// Run these probes of this host's service now, or right after an attempt that is under way; answered by
  /// `Input.probe`.
  case probeAfresh(group: WireID, [String])
  /// Run the hook that the transition names, without waiting for its result.
  case notifyHook(group: WireID, Transition)
  /// Run a hook whose result the group waits for; answered by `Input.hookFinished` with the same operation.
  case runHook(group: WireID, operation: UInt64, Hook, Transition)
  /// Stop the hook with this operation number, or do not start it, because its result is no longer needed.
  case cancelHook(group: WireID, operation: UInt64)
  /// Record the event in the journal and the log.
  case journal(Event)
  /// Answer the operator's request.
  case answer(request: UInt64, HandoverAnswer)
  /// Save the group's highest known term in the state file.
  case keepTerm(group: WireID, UInt64)
  /// Save the group's owner in the state file.
  case keepOwner(group: WireID, OwnerRecord)
  /// Save in the state file the names of the probes whose failure all nodes share. An empty list clears the entry.
  case keepSharedFailures(group: WireID, [String])
  /// Save the promotion history of the group's database in the state file.
  case keepRole(group: WireID, RoleMemory)
  /// Save the `handover-only` list that is in force in the state file.
  case keepHandoverOnly(group: WireID, HandoverOnlyRecord?)
  /// Save in the state file whether the node is in maintenance, and until when.
  case keepMaintenance(on: Bool, until: Instant?)
  /// Save in the state file the longest heartbeat interval that any node is known to base its lease on. It is answered
  /// by `Input.intervalKept`.
  case keepInterval(Duration)
  /// Save in the state file the names of the voting nodes, on which all nodes agree.
  case keepVoters([String])
  /// Save in the state file which configurations this node has replaced, and whether its own is outdated.
  case keepFiles(FileHistory)
  /// All groups have been handed over or released, so the process may exit.
  case left
}

extension Effect {
  /// Whether the effect is skipped once the lease is lost. The lease must not be extended without the peers hearing of
  /// it, and an announcement would draw the clients to a closed gate.
  package var isUnderLease: Bool {
    switch self {
    case .send, .renewLease, .openGate, .drainGate, .retimeGate, .announce, .announceRoutes: true
    case .advertise(_, let advertisement): advertisement.priority != Advertisement.stopping
    case .limit, .allowAddresses, .beat, .beginLease, .closeGate, .refreshAddresses, .obituary, .addAddresses,
      .removeAddresses, .askForOwners, .pingVIPs, .notifyHook, .runHook, .cancelHook, .journal, .answer, .keepTerm,
      .claimVotes, .keepInterval, .keepMaintenance, .keepVoters, .keepFiles, .left, .drainAddresses, .countConnections,
      .forward, .stopForwarding, .withdrawRoutes, .holdClients, .keepSockets, .probeAfresh, .refuseClients, .keepRole,
      .keepHandoverOnly, .keepOwner, .keepSharedFailures, .countFrames, .askLinks, .answerTransitProbes, .findClients:
      false
    }
  }
}

package enum HandoverAnswer: Hashable, Sendable {
  /// The handover succeeded, and the named node is master.
  case done(master: String)
  /// The handover was refused and nothing changed. The text says why, and what would help.
  case refused(String)
}
