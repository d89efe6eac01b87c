// A VIP interface that heartbeats can bypass, and which the node therefore checks by ARP or neighbour discovery.

package struct LinkReport: Codable, Hashable, Sendable {
  /// The election's `LinkStatus.State`.
  package enum State: String, LenientWord {
    case alive, unanswered, busy, silent
    /// A state that only a later release knows.
    case other

    package static var standIn: State { .other }
  }

  /// The interface's name on the reporting node.
  package var interface: String
  package var state: State
  /// The live peers whose link to the same network is silent.
  package var silentPeers: [String]
  /// The live peers whose link is `unanswered`; nil from 0.5.0.
  @Nullable package var uncheckedPeers: [String]? = nil

  package init(interface: String, state: State, silentPeers: [String] = []) {
    self.interface = interface
    self.state = state
    self.silentPeers = silentPeers
  }
}
