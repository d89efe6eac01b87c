// Tests how a master spaces its listings when they are costly.

import Base
import Connections
import Testing

struct ListingPaceTests {
  @Test(arguments: [
    (10_000, 1, 1_000), (10_000, 100, 1_000), (10_000, 300, 3_000), (10_000, 60_000, 90_000),
    (100_000, 10, 1_000), (100_000, 80, 4_000), (100_000, 500, 10_000),
  ])
  func thePeriodFollowsTheCostWithinTheAllowedAge(sockets: Int, cost: Int, period: Int) {
    #expect(ListingPace.period(after: .milliseconds(cost), sockets: sockets) == .milliseconds(period))
  }

  @Test func aPlannedMoveResetsTheClientsThatAnOldListLacks() {
    let pair = FakePair()
    pair.alpha.socketCount = 100_000
    pair.alpha.listingCost = .milliseconds(100)
    pair.run(.seconds(1))
    pair.alpha.open(flows(3..<5))
    pair.run(.seconds(3))
    #expect(pair.beta.tracker.listed == ["web": 3])
    pair.alpha.release()
    pair.beta.acquire()
    pair.alpha.seeOtherMaster()
    pair.run(.seconds(1))
    #expect(pair.beta.tickled == flows(0..<5))
  }
}
