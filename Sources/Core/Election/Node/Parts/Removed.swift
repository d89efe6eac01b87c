// Remembers groups that a reload removed from this node. Peers may still have such a group and wait for this node, as
// its master, as a higher-ranked candidate, or for its report. So the node keeps reporting that it takes no part in the
// group, for as long as the agent runs.

import Base
import Heartbeats

/// What a node remembers of groups and peers that reloads have removed.
struct Removed: Hashable, Codable, Sendable {
  /// The highest terms known, should another reload bring a group back.
  private var terms: [WireID: UInt64]
  private var groups: [Removal] = []
  /// The last sequence number sent to each node that was ever configured. If a reload removes a node and another
  /// restores it, that node would reject reused numbers as replays.
  var lastNumbers: [WireID: UInt64] = [:]

  private struct Removal: Hashable, Codable, Sendable {
    /// The id of the kernel request that removes the group's VIPs.
    let operation: UInt64
    /// The record that heartbeats carry for the group once its VIPs are removed.
    let record: GroupRecord
    /// Whether the kernel has answered the request to remove the VIPs.
    var isOver = false
  }

  /// The maximum number of removed groups to remember, which is as many as one heartbeat can report.
  private static let most = 32

  init(terms: [WireID: UInt64]) { self.terms = terms }

  func term(of id: WireID) -> UInt64 { terms[id] ?? 0 }

  /// Keeps the term of a group that is gone, or about to get another name.
  mutating func keepTerm(of group: borrowing Group) { terms[group.id] = max(term(of: group.id), group.terms.current) }

  /// The records that every regular heartbeat carries for removed groups.
  var records: [GroupRecord] { groups.filter(\.isOver).map(\.record) }

  /// Whether heartbeats report the group as removed.
  func contains(_ id: WireID) -> Bool { groups.contains { $0.isOver && $0.record.id == id } }

  /// Remembers a removed group. `removal` is the id of the kernel request that removes its VIPs.
  mutating func add(_ group: Group, removal: UInt64, _ context: Context) {
    keepTerm(of: group)
    groups.append(Removal(operation: removal, record: group.lastRecord(context)))
    if groups.count > Self.most { groups.removeFirst() }
  }

  /// Records the kernel's answer to the removal of a group's VIPs, and returns whether that answer was still awaited. A
  /// refusal counts too, because the gate is closed anyway and the addresses expire.
  mutating func noteRemoval(of id: WireID, operation: UInt64) -> Bool {
    guard let index = groups.firstIndex(where: { $0.record.id == id && $0.operation == operation && !$0.isOver })
    else { return false }
    groups[index].isOver = true
    return true
  }

  /// Forgets the removed groups that are configured again.
  mutating func forget(_ isPresent: (WireID) -> Bool) { groups.removeAll { isPresent($0.record.id) } }
}
