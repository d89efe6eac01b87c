// A large table must not keep a thread busy, and a stall must not put off the next reading for long.

import Base
import Testing

@testable import Agent

struct ReviewPaceTests {
  @Test(arguments: [
    (ReviewPace.services, 1, 450), (.services, 90, 450), (.services, 600, 3000), (.services, 60_000, 65_000),
    (.routes, 1, 5000), (.routes, 200, 10_200), (.routes, 60_000, 90_000),
  ])
  func `the longer a review takes, the later the next is due`(kind: ReviewPace, took: Int, due: Int) {
    let start = Instant(nanoseconds: 0)
    var pace = kind
    #expect(pace.isDue(at: start))
    pace.reviewed(from: start, to: start + .milliseconds(took))
    #expect(!pace.isDue(at: start + .milliseconds(due - 1)))
    #expect(pace.isDue(at: start + .milliseconds(due)))
  }
}
