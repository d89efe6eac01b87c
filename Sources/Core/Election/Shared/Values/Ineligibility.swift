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
  /// In a routed group: no BGP session, and no carrier on this or any other heartbeat interface.
  case unreachable(interface: String)
  /// This host cannot send or receive the advertisements of a VRRP group, for this cause.
  case vrrpUnavailable(String)
  /// An interface of the group's addresses has no carrier or is missing. Only reports tell the two apart.
  case linkDown(interface: String, isMissing: Bool = false)
  /// The same, and the carrier may be back in a moment: a master goes on, and a backup does not take over.
  case linkFading(interface: String)
  /// This host cannot have an address of the group.
  case addressFault(VirtualAddress, AddressFault)
  /// A probe has not reached its first verdict.
  case probePending(name: String)
  case probeFailing(name: String, outcome: ProbeOutcome)
  /// The database on another node was promoted after this one.
  case superseded(by: String)
  /// The kernel refused the addresses.
  case addressFailure(String)
  /// Another node answers for the addresses, which are in a group of another name there.
  case heldElsewhere(node: String)
  case maintenance
  /// The agent was recently late.
  case holdDown
  /// The hook before a promotion refused it not long ago.
  case promotionRefused(String)
  /// The node gets the group only by a manual handover, and nothing else forbids it.
  case awaitsOperator

  /// Whether the addresses must go at once, because they cannot answer anyway.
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

  /// Whether a stall, a restart or a lost link brings it about for a moment.
  var endsWithHiccup: Bool {
    switch self {
    case .holdDown, .probePending, .unreachable, .linkDown, .linkFading, .ownAddressLost, .awaitsOperator: true
    case .notParticipating, .leaving, .vrrpUnavailable, .addressFault, .probeFailing, .addressFailure, .heldElsewhere,
      .maintenance, .promotionRefused, .superseded:
      false
    }
  }

  /// Whether the node still takes a group back when its successor fails.
  var allowsTakingBack: Bool { self == .maintenance || self == .awaitsOperator }

  /// Why a handover is begun on account of it.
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

  /// Whether it makes a fault; a node in maintenance or hold-down, say, is a backup that does not take over.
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

  /// Says that it has ended.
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
