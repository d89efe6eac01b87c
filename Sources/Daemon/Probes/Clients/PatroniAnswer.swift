// Parses the response of Patroni's REST API. The HTTP status of `/primary` shows only who has the leader lock, so it is
// 200 before a promotion has finished and after PostgreSQL has crashed. The body has the actual state.

import FoundationEssentials
import Health
import Protocols

/// The fields of Patroni's JSON response that the probe uses.
struct PatroniAnswer: Decodable {
  private let state: String
  private let role: String
  private let start: String?
  private let timeline: UInt32?
  private let system: String?
  private let replicationState: String?
  private let patroni: Software?

  private struct Software: Decodable {
    let version: String
  }

  private enum CodingKeys: String, CodingKey {
    case state, role, timeline, patroni
    case start = "postmaster_start_time"
    case system = "database_system_identifier"
    case replicationState = "replication_state"
  }

  /// The paths that ask for the leader of a standby cluster, which is in recovery like its replicas.
  private static let leaderPaths: Set<Substring> = ["/leader", "/standby-leader", "/standby_leader"]

  init(from decoder: any Decoder) throws {
    let members = try decoder.container(keyedBy: CodingKeys.self)
    state = try members.decode(String.self, forKey: .state)
    role = try members.decode(String.self, forKey: .role)
    start = try? members.decode(String.self, forKey: .start)
    timeline = try? members.decode(UInt32.self, forKey: .timeline)
    system = try? members.decode(String.self, forKey: .system)
    replicationState = try? members.decode(String.self, forKey: .replicationState)
    patroni = try? members.decode(Software.self, forKey: .patroni)
  }

  /// Patroni omits `replication_state` for a replica that is not streaming. Before 3.0.4 it never reports it.
  private var isStreaming: Bool {
    if let replicationState { return replicationState == "streaming" }
    let version: [Int] = patroni?.version.split(separator: ".").compactMap { Int($0) } ?? []
    return version.lexicographicallyPrecedes([3, 0, 4])
  }

  /// Returns the failure, if any, and the role that Patroni's response reports.
  ///
  /// - Parameter other: A failure already found by the HTTP checks, such as a wrong status.
  static func judge(_ body: [UInt8], at path: String, wanted: DatabaseRole, besides other: ProbeOutcome?) -> (
    fault: ProbeOutcome?, evidence: RoleEvidence?
  ) {
    guard let answer = try? JSONDecoder().decode(PatroniAnswer.self, from: Data(body)) else {
      return (other ?? .malformed("not Patroni's JSON with `state` and `role`"), nil)
    }
    // Unless PostgreSQL is running, `role` is only the last role that Patroni knew. The state is also `unknown` when
    // Patroni's own query was too slow.
    guard answer.state == "running" else {
      return (other ?? .unexpected("PostgreSQL's state is \(ReceivedText.shown(answer.state))"), nil)
    }
    let found: DatabaseRole? = answer.role(asksForLeader: leaderPaths.contains(path.prefix { $0 != "?" }))
    let name: String = found?.rawValue ?? ReceivedText.shown(answer.role)
    return (found == wanted ? other : .wrongRole("it is a \(name)"), found.map(answer.evidence))
  }

  private func role(asksForLeader: Bool) -> DatabaseRole? {
    switch role {
    // Patroni 4 says `primary`, and earlier versions say `master`.
    case "primary", "master": .primary
    case "standby_leader" where asksForLeader: .primary
    case "replica": .replica
    default: nil
    }
  }

  private func evidence(as found: DatabaseRole) -> RoleEvidence {
    // A standby leader's timeline comes from the remote primary, so it is no evidence of a local promotion.
    let timeline: UInt32? = role == "standby_leader" || timeline == 0 ? nil : timeline
    return RoleEvidence(
      role: found.evidenceRole,
      instance: start.map(RoleEvidence.hash),
      history: timeline.map { .timeline($0, system: RoleEvidence.hash(system ?? "")) },
      isReplicating: found == .replica && isStreaming
    )
  }
}
