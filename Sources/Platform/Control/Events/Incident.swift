// The events that trigger a flight recording.

extension EventRecord {
  /// Whether it is a case for the flight recorder: a lease was lost, or two nodes were master at once.
  package var isIncident: Bool {
    switch kind {
    case .lease: lease?.cause != nil
    case .master: level == .warning && master?.node != nil
    default: false
    }
  }
}
