// What makes a node ineligible: it may not hold a group, for a reason that people can read.

import Health
import Base

/// What forbids a node to hold a group.
package enum Ineligibility: Hashable, Codable, Sendable {
  /// The configuration gives this node no priority in the group.
  case notParticipating
  /// The agent is stopping.
  case leaving
  /// The host has lost its own addresses, so that the others do not hear it any more.
  case ownAddressLost
  /// This host cannot send or receive the advertisements of a VRRP group, for this cause.
  case vrrpUnavailable(String)
  /// An interface of the group's addresses has no carrier or is missing.
  case linkDown(interface: String)
  /// The same, and the carrier may be back in a moment: a master goes on, and nobody begins.
  case linkFading(interface: String)
  /// This host cannot have an address of the group.
  case addressBarred(VirtualAddress, AddressFault)
  /// A probe has not reached its first verdict.
  case probePending(name: String)
  /// A probe fails.
  case probeFailing(name: String, outcome: ProbeOutcome)
  /// The kernel refused the addresses.
  case addressFailure(String)
  /// Another node answers for the addresses, which are in a group of another name there.
  case heldElsewhere(node: String)
  /// The node is in maintenance.
  case maintenance
  /// The agent was late, and doubts itself.
  case selfDoubt
  /// The hook before a promotion refused it not long ago.
  case promotionRefused(String)

  /// Whether the addresses must go at once, because they cannot answer anyway.
  var isImmediate: Bool {
    switch self {
    case .ownAddressLost, .vrrpUnavailable, .linkDown, .addressBarred, .addressFailure: true
    case .leaving, .notParticipating, .linkFading, .probePending, .probeFailing, .heldElsewhere, .maintenance,
      .selfDoubt, .promotionRefused:
      false
    }
  }

  /// Whether it is the service that is sick, or may be.
  var isOfProbe: Bool {
    switch self {
    case .probePending, .probeFailing: true
    case .leaving, .notParticipating, .ownAddressLost, .linkDown, .linkFading, .addressBarred, .addressFailure,
      .heldElsewhere, .maintenance, .selfDoubt, .promotionRefused, .vrrpUnavailable:
      false
    }
  }

  /// Why a handover is begun on account of it.
  var cause: HandoverCause {
    switch self {
    case .leaving: .shutdown
    case .maintenance: .maintenance
    case .notParticipating: .operator
    case .ownAddressLost, .linkDown, .linkFading, .addressBarred, .probePending, .probeFailing, .addressFailure,
      .heldElsewhere, .selfDoubt, .promotionRefused, .vrrpUnavailable:
      .probe
    }
  }

  /// Whether it makes a fault; a node in maintenance or self-doubt, say, is a backup that does not take over.
  var isFault: Bool {
    switch self {
    case .linkFading, .heldElsewhere, .maintenance, .selfDoubt, .promotionRefused: false
    case .notParticipating, .leaving, .ownAddressLost, .linkDown, .addressBarred, .probePending, .probeFailing,
      .addressFailure, .vrrpUnavailable:
      true
    }
  }
}

extension Ineligibility: CustomStringConvertible {
  package var description: String {
    switch self {
    case .notParticipating: "the configuration gives this node no priority"
    case .leaving: "the agent is shutting down"
    case .ownAddressLost: "this host has lost its own address"
    case .vrrpUnavailable(let cause): "VRRP is unavailable: \(cause)"
    case .linkDown(let interface): "interface \(interface) has no carrier"
    case .linkFading(let interface): "interface \(interface) has no carrier at the moment"
    case .addressBarred(let address, let bar): "\(address) \(bar)"
    case .probePending(let name): "probe \(name) has no verdict yet"
    case .probeFailing(let name, let outcome): "probe \(name) fails: \(outcome)"
    case .addressFailure(let cause): cause
    case .heldElsewhere(let node): "\(node) has the addresses in a group of another name, and answers for them"
    case .maintenance: "the node is in maintenance"
    case .promotionRefused(let cause): "the hook before-promote refused: \(cause)"
    case .selfDoubt: "the agent was late and waits until it has been in time for one detection time"
    }
  }
}
