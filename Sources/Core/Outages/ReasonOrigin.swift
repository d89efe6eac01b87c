// What a reason says about where a change came from, for those who add up outages.

import Base
import Election
import Heartbeats

extension Reason {
  /// Where it came from.
  package var origin: OutageCause.Origin {
    switch self {
    case .handedOverTo(_, let cause, _), .handedOverBy(_, let cause, _), .givenUp(let cause): cause.origin
    case .ineligible(let ineligibility), .keptThough(let ineligibility), .recovered(let ineligibility):
      ineligibility.origin
    case .masterDied, .masterRestarted, .leaseExpired, .late: .software
    case .stoodStill, .noMajority, .masterDeaf: .environment
    case .tookPrecedence: .software
    // A host that is silent may have lost its power, its kernel or its network.
    case .masterDead, .masterSilent, .started, .peersHeard, .listened, .noMaster, .joined, .masterReleased,
      .successorFailed, .yielded,
      .yieldedToIncumbent, .yieldedToSuccessor, .yieldedToPrimary, .yieldedToRouted, .yieldedUnheard,
      .yieldedToOldMaster,
      .yieldedToChosen, .yieldedToUnsupported:
      .unknown
    }
  }

  /// Whether an operator requested or configured it.
  package var isPlanned: Bool {
    switch self {
    case .handedOverTo(_, let cause, _), .handedOverBy(_, let cause, _), .givenUp(let cause): cause.isPlanned
    case .ineligible(let ineligibility): ineligibility.origin == .people
    case .tookPrecedence: true
    default: false
    }
  }
}

extension HandoverCause {
  fileprivate var origin: OutageCause.Origin {
    switch self {
    case .operator, .shutdown, .maintenance: .people
    case .probe, .degraded, .superseded, .preempted, .returned: .software
    case .coverage, .unrouted, .hiccup: .environment
    }
  }

  fileprivate var isPlanned: Bool {
    switch self {
    case .operator, .shutdown, .maintenance, .preempted, .returned: true
    case .probe, .degraded, .coverage, .unrouted, .hiccup, .superseded: false
    }
  }
}

extension Ineligibility {
  fileprivate var origin: OutageCause.Origin {
    switch self {
    case .notParticipating, .leaving, .maintenance, .awaitsOperator: .people
    case .probePending, .probeFailing, .addressFailure, .holdDown, .promotionRefused, .superseded: .software
    case .ownAddressLost, .vrrpUnavailable, .unreachable, .linkDown, .linkFading: .environment
    case .addressFault, .heldElsewhere: .unknown
    }
  }
}
