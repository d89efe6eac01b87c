/// Identifies a record in a journal.
package struct EventPosition: Codable, Hashable, Sendable {
  package let time: Timestamp
  package let sequence: UInt64

  package init(time: Timestamp, sequence: UInt64) {
    self.time = time
    self.sequence = sequence
  }
}

extension EventRecord {
  package var position: EventPosition { EventPosition(time: time, sequence: sequence) }
}
