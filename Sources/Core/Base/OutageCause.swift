// Outage causes, classified as in availability studies (J. Gray, "Why do computers stop and what can be done about
// it?", Tandem TR 85.7).

package struct OutageCause: Hashable, Sendable {
  /// Where an outage came from, as far as the journal can tell.
  package enum Origin: String, Hashable, Sendable, CaseIterable {
    /// The host: its power or its kernel.
    case hardware
    /// The service, a hook, or Baton.
    case software
    /// An operator's action.
    case people
    /// The network.
    case environment
    case unknown
  }

  package var origin: Origin
  /// Whether the outage was requested or configured.
  package var isPlanned: Bool
  /// What the journal says.
  package var text: String

  package init(_ origin: Origin, isPlanned: Bool = false, _ text: String) {
    (self.origin, self.isPlanned, self.text) = (origin, isPlanned, text)
  }
}

extension OutageCause {
  /// A master is not heard any more.
  package static func silence(of node: String) -> OutageCause {
    OutageCause(.unknown, "\(node) fell silent: its power, its kernel or its network")
  }
}
