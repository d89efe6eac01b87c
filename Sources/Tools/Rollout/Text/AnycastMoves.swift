// What a plan does to the members of a group that has `mode: anycast` before or after it.

import Settings

/// The changes of one such group in words. Pure.
struct AnycastMoves {
  /// A group in one file.
  struct Side {
    let isAnycast: Bool
    /// The nodes with a priority, the preferred one first.
    let members: [String]
  }

  let name: String
  let old: Side
  let new: Side
  /// The nodes whose daemons the plan restarts, and those that it starts.
  let restarting: Set<String>
  let starting: Set<String>

  var lines: [String] {
    guard new.isAnycast else { return ["\(name) ends anycast: one node keeps it, and the others' connections break"] }
    guard old.isAnycast else { return ["\(name) becomes anycast, served by \(list(new.members))"] }
    let leaving: [String] = old.members.filter { !new.members.contains($0) }
    let joining: [String] = new.members.filter { !old.members.contains($0) || starting.contains($0) }
    let pausing: [String] = new.members.filter { old.members.contains($0) && restarting.contains($0) }
    var lines: [String] = []
    if !joining.isEmpty { lines.append("\(name) is also served by \(list(joining))") }
    if !leaving.isEmpty { lines.append("\(name) is no longer served by \(list(leaving))") }
    if !pausing.isEmpty { lines.append("\(name) is withdrawn during the restart of \(list(pausing))") }
    return lines
  }

  private func list(_ nodes: [String]) -> String { nodes.sorted().joined(separator: ", ") }
}
