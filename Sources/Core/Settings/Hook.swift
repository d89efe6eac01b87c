// Hooks: the operator's programs, which are notified of a group's changes or run before one is made.

/// The moments at which a program can be run.
package enum Hook: String, Hashable, Sendable, CaseIterable, Codable {
  /// The addresses are answered for here.
  case master
  /// Another node may hold them.
  case backup
  /// Something forbids to hold them here.
  case fault
  /// Another host, which is none of the cluster's, answers for an address that is held here.
  case conflict
  /// A server of a virtual service has recovered, or has failed.
  case serverUp = "server-up"
  case serverDown = "server-down"
  /// A handover is agreed upon, and the addresses are about to be removed: it is waited for.
  case beforeRelease = "before-release"
  /// This node is about to become master: it is waited for, and may refuse.
  case beforePromote = "before-promote"

  /// Whether something waits for its end.
  package var isAwaited: Bool {
    switch self {
    case .master, .backup, .fault, .conflict, .serverUp, .serverDown: false
    case .beforeRelease, .beforePromote: true
    }
  }

  /// Whether it tells of the state that the group has entered.
  package var isOfState: Bool { self == .master || self == .backup || self == .fault }

  /// The hooks of a group that run one after the other.
  package enum Queue: Hashable, Sendable {
    /// What has become of the group.
    case changes
    /// What a promotion waits for: a hook that hangs elsewhere would delay a failover.
    case promotions
    /// What has become of servers. They may be many.
    case servers
  }

  package var queue: Queue {
    switch self {
    case .master, .backup, .fault, .conflict, .beforeRelease: .changes
    case .beforePromote: .promotions
    case .serverUp, .serverDown: .servers
    }
  }
}

/// The program of a hook.
package struct HookCommand: Hashable, Codable, Sendable {
  /// The absolute path of the executable, and its arguments.
  package var arguments: [String]
  /// Whom it runs as: a name in /etc/passwd, or `UID:GID`.
  package var user: String
  /// How long it may take.
  package var timeout: Duration
  /// The default of earlier releases, if `timeout` is a default that differs from it. The fingerprint still uses it.
  package var formerTimeout: Duration?

  package init(arguments: [String], user: String, timeout: Duration, formerTimeout: Duration? = nil) {
    self.arguments = arguments
    self.user = user
    self.timeout = timeout
    self.formerTimeout = formerTimeout
  }
}

extension GroupSettings {
  /// How much longer a handover may take because it waits for hooks.
  package var hookTimeout: Duration {
    (hooks[.beforeRelease]?.timeout ?? .zero) + (hooks[.beforePromote]?.timeout ?? .zero)
  }
}
