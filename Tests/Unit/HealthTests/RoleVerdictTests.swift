// A clear answer about a database's role counts at once, and is asked for at even distances.

import Health
import Testing

private func probe(role: RedisProbe.Role?) -> ProbeSpecification {
  ProbeSpecification(
    name: "db",
    kind: .redis(RedisProbe(target: .socket(path: "/run/redis"), role: role)),
    interval: .seconds(1),
    timeout: .seconds(1),
    rise: 1,
    fall: 3,
    consequence: .ineligible
  )
}

private func failuresToVerdict(_ outcome: ProbeOutcome, role: RedisProbe.Role?) -> Int? {
  var judgement = RiseFall(probe(role: role), presumed: .passing)
  return (1...5).first { _ in judgement.record(ProbeResult(outcome: outcome), at: .zero) != nil }
}

@Suite struct RoleVerdictTests {
  @Test(arguments: [ProbeOutcome.wrongRole("it is a replica"), .wrongStatus(503), .refused])
  func `a denial bypasses fall`(outcome: ProbeOutcome) {
    #expect(failuresToVerdict(outcome, role: .master) == 1)
    #expect(failuresToVerdict(outcome, role: nil) == 3)
  }

  @Test(arguments: [ProbeOutcome.timeout(.answer), .wrongStatus(500), .unexpected("too many clients")])
  func `what says nothing of the role is counted`(outcome: ProbeOutcome) {
    #expect(failuresToVerdict(outcome, role: .master) == 3)
  }

  @Test func `attempts are exactly one interval apart`() {
    let schedule = ProbeSchedule(probe(role: .master), start: .zero, phase: 0.1234)
    let first: Duration = schedule.next(after: .seconds(5), luck: 0)
    #expect(schedule.next(after: first, luck: 1) - first == .seconds(1))
  }
}
