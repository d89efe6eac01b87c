// Events of the state machine as records for people and scripts: the one wording of journal, log, `events` and `why`.

import Base
import Control
import Election
import Heartbeats
import Outages

extension Event {
  func record(sequence: UInt64, at time: Timestamp) -> EventRecord {
    EventRecord(
      sequence: sequence,
      time: time,
      level: level,
      group: group,
      kind: kind,
      message: message,
      fields: fields
    )
  }

  var level: EventRecord.Level {
    switch self {
    // This is the normal state of a witness.
    case .transition(_, _, _, _, .ineligible(.notParticipating)): .info
    case .transition(_, _, let to, _, _): to == .fault ? .warning : .notice
    case .handoverBegan, .masterSeen, .peerAlive, .peerLeft, .maintenance, .reconfigured: .info
    case .handoverFailed, .rivalSeen, .addressRepaired, .addressClaimed, .late, .stoodStill, .leaseLost, .damped,
      .nearMiss, .peerRestarted:
      .warning
    case .addressesFailed, .defect: .error
    case .vacant, .heartbeatsBlocked, .unknownHolder, .vipUnanswered: .warning
    case .promotionRefused, .kept, .termRefused, .configurationsDisagree: .warning
    case .addressesDropped: .warning
    case .peerDead, .peerObituary: .warning
    case .probeChanged(_, _, _, let isPassing, _): isPassing ? .info : .warning
    case .probeSeen(_, _, _, let verdict): verdict == .passed ? .info : .warning
    case .probeWeighs: .info
    case .serviceFull(_, _, let isFull): isFull ? .warning : .info
    case .failureFollows: .warning
    case .timeoutChanged(let timeout): timeout.cause == nil ? .info : .notice
    case .movePending(_, let move): move == nil ? .info : .warning
    case .rideThrough(_, _, let step): step == .final(.barred) ? .warning : .notice
    case .primary(_, let news): news.level
    case .drainBegan: .info
    case .drainEnded(_, let end, _, _, _): end.isFailure ? .warning : .info
    case .drainSkipped, .forwardingFailed: .warning
    case .arbiterDisputed(let dispute): dispute == nil ? .info : .warning
    case .linkChanged(_, let isUp, _): isUp ? .info : .warning
    case .addressFault(_, _, let bar): bar == nil ? .info : .warning
    }
  }

  /// The group that the event concerns; nil when it concerns the node.
  var group: String? {
    switch self {
    case .transition(let group, _, _, _, _), .handoverBegan(let group, _, _), .handoverFailed(let group, _, _),
      .kept(let group, _), .masterSeen(let group, _, _), .vacant(let group, _), .rivalSeen(let group, _),
      .addressRepaired(let group, _),
      .addressClaimed(let group, _, _), .addressFault(let group, _, _), .addressesFailed(let group, _),
      .promotionRefused(let group, _), .probeChanged(let group, _, _, _, _),
      .probeSeen(let group, _, _, _), .probeWeighs(let group, _, _), .termRefused(let group, _, _):
      group
    case .heartbeatsBlocked(let group, _), .unknownHolder(let group, _), .vipUnanswered(let group, _, _): group
    case .drainBegan(let group, _, _), .drainEnded(let group, _, _, _, _), .drainSkipped(let group, _),
      .forwardingFailed(let group, _):
      group
    case .configurationsDisagree(let disagreement, _): disagreement.group
    case .addressesDropped(let group, _, _), .movePending(let group, _), .rideThrough(let group, _, _): group
    case .primary(let group, _), .serviceFull(let group, _, _), .failureFollows(let group, _, _, _): group
    case .arbiterDisputed: nil
    case .peerAlive, .peerRestarted, .peerDead, .nearMiss, .peerLeft, .peerObituary, .linkChanged, .maintenance, .late,
      .stoodStill, .timeoutChanged, .leaseLost, .reconfigured, .defect:
      nil
    case .damped(let group, _, _): group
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
    case .peerAlive, .peerRestarted, .peerDead, .peerLeft, .peerObituary: .peer
    case .nearMiss: .nearMiss
    case .probeChanged, .probeSeen, .probeWeighs: .probe
    case .serviceFull: .full
    case .failureFollows: .followsVIP
    case .linkChanged: .link
    case .maintenance: .maintenance
    case .late, .stoodStill: .late
    case .timeoutChanged: .timeout
    case .leaseLost: .lease
    case .damped: .lapse
    case .arbiterDisputed: .arbiter
    case .reconfigured, .configurationsDisagree, .addressesDropped: .configuration
    case .defect: .defect
    }
  }

  /// What happened, in one line.
  var message: String {
    switch self {
    case .transition(let group, .initial, _, _, .ineligible(.notParticipating)):
      "\(group): this node has no priority in the group, and never holds it"
    case .transition(let group, let from, let to, let term, let reason):
      "\(group): \(from) -> \(to) (term \(term)): \(reason)"
    case .handoverBegan(let group, let to, let cause): "\(group): offered to \(to): \(cause)"
    case .handoverFailed(let group, _, let cause): "\(group): handover failed: \(cause)"
    case .drainBegan, .drainEnded, .drainSkipped, .forwardingFailed: "\(group ?? ""): \(drainText?.sentence ?? "")"
    case .kept(let group, let ineligibility):
      "\(group): still master, because no live node is eligible: \(ineligibility)"
    case .masterSeen(let group, let node, let term): "\(group): \(node) is master (term \(term))"
    case .movePending(let group, let move):
      "\(group): \(move?.advice(for: group) ?? "no move waits for the operator any more")"
    case .rideThrough(let group, let node, let step): "\(group): \(step.sentence(about: node))"
    case .primary(let group, let news): "\(group): \(news.sentence(in: group))"
    case .vacant(let group, _): "\(group): no master"
    case .rivalSeen(let group, let node): "\(group): split brain: \(node) is also master"
    case .heartbeatsBlocked(let group, let node): "\(group): \(GroupReport.blockedHeartbeats(of: node))"
    case .unknownHolder(let group, let mac): "\(group): \(GroupReport.waiting(forHolder: mac.description, of: group))"
    case .vipUnanswered(let group, let node, let span):
      "\(group): \(node) has not answered pings of the VIP for \(span.readable)"
    case .termRefused(let group, let node, let term):
      "\(group): \(node) announces the implausible term \(term); ignored"
    case .addressRepaired(let group, let address):
      "\(group): another program removed \(address); restored"
    case .addressClaimed(let group, let claim, let yields):
      "\(group): address conflict: \(claim)" + (yields ? "; releasing the group" : "")
    case .addressFault(let group, let address, let bar):
      "\(group): \(address) \(bar.map(String.init(describing:)) ?? "is available again")"
    case .addressesFailed(let group, let cause): "\(group): \(cause)"
    case .promotionRefused(let group, let cause): "\(group): hook before-promote refused: \(cause)"
    case .peerAlive(let node): "\(node) is up"
    case .peerRestarted(let node): "the agent on \(node) restarted"
    case .peerDead(let node, let silence, let challenges):
      "\(node) is dead: silent for \(silence.readable), \(challenges) liveness checks unanswered"
    case .nearMiss(let node, let call):
      "\(node) answered after \(call.silence.readable) of silence, "
        + "close to the detection time of \(call.detectionTime.readable)"
    case .peerLeft(let node): "\(node) shut down"
    case .peerObituary(let node):
      "the guardian on \(node) reports that its agent died or hung, and has released its VIPs"
    case .probeChanged, .probeSeen, .probeWeighs, .serviceFull, .failureFollows:
      "\(group ?? ""): \(probeText?.sentence ?? "")"
    case .linkChanged(let interface, _, isMissing: true): "interface \(interface) does not exist"
    case .linkChanged(let name, let isUp, _): "interface \(name) \(isUp ? "has a carrier" : "lost its carrier")"
    case .maintenance(let on): on ? "maintenance began" : "maintenance ended"
    case .late(let lateness): "the agent woke up \(lateness.readable) late"
    case .stoodStill(let span, let node):
      "this host and its clock were paused for \(span.readable) (VM pause or suspend), according to the clock of \(node)"
    case .timeoutChanged(let timeout): timeout.sentence
    case .leaseLost(let loss): loss.sentence
    case .damped(let group, let losses, let time):
      "\(group): lost \(losses) times in a row, so failback waits until this node has been well for \(time.readable)"
    case .arbiterDisputed(let dispute): dispute?.description ?? "etcd's vote counts again"
    case .reconfigured: "configuration reloaded"
    case .configurationsDisagree(let disagreement, let node):
      "\(disagreement.group): \(node) has \(disagreement.addresses) in a differently named group; "
        + "until the configurations agree, each VIP stays on the node that serves it"
    case .addressesDropped(let group, let missing, let node):
      "\(group): VIPs are lost in the move to \(node), whose configuration lacks \(missing); "
        + "use the same configuration on all nodes"
    case .defect(let what): "internal error, please report it: \(what)"
    }
  }

  /// The facts, for scripts.
  var fields: [String: String] {
    switch self {
    case .transition(_, let from, let to, let term, let reason):
      TransitionPayload(
        from: TransitionPayload.State(from),
        to: TransitionPayload.State(to),
        term: term,
        cause: OutageCause(reason.origin, isPlanned: reason.isPlanned, "\(reason)")
      ).fields
    case .handoverBegan(_, let to, let cause): ["to": to, "cause": "\(cause)"]
    case .handoverFailed(_, let to, let cause): ["to": to, "cause": cause]
    case .drainBegan, .drainEnded, .drainSkipped, .forwardingFailed: drainText?.fields ?? [:]
    case .kept(_, let ineligibility): ["reason": "\(ineligibility)"]
    case .masterSeen(_, let node, let term): MasterPayload(node: node, term: term).fields
    case .termRefused(_, let node, let term): ["node": node, "term": "\(term)"]
    case .vacant(_, let span): MasterPayload(vacancy: span).fields
    case .movePending(_, let move): move.map { ["node": $0.node, "cause": $0.cause.rawValue] } ?? [:]
    case .rideThrough(_, let node, let step): step.payload(about: node).fields
    case .primary(_, let news): news.fields
    case .rivalSeen(_, let node): MasterPayload(rival: node).fields
    case .heartbeatsBlocked(_, let node): BlockedPayload(node: node).fields
    case .unknownHolder(_, let mac): BlockedPayload(node: mac.description, isStranger: true).fields
    case .vipUnanswered(_, let node, let span): BlockedPayload(node: node, silence: span).fields
    case .addressRepaired(_, let address): ["address": "\(address.address)", "interface": address.interface]
    case .addressFault(_, let address, let bar):
      ["address": "\(address.address)", "interface": address.interface]
        .merging(bar.map { ["cause": "\($0)"] } ?? [:]) { first, _ in first }
    case .addressesFailed(_, let cause), .promotionRefused(_, let cause): ["cause": cause]
    case .addressClaimed(_, let claim, _): ["address": "\(claim.address)", "owner": claim.owner]
    case .peerAlive(let node): PeerPayload(node: node, became: .alive).fields
    case .peerRestarted(let node): PeerPayload(node: node, became: .restarted).fields
    case .peerLeft(let node): PeerPayload(node: node, became: .left).fields
    case .peerObituary(let node): PeerPayload(node: node, became: .released).fields
    case .peerDead(let node, let silence, let challenges):
      PeerPayload(dead: node, silence: silence, challenges: challenges).fields
    case .nearMiss(let node, let call):
      [
        "node": node, "silenceMicroseconds": "\(call.silence.nanoseconds / 1000)",
        "limitMicroseconds": "\(call.detectionTime.nanoseconds / 1000)",
      ]
    case .probeChanged, .probeSeen, .probeWeighs, .serviceFull, .failureFollows: probeText?.fields ?? [:]
    case .linkChanged(let interface, let isUp, _): ["interface": interface, "carrier": isUp ? "up" : "down"]
    case .maintenance(let on): ["on": "\(on)"]
    case .late(let lateness): ["latenessMicroseconds": "\(lateness.nanoseconds / 1000)"]
    case .stoodStill(let span, let node):
      ["latenessMicroseconds": "\(span.nanoseconds / 1000)", "node": node]
    case .timeoutChanged(let timeout): timeout.fields
    case .leaseLost(.expired): LeasePayload(cause: "expired").fields
    case .leaseLost(.quorumExpired): LeasePayload(cause: "mandate").fields
    case .leaseLost(.refused(let cause)): LeasePayload(cause: cause).fields
    case .damped(_, let losses, let time):
      ["times": "\(losses)", "provingMilliseconds": "\(time.nanoseconds / 1_000_000)"]
    case .arbiterDisputed(let dispute): dispute.map { ["node": $0.node] } ?? [:]
    case .reconfigured: [:]
    case .configurationsDisagree(let disagreement, let node):
      ["node": node, "address": disagreement.address.addressOrPort, "count": "\(disagreement.count)"]
    case .addressesDropped(_, let missing, let node): ["node": node, "addresses": "\(missing)"]
    case .defect(let what): ["cause": what]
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

extension LeaseLoss {
  fileprivate var sentence: String {
    switch self {
    case .expired: "the lease expired before it was renewed"
    case .quorumExpired: "no majority answered before the quorum lease expired"
    case .refused(let cause): "the lease is lost: \(cause)"
    }
  }
}
