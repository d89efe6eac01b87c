// What an arbiter's vote is worth: what was granted under one lease counts under no other.

import Base
import Etcd
import Settings
import Testing

@testable import Election

@Test func `a vote ends with the lease under which it was granted`() {
  let settings = GroupSettings(
    name: "web",
    virtualAddresses: [],
    priorities: [200, 100],
    preempt: true,
    preemptDelay: .zero,
    probes: []
  )
  let now = Instant(nanoseconds: 1_000_000_000)
  var group = Group(settings: settings, nodes: 2, peers: ["beta"], term: 0, at: now)
  group.voting.askArbiter(1, in: 1)
  let claim = group.voting.arbiterVote?.claim ?? 0
  group.hear(.granted(group: "web", claim: claim, lease: 7, term: 1))
  #expect(group.support(of: 0).arbitratedUntil(ArbiterLease(id: 7, ends: now)) == now)
  #expect(group.support(of: 0).arbitratedUntil(ArbiterLease(id: 8, ends: now + .seconds(2))) == nil)
  group.hear(.withheld(group: "web", claim: claim, by: "beta"))
  #expect(group.support(of: 0).arbitratedUntil(ArbiterLease(id: 7, ends: now)) == nil)
}
