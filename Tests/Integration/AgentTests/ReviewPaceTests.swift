// A large IPVS table must not keep the kernel's thread busy.

import Base
import Testing

@testable import Agent

struct ReviewPaceTests {
  @Test(arguments: [(1, 450), (90, 450), (600, 3000), (60_000, 65_000)])
  func `the longer a review takes, the later the next is due`(took: Int, due: Int) {
    let start = Instant(nanoseconds: 0)
    var pace = ReviewPace()
    #expect(pace.isDue(at: start))
    pace.reviewed(from: start, to: start + .milliseconds(took))
    #expect(!pace.isDue(at: start + .milliseconds(due - 1)))
    #expect(pace.isDue(at: start + .milliseconds(due)))
  }
}
