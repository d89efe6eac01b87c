// The reasons for state transitions. Status, journal, log and `baton why` all print a reason in the same words, so that
// an operator can search one for what they read in another.

import Base
import Health
import Heartbeats

/// Why a group is in its state on this node.
package enum Reason: Hashable, Codable, Sendable {
  /// The agent has started and is listening for its peers.
  case started
  /// The `init` state ended because every peer was heard.
  case peersHeard
  /// The listening time passed, and not every peer was heard.
  case listened
  /// No live node holds the group, and this one ranks highest.
  case noMaster
  /// This node is eligible, and has joined the other nodes that serve the anycast group.
  case joined
  /// The master fell silent.
  case masterDead(node: String, silence: Duration, challenges: Int)
  /// The master is heard, but receives no frames.
  case masterDeaf(node: String, for: Duration)
  /// The master's guardian said that the agent is gone and its addresses released.
  case masterDied(node: String)
  /// The master gave the group up by itself.
  case masterReleased(node: String)
  /// The VRRP master has stopped sending advertisements.
  case masterSilent(node: String, silence: Duration)
  /// This node preempted a VRRP master with a lower priority.
  case tookPrecedence(over: String)
  /// This node gave the group up, and VRRP elects the successor.
  case givenUp(HandoverCause)
  /// The master's agent restarted.
  case masterRestarted(node: String)
  /// The master handed the group over to this node. `probes` names the probes whose weights caused the move.
  case handedOverBy(node: String, cause: HandoverCause, probes: [String] = [])
  /// This node handed the group over.
  case handedOverTo(node: String, cause: HandoverCause, probes: [String] = [])
  /// The successor did not take over.
  case successorFailed(node: String)
  /// This node yielded in a split brain, because the other master ranks higher.
  case yielded(node: String)
  /// This node yielded in a split brain, because the other master has served longer.
  case yieldedToIncumbent(node: String)
  /// This node yielded in a split brain, because the other master took over while this node was not heard.
  case yieldedToSuccessor(node: String)
  /// This node yielded in a split brain, because its takeover from the other master was only provisional.
  case yieldedToOldMaster(node: String)
  /// This node yielded in a split brain, because the other master got the group by a manual handover.
  case yieldedToChosen(node: String)
  /// This node yielded in a split brain, because the other master's database was promoted later.
  case yieldedToPrimary(node: String)
  /// This node yielded in a split brain, because the other master is missing fewer BGP sessions.
  case yieldedToRouted(node: String)
  /// This node yielded in a split brain, because the other master cannot hear it and so would never yield.
  case yieldedUnheard(node: String)
  /// This node yielded in a split brain, because the other master's release is too old to agree on which one stays.
  case yieldedToUnsupported(node: String)
  /// This agent woke up later than its lease allows, or late in the middle of a takeover.
  case late(Duration)
  /// This host was paused, together with its clock, for longer than its lease.
  case stoodStill
  /// The kernel had closed the gate before this agent renewed its lease.
  case leaseExpired
  /// This node lacks the votes of a majority for the group.
  case noMajority(missing: [String], of: Int)
  /// This node is not eligible to hold the group.
  case ineligible(Ineligibility)
  /// The given cause of ineligibility has ended.
  case recovered(from: Ineligibility)
  /// This node is ineligible but keeps the VIPs, because no live node is eligible.
  case keptThough(Ineligibility)
}

extension Reason {
  /// Creates the reason for a takeover from the way in which the master died.
  init(death: PeerStatus.Death, of node: String) {
    self =
      switch death {
      case .silence(let silence, let challenges): .masterDead(node: node, silence: silence, challenges: challenges)
      case .obituary: .masterDied(node: node)
      case .shutdownNotice: .masterReleased(node: node)
      }
  }
}

extension Reason: CustomStringConvertible {
  package var description: String {
    switch self {
    case .started: "the agent started and is listening for peers"
    case .peersHeard: "startup complete, all peers are up"
    case .listened: "startup complete, not all peers answered"
    case .noMaster: "the group had no master"
    case .joined: "joined the other nodes that serve the anycast group"
    case .masterDead(let node, let silence, let challenges):
      "master \(node) is dead: silent for \(silence.readable), \(challenges) liveness checks unanswered"
    case .masterDeaf(let node, let span): "master \(node) has received no frames for \(span.readable)"
    case .masterDied(let node): "the agent on master \(node) died or hung, and its guardian released the group"
    case .masterReleased(let node): "master \(node) released the group"
    case .masterSilent(let node, let silence): "no advertisement from master \(node) for \(silence.readable)"
    case .tookPrecedence(let node): "master \(node) has a lower priority"
    case .givenUp(let cause): "released for a new VRRP election: \(cause)"
    case .masterRestarted(let node): "the agent on master \(node) restarted"
    case .handedOverBy(let node, let cause, let probes): "handed over by \(node): \(cause)\(Self.list(probes))"
    case .handedOverTo(let node, let cause, let probes): "handed over to \(node): \(cause)\(Self.list(probes))"
    case .successorFailed(let node): "\(node) did not take over, so the group was taken back"
    case .yielded(let node): "yielded to \(node), which is also master and ranks higher"
    case .yieldedToIncumbent(let node): "yielded to \(node), which is also master and has served longer"
    case .yieldedToSuccessor(let node): "yielded to \(node), which took over while this node was not heard"
    case .yieldedToOldMaster(let node): "yielded to \(node), which has been master all along"
    case .yieldedToChosen(let node): "yielded to \(node), which is also master, by a manual handover"
    case .yieldedToPrimary(let node): "yielded to \(node), which is also master and has the newer primary"
    case .yieldedToRouted(let node): "yielded to \(node), which is also master and has more of its BGP sessions"
    case .yieldedUnheard(let node):
      "yielded to \(node), which is also master and does not receive this node's heartbeats"
    case .yieldedToUnsupported(let node): "yielded to \(node), which is also master and runs an unsupported release"
    case .late(let lateness): "the agent woke up \(lateness.readable) late, so a peer may have taken over"
    case .stoodStill: "this host was paused for longer than its lease"
    case .leaseExpired: "the lease expired before the agent renewed it"
    case .noMajority([], _): "no majority answered in time"
    case .noMajority(let missing, let count):
      "no majority: \(missing.joined(separator: " and ")) \(missing.count == 1 ? "does" : "do") not vote for it; "
        + "\(count - missing.count) of \(count) do"
    case .ineligible(let ineligibility): "\(ineligibility)"
    case .recovered(let ineligibility): ineligibility.recovery
    case .keptThough(let ineligibility): "still master, because no live node is eligible: \(ineligibility)"
    }
  }

  private static func list(_ probes: [String]) -> String {
    probes.isEmpty ? "" : " (\(probes.joined(separator: ", ")))"
  }

  /// The kind of reason, as a heartbeat carries it.
  package var code: UInt8 {
    switch self {
    case .started: 1
    case .peersHeard: 2
    case .listened: 3
    case .noMaster: 4
    case .masterDead, .masterDeaf: 5
    case .masterReleased: 6
    case .masterRestarted: 7
    case .handedOverBy: 8
    case .handedOverTo: 9
    case .successorFailed: 10
    case .yielded, .yieldedToUnsupported: 11
    case .yieldedUnheard: 12
    case .late: 13
    case .recovered: 14
    case .masterDied: 15
    case .leaseExpired: 16
    case .keptThough: 17
    case .yieldedToIncumbent: 18
    case .stoodStill: 19
    case .noMajority: 31
    case .masterSilent: 32
    case .tookPrecedence: 33
    case .givenUp: 34
    case .joined: 40
    case .yieldedToSuccessor: 41
    case .yieldedToPrimary: 42
    case .yieldedToRouted: 43
    case .yieldedToOldMaster: 44
    case .yieldedToChosen: 45
    case .ineligible(let ineligibility):
      switch ineligibility {
      case .notParticipating: 20
      case .leaving: 21
      case .linkDown, .unreachable: 22
      case .probePending: 23
      case .probeFailing: 24
      case .addressFailure: 25
      case .maintenance: 26
      case .holdDown: 27
      case .promotionRefused: 28
      case .addressFault: 29
      case .heldElsewhere: 30
      case .linkFading: 35
      case .ownAddressLost: 36
      case .vrrpUnavailable: 37
      case .awaitsOperator: 38
      case .superseded: 39
      }
    }
  }

  /// Returns the text for a reason code from a peer's heartbeat, or nil for a code from a newer version.
  package static func text(code: UInt8) -> String? {
    switch code {
    case 20: "no priority"
    case 21: "shutting down"
    case 27: "hold-down after a late wake-up"
    case 29: "address unavailable"
    case 35: "no carrier"
    default: summary(code: code)
    }
  }

  /// The `reason` label of the metrics, whose values never change; nil for a code from a newer version.
  package static func summary(code: UInt8) -> String? {
    switch code {
    case 1: "started"
    case 2, 3: "listened"
    case 4: "no live master"
    case 5: "master dead"
    case 6: "master gave up"
    case 7: "master restarted"
    case 8: "handed over to it"
    case 9: "handed over"
    case 10: "taken back"
    case 11, 12, 18, 41...45: "yielded"
    case 13: "woke up late"
    case 14: "recovered"
    case 15: "master died"
    case 16: "lease ran out"
    case 17: "kept, sick everywhere"
    case 19: "stood still"
    case 20: "takes no part"
    case 21: "leaving"
    case 22: "link down"
    case 23: "probe pending"
    case 24: "probe failing"
    case 25: "addresses refused"
    case 26: "maintenance"
    case 27: "was late"
    case 28: "promotion refused"
    case 29: "address barred"
    case 30: "held elsewhere"
    case 31: "no majority"
    case 32: "master silent"
    case 33: "took precedence"
    case 34: "given up"
    case 35: "link fading"
    case 36: "own address lost"
    case 37: "VRRP unavailable"
    case 38: "manual handover only"
    case 39: "superseded primary"
    case 40: "joined"
    default: nil
    }
  }
}
