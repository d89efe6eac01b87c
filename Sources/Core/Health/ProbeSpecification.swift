// The configuration of one probe: its target, its timing and the effect of its verdict.

/// One probe of the local service, as configured.
package struct ProbeSpecification: Hashable, Codable, Sendable {
  package enum Kind: Codable, Hashable, Sendable {
    /// The service must accept a connection, and optionally send an expected reply.
    case tcp(TCPProbe)
    /// The service must reply to a UDP datagram.
    case udp(UDPProbe)
    /// A name server answers a query.
    case dns(DNSProbe)
    /// A Redis server answers PING.
    case redis(RedisProbe)
    /// A PostgreSQL server answers a startup message, and optionally accepts a login.
    case postgres(PostgresProbe)
    /// A MySQL or MariaDB server lets a user log in.
    case mysql(MySQLProbe)
    /// An HTTP/1.1 request is answered as expected.
    case http(HTTPProbe)
    /// A program ends with status 0.
    case exec(ExecProbe)
    /// A gRPC server's health service reports SERVING.
    case grpc(GRPCProbe)
    /// The probe watches something on the host, such as a process or a file, instead of contacting a service.
    case watch(Watch)

    package var settings: any Probing {
      switch self {
      case .tcp(let probe): return probe
      case .udp(let probe): return probe
      case .dns(let probe): return probe
      case .redis(let probe): return probe
      case .postgres(let probe): return probe
      case .mysql(let probe): return probe
      case .http(let probe): return probe
      case .exec(let probe): return probe
      case .grpc(let probe): return probe
      case .watch(let watch): return watch.settings
      }
    }
  }

  /// What a failing probe does to the group on this host.
  package enum Consequence: Hashable, Codable, Sendable {
    /// The node may not hold the group's VIPs.
    case ineligible
    /// The host's priority is lowered by this many points (1 to 254).
    case weight(Int)
    /// The failure has no direct effect; the group's `ProbeRule` decides.
    case judged
    /// The failure has no effect and is only displayed.
    case ignore
  }

  /// Whether an attempt counts as a failure if the service turned it away because it is full.
  package enum WhenFull: String, Hashable, Codable, Sendable, CaseIterable {
    /// The attempt does not count, so the probe keeps its verdict.
    case keep
    case fail
  }

  /// The probe's name, unique within its group.
  package var name: String
  package var kind: Kind
  /// The time from the start of one attempt to the start of the next.
  package var interval: Duration
  /// The shorter interval used while failures are counted towards `fall` or successes towards `rise`, or nil for none.
  package var fastInterval: Duration?
  /// The longest an attempt may take; at most `interval`.
  package var timeout: Duration
  /// How many successes in a row turn a failing probe into a passing one; at least 1.
  package var rise: Int
  /// The default `rise` of Baton 0.1.0 for this probe, if it differs. The fingerprint uses it, so that both versions
  /// match.
  package var formerRise: Int?
  /// How many failures in a row turn a passing probe into a failing one; at least 1.
  package var fall: Int
  /// The `debounce` that `RiseFall` applies, for kinds of probe that do not debounce their own results.
  package var verdictDebounce: Duration = .zero
  /// The limits of flap damping, which delays the recovery of a probe that fails repeatedly. Nil turns it off.
  package var holdDown: HoldDown.Limits?
  package var consequence: Consequence
  /// How the peers' verdicts on this node's service combine with its own, or nil if peers do not probe it. Only a kind
  /// with an `endpoint` can have a rule.
  package var peers: PeerRule?
  package var whenFull: WhenFull = .fail
  /// Whether the file omits `when-full`. The fingerprint then omits it too, as it did when the default was `fail`.
  package var isWhenFullDefault: Bool = false

  /// Whether the probe checks the host's way to the network, so that a failure may mean that the host is cut off.
  package var checksNetwork: Bool {
    switch kind {
    case .watch(.gateway), .watch(.interface): true
    default: false
    }
  }

  package var checksDisk: Bool { if case .watch(.disk) = kind { true } else { false } }

  /// How long a failure that bypasses `fall` must last.
  package var debounce: Duration { kind.debounce + verdictDebounce }

  package init(
    name: String,
    kind: Kind,
    interval: Duration,
    timeout: Duration,
    rise: Int,
    fall: Int,
    consequence: Consequence
  ) {
    self.name = name
    self.kind = kind
    self.interval = interval
    self.timeout = timeout
    self.rise = rise
    self.fall = fall
    self.consequence = consequence
  }
}

extension ProbeTraits {
  package static let all: [ProbeTraits] =
    [
      TCPProbe.traits, UDPProbe.traits, DNSProbe.traits, RedisProbe.traits, PostgresProbe.traits, MySQLProbe.traits,
      HTTPProbe.traits, ExecProbe.traits, GRPCProbe.traits,
    ] + Watch.kinds
}
