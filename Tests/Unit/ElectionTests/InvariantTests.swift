// A node reports an invariant that does not hold. The simulation shows that they do hold; these tests break them by hand.

import Base
import Settings
import Simulation
import Testing

@testable import Election

@Suite("Invariants")
struct InvariantTests {
  private let master: Node
  private let now: Instant

  init() throws {
    var lone = try LoneNode(settings { _ in })
    _ = lone.handle(.start)
    _ = lone.run(for: .seconds(2))
    try #require(lone.node.groups[0].isHolding)
    (master, now) = (lone.node, lone.now)
  }

  /// The defects that the master reports when it next looks at its group.
  private func defects(after damage: (inout Node) -> Void) -> [String] {
    var (node, dice) = (master, Dice(seed: 1))
    damage(&node)
    return node.handle(.hookEnded(group: node.groups[0].id), at: now, using: &dice).compactMap {
      if case .journal(.defect(let text)) = $0 { text } else { nil }
    }
  }

  @Test func `an undamaged master reports nothing`() { #expect(defects { _ in } == []) }

  @Test func `a master that asks for permits is a defect`() {
    var outbox = Outbox()
    let found = defects { node in
      let context = node.context(at: now)
      node.groups[0].withPass(context, &outbox) { _ = $0.promotion.permits.askPeers(since: now, &$1) }
    }
    #expect(found == ["web: a master asks for permits"])
  }

  @Test func `a master whose hooks were not notified is a defect`() {
    #expect(defects { $0.groups[0].hooks = HookLedger() } == ["web: the addresses are here, and the hooks do not know"])
  }

  @Test func `a node without the sessions of its settings is a defect`() {
    #expect(defects { $0.sessions = [] } == ["the sessions are not those of the settings"])
  }
}
