// Each event that Baton reads back has one payload type, which knows the names and formats of its fields. The writer
// calls an initialiser, and readers use the properties. These are optional, since a journal may be of any release.

import Base

/// The machine-readable part of an event.
package protocol EventFacts {
  var kind: EventKind { get }
  var fields: [String: String] { get }
}

// Each payload is nil for an event of another kind.
extension EventFacts {
  package var transition: TransitionPayload? { kind == .transition ? TransitionPayload(fields: fields) : nil }
  package var master: MasterPayload? { kind == .master ? MasterPayload(fields: fields) : nil }
  package var peer: PeerPayload? { kind == .peer ? PeerPayload(fields: fields) : nil }
  package var blocked: BlockedPayload? { kind == .blocked ? BlockedPayload(fields: fields) : nil }
  package var rideThrough: RideThroughPayload? { kind == .rideThrough ? RideThroughPayload(fields: fields) : nil }
  package var probe: ProbePayload? { kind == .probe ? ProbePayload(fields: fields) : nil }
  package var lease: LeasePayload? { kind == .lease ? LeasePayload(fields: fields) : nil }
  package var outage: OutagePayload? { kind == .outage || kind == .uncertain ? OutagePayload(fields: fields) : nil }
  package var start: StartPayload? { kind == .start ? StartPayload(fields: fields) : nil }
  package var agentDeath: AgentDeathPayload? { kind == .agent ? AgentDeathPayload(fields: fields) : nil }
  package var reload: ReloadPayload? { kind == .configuration ? ReloadPayload(fields: fields) : nil }
  package var groupChange: GroupPayload? { kind == .group ? GroupPayload(fields: fields) : nil }
  package var clock: ClockPayload? { kind == .clock ? ClockPayload(fields: fields) : nil }
  package var drill: DrillPayload? { kind == .drill ? DrillPayload(fields: fields) : nil }
}

extension Duration {
  var microsecondsField: String { "\(nanoseconds / 1_000)" }
  var millisecondsField: String { "\(nanoseconds / 1_000_000)" }

  /// Fails also for a negative span or one over 35 years, which a journal from elsewhere may contain.
  init?(microsecondsField field: String?) {
    guard let field, let count = Int64(field), (0..<1 << 50).contains(count) else { return nil }
    self = .microseconds(count)
  }
}
