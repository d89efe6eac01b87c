// The payloads of the events that arise outside the election.

import Base

/// An outage or an uncertain period that `node` measured.
package struct OutagePayload {
  package private(set) var fields: [String: String]

  package var id: String? { fields["id"] }
  package var node: String? { fields["node"] }
  /// How long before the record it began.
  package var age: Duration? { Duration(microsecondsField: fields["ageMicroseconds"]) }
  /// Nil while it lasts.
  package var length: Duration? { Duration(microsecondsField: fields["lengthMicroseconds"]) }
  package var origin: OutageCause.Origin? { fields["origin"].flatMap { OutageCause.Origin(rawValue: $0) } }
  package var isPlanned: Bool { fields["planned"] == "true" }

  package var cause: OutageCause {
    OldJournal.corrected(OutageCause(origin ?? .unknown, isPlanned: isPlanned, fields["cause"] ?? ""))
  }
}

extension OutagePayload {
  package init(id: String, node: String, age: Duration, length: Duration?, cause: OutageCause) {
    fields = [
      "id": id, "node": node, "ageMicroseconds": age.microsecondsField, "origin": cause.origin.rawValue,
      "planned": "\(cause.isPlanned)", "cause": cause.text,
    ]
    fields["lengthMicroseconds"] = length?.microsecondsField
  }
}

/// The agent started. The properties describe the previous run, if there was one.
package struct StartPayload {
  package enum End: String, Sendable {
    case inOrder = "in order"
    /// The agent died while the host kept running.
    case alone = "agent"
    /// The host lost power, or its kernel crashed.
    case withHost = "host"
  }

  package private(set) var fields: [String: String]

  package var aliveUntil: Timestamp? { fields["aliveUntil"].flatMap { Timestamp($0) } }
  package var end: End? { fields["end"].flatMap { End(rawValue: $0) } }
}

extension StartPayload {
  package init(version: String, aliveUntil: Timestamp?, end: End?) {
    fields = ["version": version]
    fields["aliveUntil"] = aliveUntil?.description
    fields["end"] = end?.rawValue
  }
}

/// The previous agent died, and its guardian cleaned up.
package struct AgentDeathPayload {
  package private(set) var fields: [String: String]

  package var pid: Int? { fields["pid"].flatMap { Int($0) } }
}

extension AgentDeathPayload {
  package init(pid: Int, end: String, took: Duration, obituaries: Int, restarts: Int, failures: [String]) {
    fields = [
      "pid": "\(pid)", "end": end, "tookMicroseconds": took.microsecondsField, "obituaries": "\(obituaries)",
      "restarts": "\(restarts)", "failures": failures.joined(separator: "; "),
    ]
  }
}

/// The configuration was reloaded. Other `configuration` events have no changes.
package struct ReloadPayload {
  package private(set) var fields: [String: String]

  package var changes: [String] { (fields["changes"] ?? "").split(separator: "; ").map { String($0) } }
}

extension ReloadPayload {
  package init(requester: String, changes: [String]) {
    fields = ["by": requester, "changes": changes.joined(separator: "; ")]
  }
}

/// A group was added or renamed.
package struct GroupPayload {
  package private(set) var fields: [String: String]

  package var formerName: String? { fields["from"] }
}

extension GroupPayload {
  package init(formerName: String?) { fields = formerName.map { ["from": $0] } ?? [:] }
}

/// The wall clock was set.
package struct ClockPayload {
  package private(set) var fields: [String: String]

  package var step: Duration? { fields["stepMilliseconds"].flatMap { Int64($0) }.map { .milliseconds($0) } }
}

extension ClockPayload {
  package init(step: Duration) { fields = ["stepMilliseconds": step.millisecondsField] }
}

/// A drill runs for up to `seconds` or, without them, has ended.
package struct DrillPayload {
  package private(set) var fields: [String: String]

  package var hasEnded: Bool { fields["phase"] == "ended" }
  package var seconds: UInt32? { fields["forSeconds"].flatMap { UInt32($0) } }
}

extension DrillPayload {
  package init(seconds: Int?) {
    fields = seconds.map { ["phase": "running", "forSeconds": "\($0)"] } ?? ["phase": "ended"]
  }
}
