// The reporting node's sessions with its routers. Part of the same schema as StatusReport.

/// The BGP speaker of the reporting node.
package struct BGPReport: Codable, Hashable, Sendable {
  /// The node's own AS.
  package var autonomousSystem: UInt32
  /// Why the speaker process is not running; nil while it is.
  @Nullable package var problem: String?
  /// One for each router, in the order of the configuration.
  package var sessions: [BGPSessionReport]
  /// The value of the key `outbid`.
  package var outbid: String = "med"
  /// The groups whose AS path this node has yet to prepend; nil without `outbid: as-path`.
  @Nullable package var plainPaths: [String]? = nil

  package init(autonomousSystem: UInt32, problem: String? = nil, sessions: [BGPSessionReport]) {
    self.autonomousSystem = autonomousSystem
    self.problem = problem
    self.sessions = sessions
  }
}

package struct BGPSessionReport: Codable, Hashable, Sendable {
  /// The states of RFC 4271, section 8.
  package enum State: String, LenientWord {
    case idle, connect, openSent, openConfirm, established

    package static var standIn: State { .idle }
  }

  /// Why a session ended or did not come about.
  package struct LastError: Codable, Hashable, Sendable {
    /// The cause, for programs: `wrongAS`, `password`, `refused`, …
    package var kind: String
    package var message: String

    package init(kind: String, message: String) { (self.kind, self.message) = (kind, message) }
  }

  /// The router's address, with its interface or port where those tell it from others.
  package var peer: String
  /// The AS that the router is configured with here.
  package var autonomousSystem: UInt32
  package var state: State
  /// When it last came up or went down; nil before it was started.
  @Nullable package var since: Timestamp? = nil
  /// The negotiated hold time; nil unless established.
  @Nullable package var holdTimeSeconds: Int? = nil
  /// The families that it can carry: `IPv4`, `IPv6`.
  package var families: [String] = []
  /// How many prefixes the router has from this node.
  package var announced: Int = 0
  /// Why it leaves out prefixes that no other session carries either, a sentence each.
  package var withheld: [String] = []
  /// It stays when the session is established again.
  @Nullable package var lastError: LastError? = nil
  /// How often it has been established.
  package var establishments: Int = 0
  /// Whether it still runs with the settings from before a reload.
  package var awaitsReset: Bool = false

  package init(peer: String, autonomousSystem: UInt32, state: State) {
    self.peer = peer
    self.autonomousSystem = autonomousSystem
    self.state = state
  }

  package var isUp: Bool { state == .established }
}
