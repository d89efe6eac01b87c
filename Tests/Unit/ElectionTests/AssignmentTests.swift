// In which group each address is while configurations disagree. What nodes make of it together is a matter for the simulation.

import Base
import Settings
import Simulation
import Testing

@testable import Election
@testable import Heartbeats

private func address(_ number: UInt32) -> IPAddress { IPAddress(v4: 0x0a00_0000 + number) }

/// A configuration of two nodes, read by the first, with these groups.
private func file(_ groups: [(String, [UInt32])]) -> ClusterSettings {
  ClusterSettings(
    cluster: "example",
    interval: .milliseconds(100),
    port: ClusterSettings.defaultPort,
    nodes: ["a", "b"].enumerated().map { NodeSettings(name: $1, addresses: [address(UInt32($0) + 1)]) },
    here: 0,
    groups: groups.map { name, addresses in
      GroupSettings(
        name: name,
        virtualAddresses: addresses.map { VirtualAddress(address: address($0), prefixLength: 24, interface: "eth0") },
        priorities: [200, 100],
        preempt: true,
        preemptDelay: .zero,
        probes: []
      )
    }
  )
}

/// What the first node makes of the groups of the second.
private func result(
  _ new: ClusterSettings,
  was former: ClusterSettings,
  holding: Set<String> = [],
  other: ClusterSettings,
  isMasterOf held: Set<String> = []
) -> Assignment.Result {
  let start = Instant(nanoseconds: 0)
  let peer = PeerAssignment(other, isMaster: { id in held.contains { WireID(name: $0) == id } }, at: start)
  let isHeld = { holding.contains(former.groups[$0].name) }
  return Assignment(new, former: former, isHeld: isHeld, peers: [(1, peer)]).result()
}

extension Assignment.Result {
  fileprivate var addresses: [String: [IPAddress]] {
    Dictionary(uniqueKeysWithValues: groups.map { ($0.name, $0.virtualAddresses.map(\.address)) })
  }
}

@Suite("Groups while configurations disagree")
struct AssignmentTests {
  private static let old = file([("one", [10]), ("two", [20, 21])])
  private static let new = file([("one", [10, 21]), ("two", [20])])

  @Test("to leave out the groups that are the same everywhere changes nothing")
  func undisputed() {
    var dice = Dice(seed: 16)
    let start = Instant(nanoseconds: 0)
    var disputes = 0
    for _ in 0..<500 {
      let (new, former) = (Self.edited(&dice), Self.edited(&dice))
      let held = former.groups.map { _ in dice.chance(0.5) }
      var peer = PeerAssignment(Self.edited(&dice), isMaster: { _ in dice.chance(0.5) }, at: start)
      if dice.chance(0.3) {
        // It still answers for an address of another group, or is about to give one away.
        var record = GroupRecord(
          id: WireID(name: "g0"),
          state: .master,
          term: 1,
          priority: 1,
          effectivePriority: 1,
          isEligible: true
        )
        record.addresses = AddressSpans(of: [10, 11, UInt32(dice.number(12...21))].map(address))
        record.leaving = dice.chance(0.5) ? AddressSpans() : AddressSpans(of: [address(11)])
        _ = peer.take(record, isSame: false, at: start)
      }
      let whole = Assignment(new, former: former, isHeld: { held[$0] }, peers: [(1, peer)]).result()
      #expect(Assignment.result(new, former: former, isHeld: { held[$0] }, peers: [(1, peer)]) == whole)
      if whole.groups != new.groups { disputes += 1 }
    }
    #expect((100...400).contains(disputes))
  }

  /// Six groups of two addresses, after an edit or two.
  private static func edited(_ dice: inout Dice) -> ClusterSettings {
    var groups = (0..<UInt32(6)).map { ("g\($0)", [10 + $0 * 2, 11 + $0 * 2]) }
    for edit in 0..<dice.number(0...2) {
      let (one, other) = (dice.number(0...groups.count - 1), dice.number(0...groups.count - 1))
      switch dice.number(0...4) {
      case 0: groups[one].0 += "x"
      case 1: groups.remove(at: one)
      case 2: groups.swapAt(one, other)
      case 3: groups.insert(("new\(edit)", [30 + UInt32(edit)]), at: one)
      default:
        let moved = groups[one].1.removeLast()
        groups[other].1.append(moved)
        groups.removeAll { $0.1.isEmpty }
      }
    }
    return file(groups)
  }

  @Test("an address that the other node answers for stays in the group in which it does")
  func heldElsewhere() {
    let result = result(Self.new, was: Self.new, holding: ["one"], other: Self.old, isMasterOf: ["two"])
    #expect(result.addresses == ["one": [address(10)], "two": [address(21), address(20)]])
    #expect(result.disagreements.map(\.addresses) == ["10.0.0.21"])
  }

  @Test("one that is answered for here stays as well, until the other configuration says the same")
  func heldHere() {
    let waiting = result(Self.new, was: Self.old, holding: ["two"], other: Self.old, isMasterOf: ["one"])
    #expect(waiting.addresses["two"] == [address(21), address(20)])
    #expect(waiting.leaving.map { $0.contains(address(21)) } == [false, true])
    let done = result(Self.new, was: Self.old, holding: ["two"], other: Self.new, isMasterOf: ["one"])
    #expect(done.addresses == ["one": [address(10), address(21)], "two": [address(20)]])
    #expect(done.disagreements.isEmpty)
  }

  @Test("one that nobody answers for is where the node with the greatest address has it")
  func heldByNobody() {
    #expect(result(Self.new, was: Self.new, other: Self.old).addresses["two"] == [address(21), address(20)])
  }

  @Test("a group of another name with the same addresses is the same group")
  func renamed() {
    let result = result(
      file([("www", [10])]),
      was: file([("www", [10])]),
      other: file([("web", [10])]),
      isMasterOf: ["web"]
    )
    #expect(result.addresses == ["www": [address(10)]])
    #expect(result.holders.isEmpty)
    #expect(result.disagreements.count == 1)
  }

  @Test(
    "one with some of them is not: a group whose addresses it has is held elsewhere, and the rest of others is served"
  )
  func unknown() {
    let other = file([("web", [10, 11, 30])])
    let result = result(file([("www", [10]), ("db", [30, 31])]), was: other, other: other, isMasterOf: ["web"])
    #expect(result.addresses["www"] == [address(10)])
    #expect(result.addresses["db"] == [address(31)] || result.holders[WireID(name: "db")] != nil)
  }

  @Test("a group that is gone here is kept for the addresses that are answered for in it")
  func merged() {
    let merged = file([("one", [10, 20, 21])])
    let result = result(merged, was: Self.old, holding: ["two"], other: Self.old, isMasterOf: ["one"])
    #expect(result.addresses == ["one": [address(10)], "two": [address(20), address(21)]])
  }
}

@Suite("Addresses as spans")
struct AddressSpansTests {
  @Test("addresses that follow each other are one span, each family by itself")
  func rows() {
    let spans = AddressSpans(of: [address(3), address(1), address(2), address(9), IPAddress(v6: 10), IPAddress(v6: 11)])
    #expect(spans.spans == [address(1)...address(3), address(9)...address(9), IPAddress(v6: 10)...IPAddress(v6: 11)])
    #expect(spans.contains(address(2)) && !spans.contains(address(4)) && !spans.contains(IPAddress(v6: 2)))
  }

  @Test("where there are too many, the narrowest gaps are closed")
  func limit() {
    let scattered = [1, 3, 10, 12, 30].map { address($0) }
    #expect(AddressSpans(of: scattered, most: 3).spans.map(\.lowerBound) == [address(1), address(10), address(30)])
    let many = AddressSpans(of: (0..<10_000).map { address($0 * 7) })
    #expect(many.spans.count == AddressSpans.most)
    #expect((0..<10_000).allSatisfy { many.contains(address($0 * 7)) })
  }
}
