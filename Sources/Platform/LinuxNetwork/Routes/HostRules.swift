// Routing rules, compared with the kernel's list.
//
// The kernel's own comparison cannot be relied on: a request that leaves a selector out matches a rule that has it. So NLM_F_EXCL
// refuses `from A` behind `from A to B`, and a request to delete the former deletes the latter (net/core/fib_rules.c).
// Rules of equal priority are evaluated in the order in which they were added, so to move one means to add it again.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// Adds, orders and removes the rules that have Baton's tag.
enum HostRules {
  /// Makes the kernel have the rules; those of equal priority in this order.
  ///
  /// - Returns: For each nil if it was added, EEXIST if it was there, or why it is missing.
  static func install(_ rules: [VirtualRule], over socket: inout NetlinkSocket) -> [Errno?] {
    let listed: [InstalledRule]
    do throws(Errno) {
      listed = try InstalledRule.tagged(over: &socket)
    } catch {
      return rules.map { _ in error }
    }
    let wanted: [InstalledRule] = rules.map { InstalledRule($0) }
    var known = Set<InstalledRule>(listed)
    let missing: [Int] = wanted.indices.filter { known.insert(wanted[$0]).inserted }
    var outcomes: [Errno?] = Array(repeating: Errno(code: EEXIST), count: rules.count)
    var present: [InstalledRule] = listed
    for (number, outcome) in zip(missing, append(missing.map { wanted[$0] }, over: &socket)) {
      outcomes[number] = outcome
      if outcome == nil { present.append(wanted[number]) }
    }
    let (stale, tail) = reordering(present, toMatch: wanted)
    // The copies come first, so that no rule is missing in between. A deletion takes the first match, which is the old one.
    if append(tail, over: &socket).allSatisfy({ $0 == nil }) { _ = delete(stale, over: &socket) }
    return outcomes
  }

  /// Which rules to delete, in the kernel's order, and which to append, so that those that are present have the wanted order.
  static func reordering(
    _ present: [InstalledRule],
    toMatch wanted: [InstalledRule]
  ) -> (stale: [InstalledRule], tail: [InstalledRule]) {
    let common = Set<InstalledRule>(present).intersection(wanted)
    let actual: [InstalledRule.Slot: [InstalledRule]] = Dictionary(
      grouping: present.filter(common.contains),
      by: \.slot
    )
    var stale: [InstalledRule] = []
    var tail: [InstalledRule] = []
    for (slot, goal) in Dictionary(grouping: wanted.uniqued().filter(common.contains), by: \.slot) {
      let found: [InstalledRule] = actual[slot] ?? []
      guard found != goal else { continue }
      // Of two copies of a rule the first would be deleted, so none of the list can stay then.
      var kept: Int = found.count == goal.count ? goal.indices.first(where: { found[$0] != goal[$0] }) ?? 0 : 0
      // Nor where a deletion could take a narrower rule with the same table in place of the one that is meant.
      let tables = Set<UInt32>(found.prefix(kept).map(\.table))
      if found.dropFirst(kept).contains(where: { tables.contains($0.table) }) { kept = 0 }
      stale += found.dropFirst(kept)
      tail += goal.dropFirst(kept)
    }
    return (stale, tail)
  }

  /// Removes rules. A narrower one of Baton's with the same table and priority may go with them; its owner puts it back.
  ///
  /// - Returns: For each nil if it was removed, ENOENT if it was not there, or why it still is.
  static func remove(_ rules: [VirtualRule], over socket: inout NetlinkSocket) -> [Errno?] {
    guard !rules.isEmpty else { return [] }
    let unwanted: [InstalledRule] = rules.map { InstalledRule($0) }
    let all = Set<InstalledRule>(unwanted)
    var removed: Set<InstalledRule> = []
    var failures: [InstalledRule: Errno] = [:]
    do throws(Errno) {
      for _ in 0..<rounds {
        let left: [InstalledRule] = try InstalledRule.tagged(over: &socket)
          .filter { all.contains($0) && failures[$0] == nil }
        if left.isEmpty { break }
        for (rule, outcome) in zip(left, delete(left, over: &socket)) { failures[rule] = outcome }
        removed.formUnion(left)
      }
    } catch {
      return unwanted.map { removed.contains($0) ? failures[$0] : error }
    }
    return unwanted.map { removed.contains($0) ? failures[$0] : Errno(code: ENOENT) }
  }

  /// Each round removes the rule, or one that stood in its way.
  private static let rounds: Int = 64

  private static func append(_ rules: [InstalledRule], over socket: inout NetlinkSocket) -> [Errno?] {
    socket.perform(count: rules.count) { number throws(Errno) in
      try rules[number].request(Int32(RTM_NEWRULE), NLM_F_CREATE)
    }
  }

  private static func delete(_ rules: [InstalledRule], over socket: inout NetlinkSocket) -> [Errno?] {
    socket.perform(count: rules.count) { number throws(Errno) in try rules[number].request(Int32(RTM_DELRULE), 0) }
  }
}
