// A node with many groups does once for all of them what it would do once for one.

import Base
import Settings
import Simulation
import Testing

@testable import Election

@Suite("Many groups")
struct ManyGroupsTests {
  @Test("The earliest of many moments, and those that have come, are what a look at all of them finds")
  func deadlines() {
    var dice = Dice(seed: 16)
    for count in [0, 1, 2, 3, 5, 64, 100] {
      var deadlines = Deadlines(count: count)
      var moments = [Instant?](repeating: nil, count: count)
      for _ in 0..<200 where count > 0 {
        let position = dice.number(0...count - 1)
        moments[position] = dice.chance(0.3) ? nil : Instant(nanoseconds: Int64(dice.number(0...50)))
        deadlines.set(position, to: moments[position])
        let now = Instant(nanoseconds: Int64(dice.number(0...50)))
        let earliest = moments.compactMap { $0 }.min()
        let due = moments.indices.filter { moments[$0].map { $0 <= now } ?? false }
        #expect(deadlines.earliest == earliest)
        #expect(deadlines.due(by: now) == due)
      }
    }
  }

  @Test("What the kernel answers for many groups at once is one change of the gate and one round of heartbeats")
  func together() throws {
    let many = try many(40)
    var dice = Dice(seed: 1)
    var now = Instant(nanoseconds: 1_000_000_000)
    var node = Node(settings: many, bootID: 7, at: now)
    var answers = self.answers(node.handle(.start, at: now, using: &dice))
    #expect(answers.count == 40)
    _ = node.handle(answers, at: now, using: &dice)
    answers = []
    while answers.isEmpty, let deadline = node.nextDeadline {
      now = max(now, deadline)
      answers = self.answers(node.handle(.timer, at: now, using: &dice))
    }
    #expect(answers.count == 40)
    var alone = node
    let effects = node.handle(answers, at: now, using: &dice)
    let (openings, heartbeats) = (effects.filter(\.opensGate).count, effects.filter(\.isSending).count)
    #expect(openings == 1 && heartbeats <= 2 * many.peers.count)
    // It stands as if they had come one by one.
    for answer in answers { _ = alone.handle(answer, at: now, using: &dice) }
    let (states, statesAlone) = (node.groups.map(\.state), alone.groups.map(\.state))
    #expect(states == statesAlone)
    let isHolding = node.groups.allSatisfy(\.isHolding)
    #expect(isHolding)
  }

  @Test("Of a thousand groups that need votes a hundred move at once, and the others a few at a time")
  func pacing() throws {
    var pacer = Pacer()
    let now = Instant(nanoseconds: 1_000_000_000)
    let slots = (0..<1000).map { _ in pacer.reserve(.takeover, .quorum, at: now) }
    let batches = Dictionary(grouping: slots) { $0 }.mapValues(\.count)
    #expect(batches[now] == 100)
    #expect(batches.filter { $0.key != now }.values.max() == 25)
    let last = try #require(slots.max())
    #expect(last <= now + Pacer.delay(of: .takeover, Array(repeating: .quorum, count: 1000)))
    #expect(pacer.reserve(.takeover, .quorum, at: last) == last)
  }

  @Test("A turn takes over 250 groups, and past a thousand they are paced", arguments: [(1000, false), (1500, true)])
  func turns(count: Int, isPaced: Bool) throws {
    var dice = Dice(seed: 1)
    var now = Instant(nanoseconds: 1_000_000_000)
    var node = Node(settings: try many(count), bootID: 7, at: now)
    var answers = self.answers(node.handle(.start, at: now, using: &dice))
    let end = now + node.timing.detectionTime() + node.settings.pacing + .milliseconds(10)
    var batches: [(size: Int, time: Instant)] = []
    for _ in 0..<200 where now < end {
      _ = node.handle(answers, at: now, using: &dice)
      now = min(max(now, node.nextDeadline ?? end), end)
      answers = self.answers(node.handle(.timer, at: now, using: &dice))
      guard !answers.isEmpty else { continue }
      if batches.isEmpty { #expect(node.groups.count { $0.publicState != .initial } == 250) }
      batches.append((answers.count, now))
    }
    let span = try #require(batches.last).time - batches[0].time
    #expect((span > .milliseconds(150)) == isPaced)
    #expect(batches.map(\.size).max() == 250)
    #expect(batches.map(\.size).reduce(0, +) == count)
  }

  @Test("A stop hands groups over a few at a time, and serves the others", arguments: [true, false])
  func plannedPace(hasVirtualMACs: Bool) throws {
    let (count, most): (Int, Int) = hasVirtualMACs ? (25, 4) : (100, 80)
    var plan = Plan()
    plan.nodes = 2
    var cluster = try SmallCluster(plan) { _ in }
    for host in 0...1 {
      var file = cluster[host].node.settings
      let first = file.groups[0]
      file.groups = (1...UInt8(count)).map { (number: UInt8) -> GroupSettings in
        var group = first
        group.name = "web\(number)"
        let address = IPAddress(v4: 0x0a58_0000 + UInt32(number))
        group.virtualAddresses = [VirtualAddress(address: address, prefixLength: 32, interface: "eth0")]
        if hasVirtualMACs { group.delivery = .link(.init(virtualMAC: .router(number))) }
        return group
      }
      cluster.restart(host, wasKilled: false, file: file)
    }
    cluster.run(for: .seconds(5))
    func held() -> [Int] { cluster.hosts.map { host in host.node.groups.count { $0.isHolding } } }
    try #require(held() == [count, 0])
    cluster.tell(0, .leave)
    #expect(held() == [count - most, most])
    for _ in 0..<10 {
      let before = held()
      cluster.run(for: .milliseconds(25))
      let after = held()
      #expect(after[0] + after[1] == count && after[1] - before[1] <= most)
    }
    #expect(held() == [0, count])
  }

  private func many(_ count: Int) throws -> ClusterSettings {
    var many = try settings()
    let group = many.groups[0]
    many.groups = (0..<count).map { number in
      var group = group
      group.name = "web\(number)"
      return group
    }
    return many
  }

  private func answers(_ effects: [Effect]) -> [Input] {
    effects.compactMap { effect in
      switch effect {
      case .addAddresses(let group, let operation, _), .removeAddresses(let group, let operation, _):
        .addressesChanged(group: group, operation: operation, failure: nil)
      default: nil
      }
    }
  }

  @Test("Changes of the gate are joined, and none passes one of the other kind")
  func gate() {
    let addresses = (1...5).map { VirtualAddress(address: IPAddress(v4: $0), prefixLength: 32, interface: "eth0") }
    let (first, second) = (Instant(nanoseconds: 1), Instant(nanoseconds: 2))
    var effects: [Effect] = [
      .closeGate([addresses[0]]), .keepInterval(.zero), .closeGate([addresses[1]]),
      .openGate([addresses[2]], until: first), .openGate([addresses[3]], until: second), .closeGate([addresses[4]]),
    ]
    effects.joinGateChanges()
    #expect(
      effects == [
        .closeGate([addresses[0], addresses[1]]), .keepInterval(.zero),
        .openGate([addresses[2], addresses[3]], until: first), .closeGate([addresses[4]]),
      ]
    )
  }

  @Test("The gate opens for hundreds of VIPs of a group before they are added", arguments: [256, 257])
  func portions(count: Int) throws {
    var file = try settings()
    file.groups[0].virtualAddresses = (0..<count).map {
      VirtualAddress(address: IPAddress(v4: 0x0a58_0000 + UInt32($0)), prefixLength: 32, interface: "eth0")
    }
    var node = LoneNode(file)
    let effects = node.handle(.start) + node.run(for: .seconds(1))
    let opening = try #require(effects.firstIndex { $0.opensGate })
    let addition = try #require(effects.firstIndex { if case .addAddresses = $0 { true } else { false } })
    #expect((opening < addition) == (count > 256))
  }

  @Test("Addresses that are lost together are put back by one request, each once")
  func repair() throws {
    var node = try LoneNode(settings { $0.addresses = 200 })
    _ = node.handle(.start)
    _ = node.run(for: .seconds(1))
    let held = try #require(node.node.held.first)
    let lost = Array(held.addresses.dropFirst(50))
    let requests = node.handle(.addressesLost(group: held.group, lost + lost)).compactMap { effect in
      if case .addAddresses(_, _, let addresses) = effect { addresses } else { nil }
    }
    #expect(requests == [lost])
  }

  @Test("Thousands of addresses get their new lifetimes a few at a time, and all of them")
  func refresh() throws {
    var node = try LoneNode(settings { $0.addresses = 200 })
    _ = node.handle(.start)
    _ = node.run(for: .seconds(1))
    var refreshed: [VirtualAddress] = []
    for case .refreshAddresses(let addresses) in node.run(for: .seconds(15)) {
      #expect(addresses.count <= 128)
      refreshed += addresses
    }
    #expect(refreshed == node.node.settings.groups[0].virtualAddresses)
  }

  @Test("A reload that makes refreshes rarer gives what is held the longer lifetime at once")
  func longerLifetime() throws {
    func refreshed(afterReload change: (inout Plan) -> Void) throws -> Int {
      var node = try LoneNode(settings { $0.addresses = 99 })
      _ = node.handle(.start)
      _ = node.run(for: .seconds(2))
      var count: Int = 0
      for case .refreshAddresses(let addresses) in node.handle(.reconfigure(try settings(change))) {
        count += addresses.count
      }
      return count
    }
    #expect(try refreshed { $0.addresses = 100 } == 0)
    #expect(try refreshed { $0.addresses = 101 } == 99)
    #expect(try refreshed { ($0.addresses, $0.interval) = (99, .seconds(5)) } == 99)
  }
}

extension Effect {
  fileprivate var opensGate: Bool { if case .openGate = self { true } else { false } }
}
