// Which of two primaries is the later one, and what a node makes of its server's answers.

import Base
import Health
import Testing

@testable import Election
@testable import Heartbeats

private func primary(_ tenure: UInt32, _ history: RoleEvidence.History? = nil, after: UInt32? = nil) -> RoleRecord {
  var record = RoleRecord(role: .primary)
  (record.tenure, record.history, record.supersedes) = (tenure, history, after)
  return record
}

@Suite struct PromotionTests {
  @Test func `both sides reach the same verdict`() {
    let histories: [RoleEvidence.History?] = [
      nil, .timeline(1, system: 1), .timeline(2, system: 1), .timeline(3, system: 2),
      .replicationID(5, promotedFrom: nil),
      .replicationID(6, promotedFrom: 5),
    ]
    for own in histories {
      for theirs in histories {
        for bits in 0..<16 {
          var (a, b) = (primary(1, own, after: bits & 1 == 0 ? nil : 2), primary(2, theirs))
          a.isForced = bits & 2 != 0
          a.supersededBy = bits & 4 == 0 ? nil : WireID(name: "c")
          b.supersededBy = bits & 8 == 0 ? nil : WireID(name: "c")
          #expect(a.prevails(over: b) == b.prevails(over: a).map(!), "\(a), \(b)")
        }
      }
    }
  }

  @Test func `the operator outranks the database, and the database the agent`() {
    var observed = primary(1, .timeline(1, system: 1), after: 2)
    let other = primary(2, .timeline(2, system: 1))
    #expect(other.proof(over: observed) == .timeline)
    observed.isForced = true
    #expect(observed.proof(over: other) == .forced)
    #expect(primary(1, .timeline(9, system: 2)).prevails(over: other) == nil)
  }

  @Test(arguments: [(100, false), (160, true)] as [(UInt64, Bool)])
  func `a primary that restarts as a replica has not been demoted`(instance: UInt64, isByRestart: Bool) {
    var memory = RoleMemory()
    _ = memory.note(RoleEvidence(role: .primary, instance: 100), fresh: 1)
    var replica = RoleEvidence(role: .replica, instance: instance, isReplicating: true)
    replica.keepsOwnWrites = true
    for _ in 0..<2 { _ = memory.note(replica, fresh: 2) }
    #expect(memory.isRoleByRestart == isByRestart)
  }

  @Test func `only the same running server is promoted`() {
    var memory = RoleMemory()
    _ = memory.note(RoleEvidence(role: .replica, instance: 100), fresh: 1)
    memory.hear(primary(7), from: "a")
    var restarted = memory
    let isRestartPromotion = restarted.note(RoleEvidence(role: .primary, instance: 160), fresh: 2)
    #expect(!isRestartPromotion && restarted.tenure == 2 && restarted.superseded.isEmpty)
    let isPromotion = memory.note(RoleEvidence(role: .primary, instance: 101), fresh: 3)
    #expect(isPromotion && memory.superseded == ["a": 7])
  }
}
