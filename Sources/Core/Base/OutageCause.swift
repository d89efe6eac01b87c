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
    self.origin = origin
    self.isPlanned = isPlanned
    self.text = text
  }
}

extension OutageCause {
  package static func failure(of probe: String, on node: String, outcome: String) -> OutageCause {
    OutageCause(.software, "\(failurePrefix(of: probe, on: node)) \(outcome)")
  }

  /// Whether the text of a cause is about this failure.
  package static func mentionsFailure(of probe: String, on node: String, in text: String) -> Bool {
    "\(text):".contains(failurePrefix(of: probe, on: node))
  }

  /// Journals and heartbeats carry the probe and the node only in this form, so it must not change.
  private static func failurePrefix(of probe: String, on node: String) -> String { "probe \(probe) fails on \(node):" }

  /// A master has fallen silent.
  package static func silence(of node: String) -> OutageCause {
    OutageCause(.unknown, "\(node) fell silent: its power, its kernel or its network")
  }
}
