// The formulas that the election rests on.

import Base
import Election
import Settings
import Testing

@Suite("Timing")
struct TimingTests {
  private static let intervals: [Duration] = [
    .milliseconds(5), .milliseconds(10), .milliseconds(100), .seconds(1), .seconds(60),
  ]

  @Test("as many challenges as make a false verdict rarer than one in 10⁹, at least five")
  func challenges() {
    let needed = [0, 0.01, 0.1, 0.5, 0.75].map { Timing.challengesNeeded(failure: $0) }
    #expect(needed == [5, 5, 10, 30, 73])
    #expect(Timing.challengesNeeded(failure: 1) == Timing.challengesNeeded(failure: 0.95))
  }

  @Test("no verdict before the lease has run out to the tick", arguments: intervals)
  func verdict(interval: Duration) {
    let timing = Timing(interval: interval)
    #expect(timing.detectionTime() >= timing.lease + Timing.kernelTick)
    #expect(timing.detectionTime(roundTrip: .milliseconds(50), failure: 0.5) >= timing.detectionTime())
    #expect(timing.detectionTime() <= timing.detectionTime(roundTrip: .seconds(1), failure: 0.5))
  }

  @Test("on a clean network a verdict takes less than two intervals", arguments: [100, 1000])
  func bound(interval: Int) {
    #expect(Timing(interval: .milliseconds(interval)).detectionTime(failure: 0.03) <= .milliseconds(interval * 2))
  }

  @Test(
    "the old holder's latest answer comes before a backup's earliest, at either end of the drift",
    arguments: intervals
  )
  func inequality(interval: Duration) {
    let timing = Timing(interval: interval)
    for rate in [1 - Timing.drift, 1, 1 + Timing.drift] {
      // The holder's clock against the backup's: what the one counts as a second takes the other so long.
      let latest = timing.gateTime.scaled(by: 1 / rate)
      #expect(latest < timing.leaseRunsOut, "at a rate of \(rate)")
      #expect(latest <= timing.latestAnswer)
    }
    // One clock that is off by twice as much is one too many at long intervals: the bound is no wider than it says.
    if interval >= .seconds(1) { #expect(timing.gateTime.scaled(by: 1 / (1 - Timing.drift * 2)) > timing.leaseRunsOut) }
  }

  @Test("a gate is open for longer than an interval, even if the kernel rounds down twice", arguments: intervals)
  func gateOutlastsInterval(interval: Duration) {
    #expect(Timing(interval: interval).gateMargin(tick: Timing.kernelTick) > .zero)
  }

  @Test("a tick that is long against the interval leaves no margin")
  func coarseTick() {
    #expect(Timing(interval: .milliseconds(5)).gateMargin(tick: .milliseconds(10)) <= .zero)
    #expect(Timing(interval: .milliseconds(100)).gateMargin(tick: .milliseconds(10)) > .zero)
  }

  @Test("an address's lifetime is whole seconds, and survives a heartbeat that fails", arguments: intervals)
  func lifetime(interval: Duration) {
    for (isGated, addresses) in [(true, 1), (false, 1), (true, 10_000), (false, 10_000)] {
      let lifetime = AddressLifetime(interval: interval, isGated: isGated, addresses: addresses)
      #expect(lifetime.valid.components.attoseconds == 0)
      #expect(lifetime.valid >= lifetime.refresh + interval * 2)
      #expect(lifetime.latestEnd > lifetime.valid)
      // All have had their turn before the next round begins.
      #expect(interval * (addresses / lifetime.atOnce) <= lifetime.refresh)
    }
  }

  @Test("up to a hundred addresses expire as soon behind a gate as without one")
  func bounds() {
    let bounds: [[Duration]] = [true, false].map { isGated in
      [1, 100, 101, 1_000, 10_000].map {
        AddressLifetime(interval: .milliseconds(100), isGated: isGated, addresses: $0).latestEnd
      }
    }
    let gated: [Int] = [3_700, 3_700, 30_700, 30_700, 300_700]
    let ungated: [Int] = [3_700, 3_700, 3_700, 3_700, 30_700]
    #expect(bounds[0] == gated.map { Duration.milliseconds($0) })
    #expect(bounds[1] == ungated.map { Duration.milliseconds($0) })
  }
}
