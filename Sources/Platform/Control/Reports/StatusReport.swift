// The whole cluster as one node sees it: what `baton status` shows and `--json` prints. This is a schema, read by
// scripts: keys are added, never renamed or removed, while `schema` stays the same. openapi.json describes them.

/// The answer to `status`.
package struct StatusReport: Codable, Hashable, Sendable {
  /// The version of this schema that this software writes.
  package static let currentSchema = 1

  /// The version of the schema of this report.
  package var schema: Int
  /// When the report was made.
  package var time: Timestamp
  package var cluster: String
  /// The name of the node that reports.
  package var node: String
  /// Its software version.
  package var version: String
  /// How long its agent has been running.
  package var uptimeMilliseconds: Int64
  /// The fingerprint of its configuration, 16 hexadecimal digits: equal on nodes that are configured alike.
  package var configuration: String
  package var intervalMilliseconds: Double
  /// Whether the agent got real-time scheduling.
  package var realtime: Bool
  /// Whether the node is in maintenance.
  package var maintenance: MaintenanceReport
  /// The lease keeps this node from answering when it should not.
  package var lease: LeaseReport
  /// Every node of the cluster, this one included, in the order of the configuration.
  package var nodes: [NodeReport]
  /// Every group, or the one asked for, in the order of the configuration.
  package var groups: [GroupReport]
  /// Heartbeats that were refused since the start, by cause.
  package var rejectedDatagrams: [String: UInt64]
  /// How the journal on disk fares.
  package var journal = JournalReport()
  /// Whether this node takes the action token.
  package var actions: Bool = false
  /// Why the next start may not know of terms and maintenance, since they cannot be written down; nil while they can.
  @Nullable package var stateProblem: String?
  /// The file that the configuration was loaded from; nil while the agent starts.
  @Nullable package var configurationFile: String? = nil
  /// The configuration or key file on disk, if it is not in force.
  @Nullable package var unappliedFile: UnappliedFile? = nil
  /// The sessions with this node's routers; nil where it has none.
  @Nullable package var bgp: BGPReport? = nil
  /// Whether none of `groups` has a `stopObstacle`.
  package var safeToStop: Bool = false
  /// Set where four or more nodes leave `safety` to its default.
  @Nullable package var safetyProblem: String? = nil
  /// Why no prober works, and why the helper does not; nil while they do.
  @Nullable package var proberProblem: String? = nil
  @Nullable package var helperProblem: String? = nil
  /// Why the agent could not lock its memory; nil if it could.
  @Nullable package var memoryProblem: String? = nil
  package var timeout: TimeoutReport

  package init(
    time: Timestamp,
    cluster: String,
    node: String,
    version: String,
    uptimeMilliseconds: Int64,
    configuration: String,
    intervalMilliseconds: Double,
    realtime: Bool,
    maintenance: MaintenanceReport,
    timeout: TimeoutReport,
    lease: LeaseReport,
    nodes: [NodeReport],
    groups: [GroupReport],
    rejectedDatagrams: [String: UInt64],
    stateProblem: String? = nil
  ) {
    schema = Self.currentSchema
    self.time = time
    self.cluster = cluster
    self.node = node
    self.version = version
    self.uptimeMilliseconds = uptimeMilliseconds
    self.configuration = configuration
    self.intervalMilliseconds = intervalMilliseconds
    self.realtime = realtime
    self.maintenance = maintenance
    self.timeout = timeout
    self.lease = lease
    self.nodes = nodes
    self.groups = groups
    self.rejectedDatagrams = rejectedDatagrams
    self.stateProblem = stateProblem
  }
}

/// How the journal on disk fares.
package struct JournalReport: Codable, Hashable, Sendable {
  /// How many events could not be kept since the agent began.
  package var lost: UInt64
  /// Why none can be kept at the moment; nil while they can.
  @Nullable package var problem: String?

  package init(lost: UInt64 = 0, problem: String? = nil) {
    self.lost = lost
    self.problem = problem
  }

  /// What is wrong, in words; nil when nothing is.
  package var note: String? {
    guard lost > 0 else { return problem.map { "events cannot be kept on disk: \($0)" } }
    return "\(lost) events could not be kept on disk since the agent started"
      + (problem.map { ", and none can be now: \($0)" } ?? "")
  }
}

/// Whether a node is in maintenance, and until when.
package struct MaintenanceReport: Codable, Hashable, Sendable {
  /// In maintenance, the node holds no group that another can hold.
  package var on: Bool
  /// When maintenance ends by itself; nil for never, or when it is off.
  @Nullable package var until: Timestamp?

  package init(on: Bool, until: Timestamp? = nil) {
    self.on = on
    self.until = until
  }
}

/// One node as the reporting node sees it.
package struct NodeReport: Codable, Hashable, Sendable {
  /// What is known of a node's incarnation.
  package enum State: String, LenientWord {
    /// Its heartbeats arrive; or it is the reporting node.
    case alive
    /// A heartbeat is missing and challenges are under way.
    case suspect
    /// It answers no more.
    case dead
    /// The node has announced its shutdown.
    case leaving
    /// It was not heard yet.
    case unknown

    package static var standIn: State { .unknown }
  }

  package enum Role: String, LenientWord {
    /// It may hold VIPs.
    case node
    /// It only votes.
    case witness

    package static var standIn: Role { .node }
  }

  package var name: String
  /// Whether it is the reporting node itself.
  package var isHere: Bool
  package var state: State
  /// Its software version; nil before it was heard.
  @Nullable package var version: String?
  /// Whether its configuration is the same as here; nil before it was heard.
  @Nullable package var configurationMatches: Bool?
  /// How long ago it was last heard on any path; nil for the reporting node and before it was heard.
  @Nullable package var lastHeardMilliseconds: Int64?
  /// Whether it says that it is in maintenance.
  package var maintenance: Bool
  /// How long its silence must last for the reporting node to give it up; nil for the reporting node and before it was heard.
  @Nullable package var detectionMilliseconds: Double?
  /// By how much its clock runs faster than the reporting node's; nil until both were compared for long enough.
  @Nullable package var clockDriftPartsPerMillion: Double?
  /// The paths to it; none for the reporting node.
  package var paths: [PathReport]
  /// The role comes from the reporting node's configuration.
  package var role: Role = .node
  /// Whether it hears the reporting node; nil for that itself, and while nothing of it arrives.
  @Nullable package var hearsUs: Bool? = nil
  /// When its maintenance ends by itself; nil for never, or when that is not known.
  @Nullable package var maintenanceUntil: Timestamp? = nil
  /// Whether it has refused its configuration file, and runs an older one; nil when it is not alive.
  @Nullable package var fileRefused: Bool? = nil
  /// The node that has replaced its file by a newer one; nil unless it is outdated.
  @Nullable package var fileReplacedOn: String? = nil
  /// The VIPs that the reporting node leaves alone because it is outdated; nil for none, and for a peer.
  @Nullable package var removedAddresses: [String]? = nil
  /// The ids of its first `mostKeys` keys, in the order of its key file; nil when it is not alive.
  @Nullable package var keyIDs: [Int]? = nil
  /// Those of its `keyIDs` that have another secret on the reporting node; nil when it is not alive.
  @Nullable package var conflictingKeyIDs: [Int]? = nil
  /// The key with which the reporting node signs what it sends there; nil for itself, and for a node that is not alive.
  @Nullable package var signingKeyID: Int? = nil
  /// The key for which heartbeats in its name are being refused; nil while it is alive or nothing arrives.
  @Nullable package var refusedKeyID: Int? = nil
  /// How late its agent has been; nil when it is not alive.
  @Nullable package var lateness: LatenessReport? = nil
  /// The interfaces on which it answers ARP but no echo request; nil when there is none, or it is not alive.
  @Nullable package var unansweredEchoes: [String]? = nil
  /// The timeout that it announces, or has in force if it is the reporting node; nil before it was heard.
  @Nullable package var timeoutMilliseconds: Int64? = nil

  /// A node that lists so many keys may have more.
  package static let mostKeys: Int = 16

  package init(
    name: String,
    isHere: Bool,
    state: State,
    version: String?,
    configurationMatches: Bool?,
    lastHeardMilliseconds: Int64?,
    maintenance: Bool,
    detectionMilliseconds: Double? = nil,
    clockDriftPartsPerMillion: Double? = nil,
    paths: [PathReport]
  ) {
    self.detectionMilliseconds = detectionMilliseconds
    self.clockDriftPartsPerMillion = clockDriftPartsPerMillion
    self.name = name
    self.isHere = isHere
    self.state = state
    self.version = version
    self.configurationMatches = configurationMatches
    self.lastHeardMilliseconds = lastHeardMilliseconds
    self.maintenance = maintenance
    self.paths = paths
  }
}

/// One path between the reporting node and another.
package struct PathReport: Codable, Hashable, Sendable {
  /// Whether heartbeats get through.
  package enum State: String, LenientWord {
    /// Heartbeats arrive.
    case up
    /// A heartbeat is missing.
    case suspect
    case down
    /// Nothing arrived yet.
    case unknown

    package static var standIn: State { .unknown }
  }

  /// The path's number, from 1: the position of both addresses in the nodes' lists.
  package var index: Int
  package var local: String
  package var remote: String
  /// Whether heartbeats get through.
  package var state: State
  /// The smoothed round-trip time; nil before the first was measured.
  @Nullable package var roundTripMicroseconds: Int64?
  /// The share of the other's recent heartbeats that did not arrive here, 0 to 100; nil before any did.
  @Nullable package var lossInPercent: Double?
  /// The share of this node's recent heartbeats that the other reports as lost, 0 to 100; nil before it reported.
  @Nullable package var lossOutPercent: Double?
  package var sent: UInt64
  /// Datagrams received on this path and accepted.
  package var received: UInt64
  /// How long ago the last one arrived; nil when none did.
  @Nullable package var lastHeardMilliseconds: Int64?
  /// Why this host cannot send or receive on it; nil when nothing is known to be wrong here.
  @Nullable package var problem: String?

  package init(
    index: Int,
    local: String,
    remote: String,
    state: State,
    roundTripMicroseconds: Int64?,
    lossInPercent: Double?,
    lossOutPercent: Double?,
    sent: UInt64,
    received: UInt64,
    lastHeardMilliseconds: Int64?,
    problem: String? = nil
  ) {
    self.index = index
    self.local = local
    self.remote = remote
    self.state = state
    self.roundTripMicroseconds = roundTripMicroseconds
    self.lossInPercent = lossInPercent
    self.lossOutPercent = lossOutPercent
    self.sent = sent
    self.received = received
    self.lastHeardMilliseconds = lastHeardMilliseconds
    self.problem = problem
  }
}
