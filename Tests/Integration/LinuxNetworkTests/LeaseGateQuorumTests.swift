// Addresses that need a majority's quorum lease beside the lease: they close with either, and the others with the lease alone.

import Base
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct LeaseGateQuorumTests {
    let stage: GateStage
    let both = GateStage.virtualAddresses
    /// One of the addresses needs a quorum lease, and the other does not.
    let addresses = GuardedAddresses(GateStage.virtualAddresses, elected: [GateStage.v4])

    init() throws {
      stage = try GateStage()
      try stage.gate.install(addresses)
      try stage.gate.begin(for: GateStage.long)
    }

    private func passes(_ virtual: VirtualAddress) throws -> Bool {
      // After an unanswered neighbour request, the kernel waits a second before it retries.
      try stage.pair.peer.command("ip neigh flush dev p0")
      return try Talk(from: stage.pair.peer, to: virtual.address, in: stage.pair.host, listening: virtual.address)
        .passes(within: .milliseconds(200))
    }

    @Test func whatNeedsAQuorumLeaseClosesWithIt() throws {
      try stage.gate.open(both, for: GateStage.long)
      #expect(try !passes(GateStage.v4) && passes(GateStage.v6), "there is none yet")
      try stage.gate.begin(.quorum, holding: both, for: GateStage.long)
      #expect(try passes(GateStage.v4) && passes(GateStage.v6))
      try stage.gate.renew(.quorum, for: .milliseconds(40))
      try waitUntil("the time of the quorum lease is up") { try stage.gate.remainingTime(of: .quorum) == nil }
      #expect(throws: LeaseGateError.expired(.renew)) { try stage.gate.renew(.quorum, for: GateStage.long) }
      #expect(try !passes(GateStage.v4) && passes(GateStage.v6), "the lease lives")
      try stage.gate.renew(for: GateStage.long)
      try stage.gate.begin(.quorum, holding: [], for: GateStage.long)
      #expect(try !passes(GateStage.v4), "a new quorum lease is for what is held then")
    }

    @Test func aQuorumLeaseOpensNothingWithoutTheLease() throws {
      try stage.gate.begin(.quorum, holding: [], for: GateStage.long)
      try stage.gate.open(both, for: GateStage.long)
      #expect(try passes(GateStage.v4))
      try stage.gate.end()
      try stage.gate.renew(.quorum, for: GateStage.long)
      #expect(try !passes(GateStage.v4) && !passes(GateStage.v6))
    }

    @Test func anAddressThatNeedsOneFromNowOnStaysOpenUnderIt() throws {
      try stage.gate.update(GuardedAddresses(both), holding: both, for: GateStage.long)
      #expect(try passes(GateStage.v4))
      try stage.gate.update(addresses, holding: both, for: GateStage.long)
      #expect(try !passes(GateStage.v4))
      try stage.gate.begin(.quorum, holding: both, for: GateStage.long)
      #expect(try passes(GateStage.v4) && stage.gate.held() == Set(both.map(\.address)))
      #expect(try stage.gate.isIntact(addresses, holding: both))
    }

    @Test func theTablesCanBeSavedAndLoaded() throws {
      let listing = try stage.pair.host.command("nft -s list ruleset")
      for rule in [
        "ip daddr @elected meta protocol @lease meta protocol @mandate accept",
        "arp saddr ip @elected meta protocol @lease meta protocol @mandate accept",
        "ip6 saddr @held meta protocol @lease accept",
      ] {
        #expect(listing.contains(rule), "\(rule)")
      }
      let file = try TemporaryFile(listing)
      try stage.gate.remove()
      try stage.pair.host.command("nft -f \(file.path)")
      #expect(try stage.pair.host.command("nft -s list ruleset") == listing)
    }
  }
}
