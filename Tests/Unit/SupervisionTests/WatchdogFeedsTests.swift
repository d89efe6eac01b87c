// When the death of a guardian is put down to the service manager's watchdog.

import Base
import Supervision
import Testing

@Suite("Feeds of the watchdog")
struct WatchdogFeedsTests {
  /// All times are in seconds since the agent's start.
  private func mayHaveFired(at time: Int, fedAt times: [Int]) -> Bool {
    let start = Instant(nanoseconds: 0)
    var feeds = WatchdogFeeds(timeout: .seconds(10), at: start)
    for time in times { feeds.note(at: start + .seconds(time)) }
    return feeds.mayHaveFired(at: start + .seconds(time))
  }

  @Test func `a watchdog that is fed in time has not fired`() {
    #expect(!mayHaveFired(at: 1, fedAt: []))
    #expect(!mayHaveFired(at: 16, fedAt: [0, 5, 11]))
  }

  @Test func `one that was not fed may have, also before the first feed`() {
    #expect(mayHaveFired(at: 15, fedAt: [0, 5]))
    #expect(mayHaveFired(at: 9, fedAt: []))
  }

  @Test func `a late feed does not take that back, until the service has outlived it by a timeout`() {
    #expect(mayHaveFired(at: 16, fedAt: [0, 5, 16]))
    #expect(mayHaveFired(at: 25, fedAt: [0, 5, 16, 21]))
    #expect(!mayHaveFired(at: 26, fedAt: [0, 5, 16, 21]))
  }
}
