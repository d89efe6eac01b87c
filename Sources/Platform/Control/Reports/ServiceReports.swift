// What `services` and `drain` are answered with: how the virtual services stand on the reporting node.

/// The virtual services of the reporting node.
package struct ServicesReport: Codable, Hashable, Sendable {
  /// The reporting node.
  package var node: String
  /// When the report was made.
  package var time: Timestamp
  package var groups: [ServicesOfGroup]
  /// Why nothing is known of connections; nil when that is not so.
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
  /// What belongs to it, such as `192.0.2.10:80/tcp` or `mark 7`.
  package var traffic: [String]
  /// As ipvsadm(8) calls it.
  package var scheduler: String
  package var state: State
  /// The weight of the fit servers, and how much they need to get connections.
  package var weight: Int
  package var quorum: Int
  /// The server that takes over below the quorum; nil when there is none.
  @Nullable package var sorryServer: String?
  /// Why the kernel does not have it as it should be; nil when it does.
  @Nullable package var problem: String?
  /// What went through on this node since it was added here; nil when the kernel does not have it.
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
  /// Its configured share, and the one that it has now; nil while it is left out.
  package var weight: Int
  @Nullable package var share: Int?
  /// What its probe amounts to; `passing` for one without a probe.
  package var verdict: ProbeReport.Verdict
  /// What the last failure was; nil when there was none, or when it passes.
  @Nullable package var failure: String?
  /// Set while an operator lets it have no new connections.
  @Nullable package var drain: ServerDrainState?
  /// Connections that are open now; nil when the kernel does not have the server.
  @Nullable package var connections: Int?
  /// What went there since it was added; nil when the kernel does not have it.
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

/// A server that gets no new connections by an operator's word.
package struct ServerDrainState: Codable, Hashable, Sendable {
  package var since: Timestamp
  /// When it gets them again by itself; nil for never.
  @Nullable package var until: Timestamp?
  /// Whether all its connections have ended.
  package var done: Bool

  package init(since: Timestamp, until: Timestamp?, done: Bool) {
    (self.since, self.until, self.done) = (since, until, done)
  }
}

/// What went through, in all and in the last seconds.
package struct TrafficReport: Codable, Hashable, Sendable {
  package var connections: UInt64
  package var bytesIn: UInt64
  /// Nothing where servers answer directly.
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

/// How a server stands that is drained, or was.
package struct ServerDrainReport: Codable, Hashable, Sendable {
  /// The node that was asked: others send clients to the server as before.
  package var node: String
  package var group: String
  package var service: ServiceReport
  package var server: ServerReport

  package init(node: String, group: String, service: ServiceReport, server: ServerReport) {
    (self.node, self.group, self.service, self.server) = (node, group, service, server)
  }
}
