// The payloads of the election's events.

import Base

/// A group's state changed on this node.
package struct TransitionPayload {
  package struct State: OpenWord {
    package static let initial = Self(rawValue: "init")
    package static let backup = Self(rawValue: "backup")
    package static let master = Self(rawValue: "master")
    package static let fault = Self(rawValue: "fault")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }

  package private(set) var fields: [String: String]

  package var from: State? { fields["from"].map { State(rawValue: $0) } }
  package var to: State? { fields["to"].map { State(rawValue: $0) } }
  package var term: UInt64? { fields["term"].flatMap { UInt64($0) } }
  package var reason: String? { fields["reason"] }
  package var origin: OutageCause.Origin? { fields["origin"].flatMap { OutageCause.Origin(rawValue: $0) } }
  package var isPlanned: Bool { fields["planned"] == "true" }
  package var involvesMaster: Bool { from == .master || to == .master }

  package func cause(defaultText: String) -> OutageCause {
    OldJournal.corrected(OutageCause(origin ?? .unknown, isPlanned: isPlanned, reason ?? defaultText))
  }
}

extension TransitionPayload {
  package init(from: State, to: State, term: UInt64, cause: OutageCause) {
    fields = [
      "from": from.rawValue, "to": to.rawValue, "term": "\(term)", "reason": cause.text,
      "origin": cause.origin.rawValue, "planned": "\(cause.isPlanned)",
    ]
  }
}

/// Another node is master, or none is.
package struct MasterPayload {
  package private(set) var fields: [String: String]

  package var node: String? { fields["node"] }
  package var term: UInt64? { fields["term"].flatMap { UInt64($0) } }
  package var vacancy: Duration? { Duration(microsecondsField: fields["vacantMicroseconds"]) }
}

extension MasterPayload {
  package init(node: String, term: UInt64) { fields = ["node": node, "term": "\(term)"] }
  package init(rival: String) { fields = ["node": rival] }
  package init(vacancy: Duration) { fields = ["vacantMicroseconds": vacancy.microsecondsField] }
}

/// A peer's state changed.
package struct PeerPayload {
  package enum Change: String, Sendable { case alive, restarted, dead, left, released }

  package private(set) var fields: [String: String]

  package var node: String? { fields["node"] }
  package var became: Change? { fields["became"].flatMap { Change(rawValue: $0) } }
  package var silence: Duration? { Duration(microsecondsField: fields["silenceMicroseconds"]) }
}

extension PeerPayload {
  package init(node: String, became: Change) { fields = ["node": node, "became": became.rawValue] }

  package init(dead node: String, silence: Duration, challenges: Int) {
    self.init(node: node, became: .dead)
    fields["silenceMicroseconds"] = silence.microsecondsField
    fields["challenges"] = "\(challenges)"
  }
}

/// A host that sends no heartbeats answers pings of the VIP or, with `silence`, has stopped answering.
package struct BlockedPayload {
  package private(set) var fields: [String: String]

  package var node: String? { fields["node"] }
  package var silence: Duration? { Duration(microsecondsField: fields["silenceMicroseconds"]) }
  /// Whether `node` is the MAC address of a host outside the cluster.
  package var isStranger: Bool { fields["stranger"] == "true" }
}

extension BlockedPayload {
  package init(node: String, silence: Duration? = nil, isStranger: Bool = false) {
    fields = ["node": node]
    fields["stranger"] = isStranger ? "true" : nil
    fields["silenceMicroseconds"] = silence?.microsecondsField
  }
}

/// A provisional takeover from `node` began or ended.
package struct RideThroughPayload {
  package enum Phase: String, Sendable {
    case began, returned, final
    case cutOff = "cut-off"
  }

  package private(set) var fields: [String: String]

  package var node: String? { fields["node"] }
  package var phase: Phase? { fields["phase"].flatMap { Phase(rawValue: $0) } }
  package var took: Duration? { fields["tookMilliseconds"].flatMap { Int32($0) }.map { .milliseconds($0) } }
}

extension RideThroughPayload {
  package init(node: String, phase: Phase, limit: Duration? = nil, took: Duration? = nil, cause: String? = nil) {
    fields = ["node": node, "phase": phase.rawValue]
    fields["limitMilliseconds"] = limit?.millisecondsField
    fields["tookMilliseconds"] = took?.millisecondsField
    fields["cause"] = cause
  }
}

/// A probe's verdict or weight changed.
package struct ProbePayload {
  package private(set) var fields: [String: String]

  package var name: String? { fields["probe"] }
  /// Whether this node probed its own service.
  package var isLocal: Bool { fields["of"] == nil && fields["by"] == nil }
  package var outcome: String? { fields["outcome"] }

  package var isPassing: Bool? {
    switch fields["verdict"] {
    case "passing": true
    case "failing": false
    default: nil
    }
  }
}

extension ProbePayload {
  package init(name: String, of target: String? = nil, by prober: String? = nil, isPassing: Bool, outcome: String) {
    fields = ["probe": name, "verdict": isPassing ? "passing" : "failing", "outcome": outcome]
    fields["of"] = target
    fields["by"] = prober
  }

  package init(name: String, weight: Int) { fields = ["probe": name, "weight": "\(weight)"] }
}

/// The lease was lost or, without a cause, its gate was restored.
package struct LeasePayload {
  package private(set) var fields: [String: String]

  package var cause: String? { fields["cause"] }
}

extension LeasePayload {
  package init(cause: String) { fields = ["cause": cause] }
}
