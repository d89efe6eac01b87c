// Each kind of probe declares its traits here. CONTRIBUTING.md has the recipe for a new kind.

import Base
import Protocols

/// The facts that all probes of one kind share.
package struct ProbeTraits: Sendable {
  /// The target. A bare connection is closed without a request or login, as `baton drill` does many times a second.
  package enum Subject: Hashable, Sendable {
    /// A service on a TCP port or a Unix socket.
    case tcpService(allowsBareConnections: Bool)
    /// The names of the server's programs lead to its ports if the probe uses a Unix socket.
    case database(programs: Set<String>, allowsBareConnections: Bool)
    case udpService
    /// A service that Baton does not contact itself.
    case serviceIndirectly
    case host
  }

  /// The configuration key, which the status also shows.
  package let name: String
  /// Identifies the kind in the configuration's fingerprint. A tag never changes and is never reused.
  package let tag: [UInt8]
  package let subject: Subject
  /// Whether users other than root may see the whole `summary`.
  package let hasPublicArguments: Bool

  package static func named(_ name: String) -> ProbeTraits? { all.first { $0.name == name } }

  package var asksService: Bool { subject != .host }
  package var contactsService: Bool { asksService && subject != .serviceIndirectly }
  package var usesUDP: Bool { subject == .udpService }
  package var isOfDatabase: Bool { if case .database = subject { true } else { false } }

  package var allowsBareConnections: Bool {
    switch subject {
    case .tcpService(let allows), .database(_, let allows): allows
    case .udpService, .serviceIndirectly, .host: false
    }
  }
}

/// How a probe reaches its service, and the role that it requires.
package struct ProbeContact {
  package let target: Target
  package let tls: TLSSettings?
  package let passwordFile: String?
  package let role: DatabaseRole?
}

/// The settings of one kind of probe.
package protocol Probing {
  static var traits: ProbeTraits { get }
  /// The target, as the status shows it beside the kind's name.
  var summary: String { get }
  /// The kind and the target, as `baton check` shows them.
  var readable: String { get }
  /// Nil unless Baton contacts the service itself.
  var contact: ProbeContact? { get }
  /// Whether the probe requires a database role or a Galera state.
  var asksRole: Bool { get }
  /// Whether a failure between attempts is noticed at once, through a closed persistent connection or a kernel event.
  var noticesEnd: Bool { get }
  /// All settings, in an order that never changes. A setting that a later release adds is an `OptionalField`.
  var fingerprint: Fields { get }
  /// Points the probe at another endpoint and returns it. The result is nil for a probe without a `contact`.
  mutating func move(to endpoint: Endpoint) -> ProbeSpecification.Kind?
}

extension Probing {
  package var asksRole: Bool { contact?.role != nil }
}

/// The settings of a kind of probe that watches the host.
package protocol Watching: Probing {
  /// How long a fault must last before an attempt reports it.
  var debounce: Duration { get }
  var needs: WatchNeeds { get }
}

extension Watching {
  package var readable: String { "\(Self.traits.name) \(summary)" }
  package var contact: ProbeContact? { nil }
  package func move(to endpoint: Endpoint) -> ProbeSpecification.Kind? { nil }
}

/// The host's resources that a watch uses.
package struct WatchNeeds {
  /// The most descriptors that are open at once.
  package var descriptors: Int
  /// The watched files and directories.
  package var paths: [String] = []
  package var readsContent = false
  package var interface: String?
}

extension ProbeSpecification.Kind {
  package var traits: ProbeTraits { type(of: settings).traits }
  package var word: String { traits.name }
  package var target: String { settings.summary }
  package var readable: String { settings.readable }
  package var noticesEnd: Bool { settings.noticesEnd }
  package var asksRole: Bool { settings.asksRole }
  package var contact: ProbeContact? { settings.contact }
  package var role: DatabaseRole? { contact?.role }
  package var endpoint: Endpoint? { contact?.target.endpoint }
  package var passwordFile: String? { contact?.passwordFile }
  package var debounce: Duration { watching?.debounce ?? .zero }
  package var interface: String? { watching?.needs.interface }
  package var watchedFiles: [String] { watching?.needs.paths ?? [] }
  package var readsWatchedFile: Bool { watching?.needs.readsContent ?? false }

  private var watching: (any Watching)? {
    guard case .watch(let watch) = self else { return nil }
    return watch.settings
  }

  /// The Unix socket on which the service listens.
  package var socket: String? { if case .socket(let path)? = contact?.target { path } else { nil } }

  /// The passwords, certificates and keys that the probe reads.
  package var files: [String] { (passwordFile.map { [$0] } ?? []) + (contact?.tls?.files ?? []) }

  /// Whether some of its failures count without waiting for `fall`.
  package var canBypassFall: Bool {
    if case .watch(.file(let watch)) = self { watch.rule != .weight } else { noticesEnd || asksRole }
  }

  /// Whether the probe tests a service that a hook may restart. Probes of a database's role are excluded.
  package var testsService: Bool { traits.asksService && !asksRole }

  /// Returns a copy that probes the same port at another IP address. A probe without an address is returned unchanged.
  package func moved(to address: IPAddress) -> Self {
    guard let port = endpoint?.port else { return self }
    var probe = settings
    return probe.move(to: Endpoint(address: address, port: port)) ?? self
  }
}
