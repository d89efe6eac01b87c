// The drill counts lost leases in the log, so an event that it failed to read would pass for success.

import Testing

@testable import Drill

@Suite struct ObservedEventTests {
  private let events = LoggedEvent.all(
    in: #"""
      2030-01-31T19:05:59.940Z warn a line that mentions kind=lease is no event
      2030-01-31T19:05:59.941Z warn lost: a="b cause="x \"y\" kind=peer\n\\" empty="" kind=lease
      2030-01-31T19:05:59.942Z warn raise LimitNOFILE= of the service kind=lease
      2030-01-31T19:05:59.943Z info any words kind=configuration
      2030-01-31T19:05:59.944Z warn any words group=web kind=configuration node=beta
      """#
  )

  @Test func `fields are read whatever message and values contain`() {
    #expect(events.map(\.kind.rawValue) == ["lease", "lease", "configuration", "configuration"])
    #expect(events.has(.lease, ["cause": "x \"y\" kind=peer\n\\", "empty": "", "a": nil]))
  }

  @Test func `the kind and every given field must match`() {
    #expect(events.matching(.configuration, ["group": "web", "node": "beta"]).count == 1)
    #expect(!events.has(.configuration, ["group": "web", "node": "alpha"]))
    #expect(!events.has(.lease, ["node": "beta"]))
    #expect(events.map(\.isLeaseLoss) == [true, false, false, false])
    #expect(events.map(\.isReload) == [false, false, true, false])
  }
}
