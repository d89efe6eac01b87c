// What is worth a look afterwards, whatever came of it.

extension EventRecord {
  /// Whether it is a case for the flight recorder: a lease was lost, or two nodes were master at once.
  package var isIncident: Bool {
    switch kind {
    case "lease": fields["cause"] != nil
    case "master": level == .warning && fields["node"] != nil
    default: false
    }
  }
}
