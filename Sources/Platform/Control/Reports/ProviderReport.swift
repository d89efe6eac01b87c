// A group's provider on the reporting node, and what it says of the cloud. Part of the same schema as StatusReport.

/// The cloud's view of one group.
package struct ProviderReport: Codable, Hashable, Sendable {
  /// Where the cloud sends the traffic.
  package enum View: String, LenientWord {
    case here, elsewhere, nowhere, unknown

    package static var standIn: View { .unknown }
  }

  package enum Credentials: String, LenientWord {
    case good, refused, unknown

    package static var standIn: Credentials { .unknown }
  }

  /// A run that gave no result.
  package struct Fault: Codable, Hashable, Sendable {
    /// Why the run failed.
    package struct Kind: OpenWord {
      package static let throttled = Self(rawValue: "throttled")
      package static let denied = Self(rawValue: "denied")
      package static let unreachable = Self(rawValue: "unreachable")
      package static let failed = Self(rawValue: "failed")

      package let rawValue: String

      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// `locate`, `move` or `check`.
    package var action: String
    package var kind: Kind
    package var cause: String

    package init(action: String, kind: Kind, cause: String) {
      self.action = action
      self.kind = kind
      self.cause = cause
    }
  }

  /// The program without its arguments, which may hold secrets.
  package var program: String
  /// The addresses that the provider moves.
  package var addresses: [String]
  /// The last answer; only a master asks.
  package var view: View = .unknown
  /// The provider's name for the other host.
  @Nullable package var holder: String? = nil
  /// When that answer came.
  @Nullable package var seen: Timestamp? = nil
  /// Whether a move is under way or waits for its next attempt.
  package var moving = false
  package var credentials: Credentials = .unknown
  /// When `check` last passed.
  @Nullable package var checked: Timestamp? = nil
  /// The action that runs now.
  @Nullable package var running: String? = nil
  /// The failure that is being retried.
  @Nullable package var failure: Fault? = nil
  /// Since the agent started: moves after promotions, repairs, failed runs, and the throttled ones among those.
  package var moves: UInt64 = 0
  package var repairs: UInt64 = 0
  package var failures: UInt64 = 0
  package var throttled: UInt64 = 0
  /// How long the last move or repair took, retries included.
  @Nullable package var lastMoveMilliseconds: Int64? = nil

  package init(program: String, addresses: [String]) {
    self.program = program
    self.addresses = addresses
  }
}
