// A round has room for few questions, so the groups take turns, and so do the VIPs of each group.

import Base
import Settings

/// The VIPs that clients find by ARP or neighbour discovery, in the order in which a standby asks for them. Pure.
struct VIPTurns {
  private struct Entry {
    let id: WireID
    let vips: [VirtualAddress]
    var next: Int = 0
  }

  private var entries: [Entry] = []
  private var next: Int = 0

  /// How many VIPs a routine round considers. It runs on the heartbeat loop, also where this node is master of most.
  private static let mostSteps: Int = 64

  init(_ groups: [GroupSettings] = []) {
    for group in groups where group.delivery.link?.isDirectReturn == false && !group.virtualAddresses.isEmpty {
      entries.append(Entry(id: WireID(name: group.name), vips: group.virtualAddresses))
    }
  }

  var isEmpty: Bool { entries.isEmpty }

  func has(_ group: WireID) -> Bool { entries.contains { $0.id == group } }

  /// Returns the next VIPs that `select` accepts, each once.
  ///
  /// - Parameters:
  ///   - group: The only group to consider, if any.
  ///   - isThorough: Whether every group is considered, however many there are.
  mutating func take(
    _ count: Int,
    of group: WireID? = nil,
    isThorough: Bool = false,
    select: (WireID, VirtualAddress) -> ReachSubject?
  ) -> [ReachSubject] {
    let only: Int? = group.flatMap { id in entries.firstIndex { $0.id == id } }
    guard !entries.isEmpty, group == nil || only != nil else { return [] }
    var chosen: [ReachSubject] = []
    for _ in 0..<Self.mostSteps + (isThorough ? entries.count : 0) where chosen.count < count {
      let index: Int = only ?? next
      if only == nil { next = (next + 1) % entries.count }
      let vip: VirtualAddress = entries[index].vips[entries[index].next]
      entries[index].next = (entries[index].next + 1) % entries[index].vips.count
      if let subject = select(entries[index].id, vip), !chosen.contains(subject) { chosen.append(subject) }
    }
    return chosen
  }
}
