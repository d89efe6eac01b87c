// The queries that one probe attempt sends to MySQL or MariaDB, and the verdict drawn from their results. Each result
// decides which query is next.

import Protocols

/// The query results collected during one probe attempt.
struct MySQLFacts {
  enum Query: CaseIterable {
    case variables, status, readOnly, members, channels

    var text: String {
      switch self {
      case .variables:
        "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('wsrep_on', 'wsrep_reject_queries', "
          + "'group_replication_group_name', 'group_replication_single_primary_mode')"
      case .status:
        "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_status', 'wsrep_local_state', "
          + "'wsrep_local_state_comment', 'wsrep_ready', 'Uptime', 'Slave_running', 'Slaves_running')"
      case .readOnly: "SELECT @@global.read_only, UNIX_TIMESTAMP()"
      case .members: "SELECT member_state FROM performance_schema.replication_group_members"
      case .channels: "SELECT service_state FROM performance_schema.replication_connection_status LIMIT 16"
      }
    }

    /// The information that the query provides, worded for the warning that is shown if the server refuses the query.
    var subject: String {
      switch self {
      case .variables: "whether the server belongs to a cluster"
      case .status: "the server's uptime and cluster state"
      case .readOnly: "the server's role"
      case .members: "whether Group Replication has its majority"
      case .channels: "whether the replica is connected"
      }
    }
  }

  private let probe: MySQLProbe
  /// The server's global variables and status values, keyed by lowercase name.
  private var values: [String: String] = [:]
  private var role: DatabaseRole?
  private var time: UInt64?
  private var members: [String] = []
  private var channels: [String] = []

  init(_ probe: MySQLProbe) { self.probe = probe }

  private var isGalera: Bool { probe.galera != nil || values["wsrep_on"] == "ON" }
  private var isInGroup: Bool { values["group_replication_group_name"]?.isEmpty == false }

  /// Returns whether the query must be sent, given the results so far.
  func needs(_ query: Query) -> Bool {
    guard clusterFault == nil else { return false }
    return switch query {
    case .variables: true
    case .status: isGalera || probe.role != nil
    case .readOnly: probe.galera == nil || probe.role != nil
    case .members: isInGroup && role == .primary
    case .channels: probe.role == .primary && role == .replica && values["slave_running"] == nil
    }
  }

  /// Whether the attempt fails if the server refuses a query.
  func requires(_ query: Query) -> Bool { query == .readOnly || query == .status && probe.galera != nil }

  /// Handles a query's result. Returns the failure, if any.
  mutating func take(_ rows: [[String]], of query: Query) -> ProbeOutcome? {
    switch query {
    case .variables, .status:
      for row in rows where row.count == 2 { values[row[0].lowercased()] = row[1] }
      if query == .status, probe.galera != nil, values["wsrep_local_state"] == nil {
        return .wrongRole("it is no Galera node")
      }
    case .readOnly:
      guard rows.count == 1, let value = rows[0].first else { return .malformed("no value for read_only") }
      // From MariaDB 12 on, `read_only` is a word, and several words mean "on".
      role = ["0", "OFF"].contains(value) ? .primary : .replica
      time = rows[0].dropFirst().first.flatMap { UInt64($0) }
    case .members: members = rows.compactMap(\.first)
    case .channels: channels = rows.compactMap(\.first)
    }
    return nil
  }

  var verdict: DialogueProgress {
    if let clusterFault { return .failed(.wrongRole(clusterFault)) }
    return role?.verdict(expecting: probe.role) ?? .complete(fault: nil, said: galeraState ?? "")
  }

  /// The server's role for the election. Nil if no role is configured or known, or if its cluster keeps it from
  /// serving.
  var evidence: RoleEvidence? {
    guard probe.role != nil, let role, clusterFault == nil else { return nil }
    let hasManyWriters: Bool = isGalera || isInGroup && values["group_replication_single_primary_mode"] == "OFF"
    // A very short uptime is ignored, because a restart must shift the computed start time by more than the tolerance.
    let uptime: UInt64? = values["uptime"].flatMap { UInt64($0) }.flatMap { $0 > RoleEvidence.tolerance * 2 ? $0 : nil }
    // MariaDB's `Slave_running` covers only the unnamed replication connection; `Slaves_running` counts named ones too.
    let connections: Int = values["slaves_running"].flatMap { Int($0) } ?? 0
    var evidence = RoleEvidence(
      role: hasManyWriters ? .writer : role.evidenceRole,
      instance: time.flatMap { time in uptime.map { time &- $0 } },
      isReplicating: values["slave_running"] == "ON" || connections > 0 || channels.contains("ON")
    )
    evidence.keepsOwnWrites = true
    return evidence
  }

  /// The reason why the Galera or Group Replication state keeps the server from serving, or nil.
  private var clusterFault: String? {
    let unreachable: Int = members.count { $0 == "UNREACHABLE" }
    if unreachable > 0, unreachable * 2 >= members.count {
      return "Group Replication has no majority: \(unreachable) of \(members.count) members are unreachable"
    }
    guard isGalera else { return nil }
    if let mode = values["wsrep_reject_queries"], mode != "NONE" {
      return "it rejects queries (wsrep_reject_queries = \(ReceivedText.shown(mode)))"
    }
    guard let state = values["wsrep_local_state"] else { return nil }
    if probe.galera == nil { return values["wsrep_ready"] == "OFF" ? "Galera is not ready for queries" : nil }
    let component: String = values["wsrep_cluster_status"] ?? ""
    if component != "Primary" { return "its Galera component is \(ReceivedText.shown(component))" }
    let (donor, synced): (String, String) = ("2", "4")
    return state == synced || state == donor && probe.galera == .syncedOrDonor ? nil : galeraState
  }

  private var galeraState: String? {
    (values["wsrep_local_state_comment"] ?? values["wsrep_local_state"]).map {
      "its Galera state is \(ReceivedText.shown($0))"
    }
  }
}
