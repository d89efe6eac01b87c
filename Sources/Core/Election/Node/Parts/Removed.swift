// Groups that a reload removed here. Others may still have them, and count on this node: as their master, as the better
// one that they let go first, as one whose report they need. So it goes on saying that it takes no part, as long as it
// lives.

import Base
import Heartbeats

/// What a node remembers of groups and peers that reloads have removed.
struct Removed: Hashable, Codable, Sendable {
  /// The highest terms known, should another reload bring a group back.
  private var terms: [WireID: UInt64]
  private var groups: [Removal] = []
  /// The numbers of the last heartbeats to each node that was ever configured. A node that a reload removes and another
  /// brings back would take the same numbers for replays.
  var lastNumbers: [WireID: UInt64] = [:]

  private struct Removal: Hashable, Codable, Sendable {
    /// The removal of its addresses, for which the kernel's answer is awaited.
    let operation: UInt64
    /// What is reported of it from then on.
    let record: GroupRecord
    /// Whether the kernel has answered.
    var isOver = false
  }

  /// How many are remembered: as many as one heartbeat can report.
  private static let most = 32

  init(terms: [WireID: UInt64]) { self.terms = terms }

  func term(of id: WireID) -> UInt64 { terms[id] ?? 0 }

  /// Keeps the term of a group that is gone, or about to get another name.
  mutating func keepTerm(of group: borrowing Group) { terms[group.id] = max(term(of: group.id), group.terms.current) }

  /// What every round of heartbeats says of these groups.
  var records: [GroupRecord] { groups.filter(\.isOver).map(\.record) }

  /// Whether a group is reported to be gone.
  func contains(_ id: WireID) -> Bool { groups.contains { $0.isOver && $0.record.id == id } }

  /// Notes that a group is gone.
  mutating func add(_ group: Group, removal: UInt64, _ context: Context) {
    keepTerm(of: group)
    groups.append(Removal(operation: removal, record: group.lastRecord(context)))
    if groups.count > Self.most { groups.removeFirst() }
  }

  /// The kernel has answered; whether that is news. Should it have refused, the gate is closed nevertheless, and the
  /// addresses expire.
  mutating func noteRemoval(of id: WireID, operation: UInt64) -> Bool {
    guard let index = groups.firstIndex(where: { $0.record.id == id && $0.operation == operation && !$0.isOver })
    else { return false }
    groups[index].isOver = true
    return true
  }

  /// Forgets the groups that are back.
  mutating func forget(_ isPresent: (WireID) -> Bool) { groups.removeAll { isPresent($0.record.id) } }
}
