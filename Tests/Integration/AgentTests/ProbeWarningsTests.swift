// What a passing probe warns of is logged once, not with every attempt.

import Health
import Probes
import Testing

@testable import Agent
@testable import Journal

@Suite struct ProbeWarningsTests {
  @Test func `a warning is logged when it appears, changes or returns`() {
    let warnings = ProbeWarnings()
    func news(_ warning: String?, _ outcome: ProbeOutcome = .passed(.zero), of probe: String = "a") -> [String] {
      warnings.news(in: [(ProbeKey(group: "web", probe: probe), ProbeResult(outcome: outcome, warning: warning))])
    }
    #expect(news(nil) == [])
    #expect(news("wrong name") == ["probe web/a: wrong name"])
    #expect(news(nil, .refused) == [])
    #expect(news("wrong name") == [])
    #expect(news("wrong name", of: "b") == ["probe web/b: wrong name"])
    #expect(news("expires") == ["probe web/a: expires"])
    #expect(news(nil) == [])
    #expect(news("expires") == ["probe web/a: expires"])
  }
}
