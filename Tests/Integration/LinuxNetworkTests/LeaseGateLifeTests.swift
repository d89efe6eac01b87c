// Tests that the lease gate closes by itself, and that only a new lease opens it again.

import Base
import Glibc
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct LeaseGateLifeTests {
    let stage: GateStage
    let both = GateStage.virtualAddresses

    init() throws {
      stage = try GateStage()
    }

    private func talks() throws -> [Talk] {
      try both.map { virtual in
        try Talk(from: stage.pair.peer, to: virtual.address, in: stage.pair.host, listening: virtual.address)
      }
    }

    private func expectClosed(_ talks: [Talk]) throws {
      #expect(try stage.gate.remainingTime() == nil)
      for talk in talks { #expect(!talk.passes(within: .milliseconds(100))) }
    }

    /// The kernel's own clock, by which the gate closes; nil where a container hides the file.
    private func kernelTime() -> Duration? {
      let lines = Files.text(of: "/proc/timer_list")?.split(separator: "\n")
      let ticks = lines?.first { $0.hasPrefix("jiffies: ") }?.split(separator: " ").last.flatMap { Int($0) }
      return ticks.map { LeaseGate.tick * $0 }
    }

    @Test(arguments: [20, 175, 1_750])
    func itClosesByItselfInTime(milliseconds: Int) throws {
      let virtual = GateStage.v4
      let talk = try Talk(
        from: stage.pair.peer,
        to: virtual.address,
        in: stage.pair.host,
        listening: virtual.address
      )
      #expect(talk.passes(), "the peer knows the way")
      // On a busy machine, a short lease can end before the first datagram is sent.
      let wasOpen = try (1...20).contains { _ in try watchLease(of: .milliseconds(milliseconds), with: talk) > 0 }
      #expect(wasOpen)
    }

    /// Checks when a lease ends, and returns the number of datagrams that passed.
    ///
    /// Both bounds hold however late this thread is: what arrived was sent before the gate closed, and what did not
    /// arrive was still under way after it closed.
    private func watchLease(of time: Duration, with talk: Talk) throws -> Int {
      try stage.open(both)
      let clock = ContinuousClock()
      let before = clock.now
      try stage.gate.renew(for: time)
      let after = clock.now
      // A hypervisor can delay a tick. The lease then lasts longer, but never for more ticks.
      let lastTick = kernelTime().map { $0 + time - LeaseGate.tick }
      var arrived: Set<Int> = []
      var sent: [(isLate: Bool, after: ContinuousClock.Instant)] = []
      // Some datagrams must be sent after the lease has ended, even if this thread is delayed.
      var late = 0
      while late < 10 {
        var isLate = clock.now > after + time
        if isLate, let lastTick, let now = kernelTime() { isLate = now > lastTick }
        if isLate { late += 1 }
        talk.send(sent.count)
        sent.append((isLate, clock.now))
        // At once, before they fill the receive buffer.
        while let number = talk.receive(within: .zero) { arrived.insert(number) }
        usleep(500)
      }
      while let number = talk.receive(within: .milliseconds(50)) { arrived.insert(number) }
      let firstLost = try #require(sent.indices.first { !arrived.contains($0) })
      #expect(firstLost == arrived.count, "once closed it stays closed")
      #expect(arrived.filter { sent[$0].isLate } == [])
      #expect(sent[firstLost].after >= before + time - LeaseGate.tick * 2)
      #expect(try stage.gate.remainingTime() == nil)
      return arrived.count
    }

    @Test func aRenewalGivesNewTime() throws {
      try stage.open(both, for: .seconds(10))
      func remaining() throws -> Duration { try #require(try stage.gate.remainingTime()) }
      #expect(try remaining() <= .seconds(10))
      try waitUntil("half a second has gone") { try remaining() <= .milliseconds(9_500) }
      // Twice: the second is sent from the bytes of the first.
      for _ in 1...2 {
        try stage.gate.renew(for: .seconds(10))
        #expect(try remaining() > .milliseconds(9_500))
      }
      try stage.gate.renew(for: .seconds(5))
      #expect(try remaining() <= .seconds(5), "shorter works as well")
      try stage.gate.open([GateStage.v4], for: .seconds(10))
      #expect(try remaining() > .milliseconds(9_500), "to open is to renew, and what is open may be opened")
      try stage.gate.close([GateStage.v4])
      try stage.gate.close([GateStage.v4])
      #expect(try remaining() > .milliseconds(9_500), "the lease outlives what it was for")
      #expect(try stage.gate.held() == [GateStage.v6.address])
    }

    @Test func whatIsNotGuardedAnyMoreIsNoReasonToLeaveTheRestOpen() throws {
      try stage.open(both, for: GateStage.long)
      try stage.gate.update(GuardedAddresses([GateStage.v6]), holding: [GateStage.v6], for: GateStage.long)
      try stage.gate.close(both)
      #expect(try stage.gate.held() == [])
    }

    @Test func whatComesLateOpensNothing() throws {
      let talks = try talks()
      try stage.open([GateStage.v4] + both, for: .milliseconds(20))
      try stage.gate.close([GateStage.v4])
      try waitUntil("the time of the lease is up") { try stage.gate.remainingTime() == nil }
      let late: [(LeaseGateError.Operation, () throws -> Void)] = [
        (.renew, { try stage.gate.renew(for: GateStage.long) }),
        (.open, { try stage.gate.open(both, for: GateStage.long) }),
        (.update, { try stage.gate.update(both, holding: both, for: GateStage.long) }),
      ]
      for (operation, call) in late {
        #expect(throws: LeaseGateError.expired(operation), performing: call)
        #expect(try stage.gate.held() == [GateStage.v6.address], "all or nothing")
        try expectClosed(talks)
      }
      #expect(LeaseGateError.expired(.renew).description == "renew lease gate: the lease had ended already")
    }

    @Test func aNewLeaseStartsWithNothingHeld() throws {
      let talks = try talks()
      for lives in [true, false] {
        try stage.open(both)
        for talk in talks { #expect(talk.passes()) }
        if !lives { try stage.gate.end() }
        try stage.gate.begin(for: GateStage.long)
        #expect(try stage.gate.held().isEmpty)
        try stage.gate.renew(for: GateStage.long)
        for talk in talks { #expect(!talk.passes(within: .milliseconds(100))) }
        try stage.gate.open(both, for: GateStage.long)
        for talk in talks { #expect(talk.passes()) }
      }
    }

    @Test func anyProcessMayEndTheLease() throws {
      let talks = try talks()
      let guardian = try stage.pair.host.run { try LeaseGate() }
      try guardian.end()
      try stage.gate.install(both)
      try guardian.end()
      try stage.gate.begin(for: GateStage.long)
      try stage.gate.open(both, for: GateStage.long)
      for talk in talks { #expect(talk.passes()) }
      try guardian.end()
      try guardian.end()
      try expectClosed(talks)
      #expect(throws: LeaseGateError.expired(.renew)) { try stage.gate.renew(for: GateStage.long) }
      #expect(throws: LeaseGateError.expired(.open)) { try stage.gate.open(both, for: GateStage.long) }
      try expectClosed(talks)
    }

    @Test func whatIsLeftOfTheGateCloses() throws {
      let talks = try talks()
      try stage.open(both)
      for talk in talks { #expect(talk.passes(), "the peer knows the way") }
      try stage.pair.host.command("nft delete table ip baton")
      try stage.gate.end()
      #expect(talks[0].passes(), "nothing guards it")
      #expect(!talks[1].passes(within: .milliseconds(100)))
    }

    @Test func anEndHoldsAgainstRenewalsUnderWay() throws {
      try stage.gate.install(both)
      let guardian = try stage.pair.host.run { try LeaseGate() }
      let gate = stage.gate
      for _ in 1...20 {
        try gate.begin(for: GateStage.long)
        let renewals = Renewals()
        let renewer = try BackgroundWork { renewals.repeated(on: gate) }
        try waitUntil("renewals are under way") { renewals.count.load(ordering: .relaxed) > 10 }
        try guardian.end()
        #expect(try gate.remainingTime() == nil)
        #expect(try renewer.value() == .expired(.renew))
        #expect(throws: LeaseGateError.expired(.open)) { try gate.open(both, for: GateStage.long) }
        #expect(try gate.remainingTime() == nil)
      }
      #expect(try gate.held().isEmpty)
    }

    @Test func lessThanATickIsRefused() throws {
      try stage.gate.install(both)
      let short = LeaseGate.tick - .milliseconds(1)
      let calls: [(Duration) throws -> Void] = [{ try stage.gate.begin(for: $0) }, { try stage.gate.renew(for: $0) }]
      for call in calls {
        let error = #expect(throws: LeaseGateError.self) { try call(short) }
        guard case .refused(_, let cause) = error else {
          Issue.record("not refused: \(String(describing: error))")
          continue
        }
        #expect(cause.code == EINVAL)
      }
      #expect(try stage.gate.remainingTime() == nil)
    }
  }
}
