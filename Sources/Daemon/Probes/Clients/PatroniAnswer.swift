// What Patroni's REST API says of its PostgreSQL. The status of `/primary` tells only who has the leader lock, so it is
// 200 before a promotion is over, and after PostgreSQL has crashed. The body tells the rest.

import FoundationEssentials
import Health
import Protocols

/// The members of the body that matter.
struct PatroniAnswer: Decodable {
  private let state: String
  private let role: String
  private let start: String?
  private let timeline: UInt32?
  private let system: String?
  /// From Patroni 3.0.3 on.
  private let replicationState: String?

  private enum CodingKeys: String, CodingKey {
    case state, role, timeline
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
  }

  /// What is wrong with an answer, if anything, and what it says of the server's role.
  ///
  /// - Parameter other: What is wrong with it as an HTTP response.
  static func judge(_ body: [UInt8], at path: String, wanted: DatabaseRole, besides other: ProbeOutcome?) -> (
    fault: ProbeOutcome?, evidence: RoleEvidence?
  ) {
    guard let answer = try? JSONDecoder().decode(PatroniAnswer.self, from: Data(body)) else {
      return (other ?? .malformed("not Patroni's JSON with `state` and `role`"), nil)
    }
    // The role is then only the last one that Patroni knew. The state is also `unknown` when its own query was too
    // slow.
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
    // A standby leader's timeline is that of the other site.
    let timeline: UInt32? = role == "standby_leader" || timeline == 0 ? nil : timeline
    return RoleEvidence(
      role: found.evidenceRole,
      instance: start.map(RoleEvidence.hash),
      history: timeline.map { .timeline($0, system: RoleEvidence.hash(system ?? "")) },
      isReplicating: found == .replica && replicationState ?? "streaming" == "streaming"
    )
  }
}
