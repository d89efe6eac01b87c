// Events and the results of commands. Records are the same on disk, on the socket and in the log, so that `baton
// events`, `baton why` and journalctl agree word for word.

/// One line of the journal.
package struct EventRecord: EventFacts, Codable, Hashable, Sendable {
  /// How much an event matters, in the words of syslog (RFC 5424, section 6.2.1).
  package enum Level: String, LenientWord, CaseIterable {
    case debug
    case info
    case notice
    case warning
    case error

    package static var standIn: Level { .info }
  }

  /// Strictly increasing within one incarnation of the agent.
  package var sequence: UInt64
  package var time: Timestamp
  package var level: Level
  /// The group it concerns; nil when it concerns the node, or several groups.
  @Nullable package var group: String?
  /// The groups that it concerns, where they are many; nil for any other event.
  package var groups: [String]?
  package var kind: EventKind
  /// What happened, for people: one line, which names the group if it concerns one.
  package var message: String
  /// The facts, for scripts. Baton reads them through the payloads of `EventFacts`.
  package var fields: [String: String]

  package init(
    sequence: UInt64,
    time: Timestamp,
    level: Level,
    group: String?,
    kind: EventKind,
    message: String,
    fields: [String: String]
  ) {
    self.sequence = sequence
    self.time = time
    self.level = level
    self.group = group
    groups = nil
    self.kind = kind
    self.message = message
    self.fields = fields
  }
}

extension EventRecord {
  /// Whether the record shows that another node serves its anycast group.
  package var isAnycast: Bool { fields["anycast"] == "true" }

  package mutating func markAsAnycast() { fields["anycast"] = "true" }

  /// The record on one line, newline included, as it is kept on disk.
  package func encoded() throws(ProtocolError) -> [UInt8] { try JSONLine.encode(self) }

  /// Reads a line without its newline.
  package init(line: [UInt8]) throws(ProtocolError) { self = try JSONLine.decode(EventRecord.self, from: line) }
}

/// The answer to `why`: how a group reached its current state.
package struct WhyReport: Codable, Hashable, Sendable {
  package var group: GroupReport
  /// When the report was made.
  package var time: Timestamp
  /// The answer in one sentence.
  package var headline: String
  /// Further notes on the state, one sentence each.
  package var notes: [String] = []
  /// What led there, oldest first, as far as this incarnation of the agent knows.
  package var transitions: [EventRecord]

  package init(group: GroupReport, time: Timestamp, headline: String, transitions: [EventRecord]) {
    self.group = group
    self.time = time
    self.headline = headline
    self.transitions = transitions
  }
}

/// The answer to `handover`, once it is done.
package struct HandoverReport: Codable, Hashable, Sendable {
  package var group: String
  /// The previous master; nil if there was none.
  @Nullable package var from: String?
  /// The new master.
  package var to: String
  /// The new term.
  package var term: UInt64
  /// The time from the request until the new master was first heard.
  package var tookMicroseconds: Int64

  package init(group: String, from: String?, to: String, term: UInt64, tookMicroseconds: Int64) {
    self.group = group
    self.from = from
    self.to = to
    self.term = term
    self.tookMicroseconds = tookMicroseconds
  }
}

/// The answer to `record`.
package struct RecordingReport: Codable, Hashable, Sendable {
  package var path: String

  package init(path: String) { self.path = path }
}

/// The answer to `maintenance`.
package struct MaintenanceOutcome: Codable, Hashable, Sendable {
  /// The node whose maintenance was switched.
  package var node: String
  package var maintenance: MaintenanceReport
  /// The groups that the node goes on holding although in maintenance, because no other node can take them.
  package var stillHeld: [String]
  /// Sentences that name the VIPs that a standby's configuration lacks, for groups that stay for that reason; else nil.
  @Nullable package var obstacles: [String]?
  /// Why the change is not saved yet, so that a restart may lose it; nil if it was saved.
  @Nullable package var stateProblem: String?

  package init(
    node: String,
    maintenance: MaintenanceReport,
    stillHeld: [String],
    obstacles: [String]? = nil,
    stateProblem: String? = nil
  ) {
    self.node = node
    self.maintenance = maintenance
    self.stillHeld = stillHeld
    self.obstacles = obstacles
    self.stateProblem = stateProblem
  }
}
