// The responses to `services` and `drain`, which describe the virtual services of the reporting node.

/// The virtual services of the reporting node.
package struct ServicesReport: Codable, Hashable, Sendable {
  /// The reporting node.
  package var node: String
  /// When the report was made.
  package var time: Timestamp
  package var groups: [ServicesOfGroup]
  /// Why the connection counters could not be read; nil if they were read.
  @Nullable package var countersProblem: String?

  package init(node: String, time: Timestamp, groups: [ServicesOfGroup], countersProblem: String?) {
    (self.node, self.time, self.groups, self.countersProblem) = (node, time, groups, countersProblem)
  }
}

package struct ServicesOfGroup: Codable, Hashable, Sendable {
  package var name: String
  /// The node that serves now; nil when none is known to.
  @Nullable package var master: String?
  package var services: [ServiceReport]

  package init(name: String, master: String?, services: [ServiceReport]) {
    (self.name, self.master, self.services) = (name, master, services)
  }
}

package struct ServiceReport: Codable, Hashable, Sendable {
  /// Which servers get new connections.
  package enum State: String, LenientWord {
    /// The healthy servers.
    case serving
    /// The sorry server alone, since the others have too little weight.
    case sorry
    /// All that are not drained, failed ones too, since no server is fit.
    case desperate

    package static var standIn: State { .serving }
  }

  package var name: String
  /// The traffic that the service matches, such as `192.0.2.10:80/tcp` or `mark 7`.
  package var traffic: [String]
  /// The scheduler's name in ipvsadm(8).
  package var scheduler: String
  package var state: State
  /// The weight of the fit servers, and how much they need to get connections.
  package var weight: Int
  package var quorum: Int
  /// The server that takes over below the quorum; nil when there is none.
  @Nullable package var sorryServer: String?
  /// Why the service could not be installed in IPVS as configured; nil if it was.
  @Nullable package var problem: String?
  /// The traffic since the service was added on this node; nil if IPVS does not have it.
  @Nullable package var counted: TrafficReport?
  /// In the order of the configuration.
  package var servers: [ServerReport]

  package init(
    name: String,
    traffic: [String],
    scheduler: String,
    state: State,
    weight: Int,
    quorum: Int,
    sorryServer: String?,
    problem: String?,
    counted: TrafficReport?,
    servers: [ServerReport]
  ) {
    (self.name, self.traffic, self.scheduler, self.state) = (name, traffic, scheduler, state)
    (self.weight, self.quorum, self.sorryServer, self.problem) = (weight, quorum, sorryServer, problem)
    (self.counted, self.servers) = (counted, servers)
  }
}

/// One server of a virtual service.
package struct ServerReport: Codable, Hashable, Sendable {
  /// Such as `10.0.0.11:80`.
  package var name: String
  /// How packets get there: `nat`, `dr` or `tunnel`.
  package var forwarding: String
  /// The configured weight, and the current one, which is nil while the server is out of the service.
  package var weight: Int
  @Nullable package var share: Int?
  /// The verdict of the server's probe; `passing` if it has no probe.
  package var verdict: ProbeReport.Verdict
  /// What the last failure was; nil when there was none, or when it passes.
  @Nullable package var failure: String?
  /// Set while the server is drained.
  @Nullable package var drain: ServerDrainState?
  /// Connections that are open now; nil when the kernel does not have the server.
  @Nullable package var connections: Int?
  /// The traffic since the server was added; nil if IPVS does not have it.
  @Nullable package var counted: TrafficReport?

  package init(
    name: String,
    forwarding: String,
    weight: Int,
    share: Int?,
    verdict: ProbeReport.Verdict,
    failure: String?,
    drain: ServerDrainState?,
    connections: Int?,
    counted: TrafficReport?
  ) {
    (self.name, self.forwarding, self.weight, self.share) = (name, forwarding, weight, share)
    (self.verdict, self.failure, self.drain) = (verdict, failure, drain)
    (self.connections, self.counted) = (connections, counted)
  }
}

/// The drain of a real server by `baton drain`.
package struct ServerDrainState: Codable, Hashable, Sendable {
  package var since: Timestamp
  /// When the drain ends; nil if it is indefinite.
  @Nullable package var until: Timestamp?
  /// Whether all its connections have ended.
  package var done: Bool

  package init(since: Timestamp, until: Timestamp?, done: Bool) {
    (self.since, self.until, self.done) = (since, until, done)
  }
}

/// The traffic of a service or server, as totals and as recent rates.
package struct TrafficReport: Codable, Hashable, Sendable {
  package var connections: UInt64
  package var bytesIn: UInt64
  /// Zero if the servers reply to clients directly.
  package var bytesOut: UInt64
  package var connectionsPerSecond: UInt64
  package var bytesInPerSecond: UInt64
  package var bytesOutPerSecond: UInt64

  package init(
    connections: UInt64,
    bytesIn: UInt64,
    bytesOut: UInt64,
    connectionsPerSecond: UInt64,
    bytesInPerSecond: UInt64,
    bytesOutPerSecond: UInt64
  ) {
    (self.connections, self.bytesIn, self.bytesOut) = (connections, bytesIn, bytesOut)
    (self.connectionsPerSecond, self.bytesInPerSecond) = (connectionsPerSecond, bytesInPerSecond)
    self.bytesOutPerSecond = bytesOutPerSecond
  }
}

/// The response to `drain`: the state of the server after its drain has begun or ended.
package struct ServerDrainReport: Codable, Hashable, Sendable {
  /// The node that was asked.
  package var node: String
  package var group: String
  package var service: ServiceReport
  package var server: ServerReport
  /// The group's other nodes that have not confirmed the command; nil if all have.
  @Nullable package var unconfirmed: [String]?
  /// Why the change is not in this node's state file; nil if it is.
  @Nullable package var stateProblem: String?

  package init(node: String, group: String, service: ServiceReport, server: ServerReport) {
    (self.node, self.group, self.service, self.server) = (node, group, service, server)
  }
}
