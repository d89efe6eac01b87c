// A large table must not keep a thread busy, and a stall must not put off the next reading for long.

import Base
import LinuxNetwork
import Testing

struct ReviewPaceTests {
  @Test(arguments: [
    (ReviewPace.services, 1, 450), (.services, 90, 450), (.services, 600, 3000), (.services, 60_000, 65_000),
    (.routers, 1, 5000), (.routers, 200, 10_200), (.routers, 60_000, 90_000),
    (.routes, 1, 51), (.routes, 60_000, 180_000),
    (.gate, 1, 51), (.gate, 60_000, 70_000),
    (.forwarding, 1, 100), (.forwarding, 20, 220), (.forwarding, 2900, 7900),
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
