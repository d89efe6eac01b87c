// How long a master's hooks may take before the time counts as uncertain.

import Base
import Testing

@testable import Agent

@Suite struct UnreadyMastersTests {
  private let start = Instant(nanoseconds: 0)

  @Test func `a quick hook does not count, and a slow one counts from the takeover`() {
    var masters = UnreadyMasters()
    masters.watch("web", delay: .zero, at: start)
    let early = masters.review(at: start + .seconds(1)) { _ in true }
    let late = masters.review(at: start + .seconds(2)) { _ in true }
    let finished = masters.review(at: start + .seconds(3)) { _ in false }
    #expect([early, late, finished] == [[:], ["web": start], [:]])
    #expect(masters.isEmpty)
  }

  @Test func `a hook that waits for the move to be final is still noticed`() {
    var masters = UnreadyMasters()
    masters.watch("web", delay: .seconds(3), at: start)
    let postponed = masters.review(at: start + .seconds(2)) { _ in false }
    let running = masters.review(at: start + .seconds(4)) { _ in true }
    #expect([postponed, running] == [[:], ["web": start]])
  }
}
