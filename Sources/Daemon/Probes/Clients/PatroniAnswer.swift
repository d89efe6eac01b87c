// What Patroni's REST API says of its PostgreSQL. The status of `/primary` tells only who has the leader lock, so it is 200 before
// a promotion is over, and after PostgreSQL has crashed. The body tells the rest.

import FoundationEssentials
import Health
import Protocols

/// The members of the body that matter.
struct PatroniAnswer: Decodable {
  private let state: String
  private let role: String

  /// What is wrong with an answer; nil when nothing is.
  ///
  /// - Parameter other: What is wrong with it as an HTTP response.
  static func fault(in body: [UInt8], wanted: DatabaseRole, besides other: ProbeOutcome?) -> ProbeOutcome? {
    guard let answer = try? JSONDecoder().decode(PatroniAnswer.self, from: Data(body)) else {
      return other ?? .malformed("not Patroni's JSON with `state` and `role`")
    }
    // The role is then only the last one that Patroni knew. The state is also `unknown` when its own query was too slow.
    guard answer.state == "running" else {
      return other ?? .unexpected("PostgreSQL's state is \(ReceivedText.shown(answer.state))")
    }
    // Patroni 4 says `primary`, and earlier versions say `master`.
    let found: String = answer.role == "master" ? DatabaseRole.primary.rawValue : answer.role
    return found == wanted.rawValue ? other : .wrongRole("it is a \(ReceivedText.shown(found))")
  }
}
