// The level, kind, wording and fields of a group's events.

import Base
import Control
import Election
import Heartbeats
import Outages

extension GroupEvent {
  var level: EventRecord.Level {
    switch self {
    // This is the normal state of a witness.
    case .transition(_, _, _, .ineligible(.notParticipating)): .info
    case .transition(_, let to, _, _): to == .fault ? .warning : .notice
    case .handoverBegan, .masterSeen, .probeWeighs, .drainBegan: .info
    case .handoverFailed, .rivalSeen, .addressRepaired, .addressClaimed, .damped, .vacant, .heartbeatsBlocked,
      .unknownHolder, .vipUnanswered, .promotionRefused, .kept, .termRefused, .addressesDropped, .failureFollows:
      .warning
    case .addressesFailed: .error
    case .probeChanged(_, _, let isPassing, _): isPassing ? .info : .warning
    case .probeSeen(_, _, let verdict): verdict == .passed ? .info : .warning
    case .serviceFull(_, let isFull): isFull ? .warning : .info
    case .movePending(let move): move == nil ? .info : .warning
    case .rideThrough(_, let step): step == .final(.barred) ? .warning : .notice
    case .primary(let news): news.level
    case .drainEnded(let end, _, _, _, let isDefault): end.isFailure && !isDefault ? .warning : .info
    case .drainSkipped(_, let isDefault), .forwardingFailed(_, let isDefault): isDefault ? .info : .warning
    case .addressFault(_, let bar): bar == nil ? .info : .warning
    }
  }

  var kind: EventKind {
    switch self {
    case .transition: .transition
    case .handoverBegan, .handoverFailed: .handover
    case .kept: .kept
    case .rideThrough: .rideThrough
    case .movePending: .pending
    case .primary: .primary
    case .drainBegan, .drainEnded, .drainSkipped, .forwardingFailed: .draining
    case .masterSeen, .vacant, .rivalSeen: .master
    case .termRefused: .term
    case .addressRepaired, .addressFault, .addressesFailed: .addresses
    case .addressClaimed: .conflict
    case .heartbeatsBlocked, .unknownHolder, .vipUnanswered: .blocked
    case .promotionRefused: .promotion
    case .probeChanged, .probeSeen, .probeWeighs: .probe
    case .serviceFull: .full
    case .failureFollows: .followsVIP
    case .damped: .lapse
    case .addressesDropped: .configuration
    }
  }

  /// Returns the text that follows the group's name in a message.
  func sentence(in group: String) -> String {
    switch self {
    case .transition(.initial, _, _, .ineligible(.notParticipating)):
      "this node has no priority in the group, and never holds it"
    case .transition(let from, let to, let term, let reason):
      "\(from) -> \(to) (term \(term)): \(reason)"
    case .handoverBegan(let to, let cause): "offered to \(to): \(cause)"
    case .handoverFailed(_, let cause): "handover failed: \(cause)"
    case .drainBegan, .drainEnded, .drainSkipped, .forwardingFailed: drainText?.sentence ?? ""
    case .kept(let ineligibility):
      "still master, because no live node is eligible: \(ineligibility)"
    case .masterSeen(let node, let term): "\(node) is master (term \(term))"
    case .movePending(let move):
      move?.advice(for: group) ?? "no move waits for the operator any more"
    case .rideThrough(let node, let step): step.sentence(about: node)
    case .primary(let news): news.sentence(in: group)
    case .vacant: "no master"
    case .rivalSeen(let node): "split brain: \(node) is also master"
    case .heartbeatsBlocked(let node): GroupReport.blockedHeartbeats(of: node)
    case .unknownHolder(let mac): GroupReport.waiting(forHolder: mac.description, of: group)
    case .vipUnanswered(let node, let span):
      "\(node) has not answered pings of the VIP for \(span.readable)"
    case .termRefused(let node, let term):
      "\(node) announces the implausible term \(term); ignored"
    case .addressRepaired(let address):
      "another program removed \(address); restored"
    case .addressClaimed(let claim, let yields):
      "address conflict: \(claim)" + (yields ? "; releasing the group" : "")
    case .addressFault(let address, let bar):
      "\(address) \(bar.map(String.init(describing:)) ?? "is available again")"
    case .addressesFailed(let cause): cause
    case .promotionRefused(let cause): "hook before-promote refused: \(cause)"
    case .probeChanged, .probeSeen, .probeWeighs, .serviceFull, .failureFollows:
      probeText?.sentence ?? ""
    case .damped(let losses, let time):
      "lost \(losses) times in a row, so failback waits until this node has been well for \(time.readable)"
    case .addressesDropped(let missing, let node):
      "VIPs are lost in the move to \(node), whose configuration lacks \(missing); "
        + "use the same configuration on all nodes"
    }
  }

  /// The facts, for scripts.
  var fields: [String: String] {
    switch self {
    case .transition(let from, let to, let term, let reason):
      TransitionPayload(
        from: TransitionPayload.State(from),
        to: TransitionPayload.State(to),
        term: term,
        cause: OutageCause(reason.origin, isPlanned: reason.isPlanned, "\(reason)")
      ).fields
    case .handoverBegan(let to, let cause): ["to": to, "cause": "\(cause)"]
    case .handoverFailed(let to, let cause): ["to": to, "cause": cause]
    case .drainBegan, .drainEnded, .drainSkipped, .forwardingFailed: drainText?.fields ?? [:]
    case .kept(let ineligibility): ["reason": "\(ineligibility)"]
    case .masterSeen(let node, let term): MasterPayload(node: node, term: term).fields
    case .termRefused(let node, let term): ["node": node, "term": "\(term)"]
    case .vacant(let span): MasterPayload(vacancy: span).fields
    case .movePending(let move): move.map { ["node": $0.node, "cause": $0.cause.rawValue] } ?? [:]
    case .rideThrough(let node, let step): step.payload(about: node).fields
    case .primary(let news): news.fields
    case .rivalSeen(let node): MasterPayload(rival: node).fields
    case .heartbeatsBlocked(let node): BlockedPayload(node: node).fields
    case .unknownHolder(let mac): BlockedPayload(node: mac.description, isStranger: true).fields
    case .vipUnanswered(let node, let span): BlockedPayload(node: node, silence: span).fields
    case .addressRepaired(let address): ["address": "\(address.address)", "interface": address.interface]
    case .addressFault(let address, let bar):
      ["address": "\(address.address)", "interface": address.interface]
        .merging(bar.map { ["cause": "\($0)"] } ?? [:]) { first, _ in first }
    case .addressesFailed(let cause), .promotionRefused(let cause): ["cause": cause]
    case .addressClaimed(let claim, _): ["address": "\(claim.address)", "owner": claim.owner]
    case .probeChanged, .probeSeen, .probeWeighs, .serviceFull, .failureFollows: probeText?.fields ?? [:]
    case .damped(let losses, let time):
      ["times": "\(losses)", "provingMilliseconds": "\(time.nanoseconds / 1_000_000)"]
    case .addressesDropped(let missing, let node): ["node": node, "addresses": "\(missing)"]
    }
  }
}

extension TransitionPayload.State {
  fileprivate init(_ state: GroupState) {
    switch state {
    case .initial: self = .initial
    case .backup: self = .backup
    case .master: self = .master
    case .fault: self = .fault
    }
  }
}
