// Events of the state machine as records for people and scripts: the one wording of journal, log, `events` and `why`.

import Base
import Control
import Election
import Heartbeats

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
    case .group(_, let event): event.level
    case .peerAlive, .peerLeft, .maintenance, .reconfigured: .info
    case .late, .stoodStill, .leaseLost, .nearMiss, .peerRestarted, .peerDead, .peerObituary, .configurationsDisagree:
      .warning
    case .defect: .error
    case .timeoutChanged(let timeout): timeout.cause == nil ? .info : .notice
    case .arbiterDisputed(let dispute): dispute == nil ? .info : .warning
    case .linkChanged(_, let isUp, _): isUp ? .info : .warning
    }
  }

  /// The group that the event concerns; nil when it concerns the node.
  var group: String? {
    switch self {
    case .group(let group, _): group
    case .configurationsDisagree(let disagreement, _): disagreement.group
    default: nil
    }
  }

  var kind: EventKind {
    switch self {
    case .group(_, let event): event.kind
    case .peerAlive, .peerRestarted, .peerDead, .peerLeft, .peerObituary: .peer
    case .nearMiss: .nearMiss
    case .linkChanged: .link
    case .maintenance: .maintenance
    case .late, .stoodStill: .late
    case .timeoutChanged: .timeout
    case .leaseLost: .lease
    case .arbiterDisputed: .arbiter
    case .reconfigured, .configurationsDisagree: .configuration
    case .defect: .defect
    }
  }

  /// What happened, in one line.
  var message: String {
    switch self {
    case .group(let group, let event): "\(group): \(event.sentence(in: group))"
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
    case .linkChanged(let interface, _, isMissing: true): "interface \(interface) does not exist"
    case .linkChanged(let name, let isUp, _): "interface \(name) \(isUp ? "has a carrier" : "lost its carrier")"
    case .maintenance(let on): on ? "maintenance began" : "maintenance ended"
    case .late(let lateness): "the agent woke up \(lateness.readable) late"
    case .stoodStill(let span, let node):
      "this host and its clock were paused for \(span.readable) (VM pause or suspend), according to the clock of \(node)"
    case .timeoutChanged(let timeout): timeout.sentence
    case .leaseLost(let loss): loss.sentence
    case .arbiterDisputed(let dispute): dispute?.description ?? "etcd's vote counts again"
    case .reconfigured: "configuration reloaded"
    case .configurationsDisagree(let disagreement, let node):
      "\(disagreement.group): \(node) has \(disagreement.addresses) in a differently named group; "
        + "until the configurations agree, each VIP stays on the node that serves it"
    case .defect(let what): "internal error, please report it: \(what)"
    }
  }

  /// The facts, for scripts.
  var fields: [String: String] {
    switch self {
    case .group(_, let event): event.fields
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
    case .linkChanged(let interface, let isUp, _): ["interface": interface, "carrier": isUp ? "up" : "down"]
    case .maintenance(let on): ["on": "\(on)"]
    case .late(let lateness): ["latenessMicroseconds": "\(lateness.nanoseconds / 1000)"]
    case .stoodStill(let span, let node):
      ["latenessMicroseconds": "\(span.nanoseconds / 1000)", "node": node]
    case .timeoutChanged(let timeout): timeout.fields
    case .leaseLost(.expired): LeasePayload(cause: "expired").fields
    case .leaseLost(.quorumExpired): LeasePayload(cause: "mandate").fields
    case .leaseLost(.refused(let cause)): LeasePayload(cause: cause).fields
    case .arbiterDisputed(let dispute): dispute.map { ["node": $0.node] } ?? [:]
    case .reconfigured: [:]
    case .configurationsDisagree(let disagreement, let node):
      ["node": node, "address": disagreement.address.addressOrPort, "count": "\(disagreement.count)"]
    case .defect(let what): ["cause": what]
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
