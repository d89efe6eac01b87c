// Which of the gate's timeouts a packet asks for.

import Base
import Election
import Settings
import Testing

@Suite("Renewal timeouts")
struct RenewalTimeoutsTests {
  @Test(arguments: [5, 10, 50, 100, 1_000, 60_000], [1_000_000, 3_333_333, 4_000_000, 10_000_000])
  func `the choice is the longest that does not exceed what remains`(interval: Int, tick: Int) {
    let longest: Duration = Timing(interval: .milliseconds(interval)).gateTime
    let timeouts = RenewalTimeouts(longest: longest, tick: .nanoseconds(tick))
    let all: [Duration] = timeouts.all
    #expect(timeouts.longest(within: longest)?.position == 0)
    for step in 0..<100 {
      let time: Duration = longest * (100 - step) / 100
      let choice = timeouts.longest(within: time)
      #expect(choice?.timeout == all.filter { $0 <= time }.max())
      #expect(choice.map { all[$0.position] } == choice?.timeout)
    }
  }

  @Test func `none fits a lease that is much shorter or longer`() {
    let timeouts = RenewalTimeouts(longest: .milliseconds(177), tick: .milliseconds(4))
    #expect(timeouts.longest(within: .milliseconds(175))?.timeout == .milliseconds(172))
    #expect(timeouts.longest(within: .milliseconds(132))?.timeout == .milliseconds(132))
    #expect(timeouts.longest(within: .milliseconds(131)) == nil)
    #expect(timeouts.longest(within: .milliseconds(180)) == nil)
  }
}
