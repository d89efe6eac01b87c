// The reasons why a node may not hold a group.

import Base
import Health
import Heartbeats

package enum Ineligibility: Hashable, Codable, Sendable {
  /// The configuration gives this node no priority in the group.
  case notParticipating
  /// The agent is stopping.
  case leaving
  /// The host has lost its own addresses, so that the others do not hear it any more.
  case ownAddressLost
  /// The group uses BGP, no BGP session is up, and neither this nor any other heartbeat interface has a carrier.
  case unreachable(interface: String)
  /// This host cannot send or receive the group's VRRP advertisements. The text gives the cause.
  case vrrpUnavailable(String)
  /// An interface of the group's VIPs has no carrier or is missing. `isMissing` affects only the message.
  case linkDown(interface: String, isMissing: Bool = false)
  /// An interface lost its carrier less than `carrier-delay` ago. A master keeps serving, and a backup does not take
  /// over.
  case linkFading(interface: String)
  /// This host cannot have an address of the group.
  case addressFault(VirtualAddress, AddressFault)
  /// A probe has not reached its first verdict.
  case probePending(name: String)
  case probeFailing(name: String, outcome: ProbeOutcome)
  /// The database on another node was promoted later than this node's database.
  case superseded(by: String)
  /// The kernel refused to add the VIPs or to renew the lease, or a host outside the cluster has one of the VIPs.
  case addressFailure(String)
  /// Another node serves the VIPs under a different group name.
  case heldElsewhere(node: String)
  case maintenance
  /// The agent recently woke up late, so it takes no new group for a while.
  case holdDown
  /// The `before-promote` hook has refused, and the backoff is still running.
  case promotionRefused(String)
  /// The node is `handover-only`: it is otherwise eligible, but gets the group only by a manual handover.
  case awaitsOperator

  /// Whether a master must release the VIPs at once, without a handover, because it cannot serve them anyway.
  var isImmediate: Bool {
    switch self {
    case .ownAddressLost, .vrrpUnavailable, .unreachable, .linkDown, .addressFault, .addressFailure: true
    case .leaving, .notParticipating, .linkFading, .probePending, .probeFailing, .heldElsewhere, .maintenance,
      .holdDown, .promotionRefused, .awaitsOperator, .superseded:
      false
    }
  }

  var isOfProbe: Bool {
    switch self {
    case .probePending, .probeFailing: true
    case .leaving, .notParticipating, .ownAddressLost, .unreachable, .linkDown, .linkFading, .addressFault,
      .addressFailure,
      .heldElsewhere, .maintenance, .holdDown, .promotionRefused, .vrrpUnavailable, .awaitsOperator, .superseded:
      false
    }
  }

  /// Whether this cause can be the brief side effect of a stall, a restart or a lost link.
  var endsWithHiccup: Bool {
    switch self {
    case .holdDown, .probePending, .unreachable, .linkDown, .linkFading, .ownAddressLost, .awaitsOperator: true
    case .notParticipating, .leaving, .vrrpUnavailable, .addressFault, .probeFailing, .addressFailure, .heldElsewhere,
      .maintenance, .promotionRefused, .superseded:
      false
    }
  }

  /// The causes despite which a node takes the group back when its successor fails.
  static let allowingTakingBack: [Ineligibility] = [.maintenance, .awaitsOperator]

  var allowsTakingBack: Bool { Self.allowingTakingBack.contains(self) }

  /// The cause that a handover reports when this ineligibility has triggered it.
  var cause: HandoverCause {
    switch self {
    case .leaving: .shutdown
    case .maintenance: .maintenance
    case .notParticipating: .operator
    case .ownAddressLost, .unreachable, .linkDown, .linkFading, .addressFault, .probePending, .probeFailing,
      .addressFailure,
      .heldElsewhere, .holdDown, .promotionRefused, .vrrpUnavailable, .awaitsOperator, .superseded:
      .probe
    }
  }

  /// Whether this cause puts the node into the `fault` state. Otherwise the node is a backup that does not take over.
  var isFault: Bool {
    switch self {
    case .linkFading, .heldElsewhere, .maintenance, .holdDown, .promotionRefused, .awaitsOperator: false
    case .notParticipating, .leaving, .ownAddressLost, .unreachable, .linkDown, .addressFault, .probePending,
      .probeFailing,
      .addressFailure, .vrrpUnavailable, .superseded:
      true
    }
  }
}

extension Ineligibility: CustomStringConvertible {
  package var description: String {
    switch self {
    case .notParticipating: "this node has no priority in the group"
    case .leaving: "the agent is shutting down"
    case .ownAddressLost: "this host has lost its own address"
    case .unreachable(let interface): "interface \(interface) has no carrier, and no BGP session is established"
    case .vrrpUnavailable(let cause): "VRRP is unavailable: \(cause)"
    case .linkDown(let interface, let isMissing):
      "interface \(interface) \(isMissing ? "does not exist" : "has no carrier")"
    case .linkFading(let interface): "interface \(interface) has no carrier (waiting for carrier-delay)"
    case .addressFault(let address, let fault): "\(address) \(fault)"
    case .probePending(let name): "probe \(name) has no result yet"
    case .probeFailing(let name, let outcome): "probe \(name) fails: \(outcome)"
    case .superseded(let node): "its database is superseded by the primary on \(node)"
    case .addressFailure(let cause): cause
    case .heldElsewhere(let node): "\(node) serves the VIPs in a differently named group"
    case .maintenance: "the node is in maintenance"
    case .promotionRefused(let cause): "hook before-promote refused: \(cause)"
    case .holdDown: "hold-down after the agent woke up late"
    case .awaitsOperator: "this node takes the group only by `baton handover`"
    }
  }

  /// The message that reports the end of this ineligibility.
  var recovery: String {
    switch self {
    case .notParticipating: "this node now has a priority in the group"
    case .leaving: "the shutdown was cancelled"
    case .ownAddressLost: "this host has its own address again"
    case .unreachable: "a heartbeat link or a BGP session is up again"
    case .vrrpUnavailable: "VRRP is available again"
    case .linkDown(let interface, _), .linkFading(let interface): "interface \(interface) has a carrier again"
    case .addressFault(let address, _): "\(address) is available again"
    case .probePending(let name): "probe \(name) is no longer pending"
    case .probeFailing(let name, _): "probe \(name) recovered"
    case .superseded: "its database is no longer superseded"
    case .addressFailure(let cause): "retrying after an error: \(cause)"
    case .heldElsewhere(let node): "\(node) no longer serves the VIPs in a differently named group"
    case .maintenance: "maintenance ended"
    case .promotionRefused: "retrying after hook before-promote refused"
    case .holdDown: "the hold-down after a late wake-up ended"
    case .awaitsOperator: "the operator has asked for a handover"
    }
  }
}
