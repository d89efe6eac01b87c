// An attempt that could not be made says nothing of the service.

import Health
import Testing

@Suite("Attempts that could not be made") struct ShortageTests {
  private static let short = ProbeResult(outcome: .notAsked("EMFILE"))

  @Test func `they are neither successes nor failures, and end no row`() {
    var judgement = RiseFall(rise: 2, fall: 3)
    #expect(judgement.record(Self.short, at: .zero) == nil && judgement.state == .unknown)
    _ = judgement.record(ProbeResult(outcome: .passed(.zero)), at: .zero)
    for _ in 0..<9 { #expect(judgement.record(Self.short, at: .zero) == nil) }
    #expect(judgement.state == .passing && judgement.lastOutcome == .notAsked("EMFILE"))
    #expect(judgement.verdict == .passed)

    let outcomes: [ProbeOutcome] = [.refused, .refused, .notAsked("EMFILE"), .refused]
    let changes = outcomes.map { outcome in
      judgement.record(ProbeResult(outcome: outcome), at: .zero)?.to
    }
    #expect(changes == [nil, nil, nil, .failing])
  }

  @Test func `they are counted as attempts and not as failures`() {
    var history = ProbeHistory()
    history.note(.notAsked("EMFILE"))
    #expect(history.attempts == 1 && history.failures == 0 && history.marks.map(\.verdict) == [.unknown])
  }
}
