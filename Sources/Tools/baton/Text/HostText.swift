// The table of a brief status, which has one row for each node.

import Base
import Control

extension StatusReport {
  /// The group that the table of hosts can show by itself: the only one, if its master is a node.
  var onlyGroup: GroupReport? {
    groups.count == 1 && nodes.contains { $0.name == groups[0].master } ? groups[0] : nil
  }

  /// Whether the paths or keys of the live nodes need a look.
  var hasUnusualPaths: Bool {
    let paths: [PathReport] = nodes.filter { $0.state == .alive }.flatMap(\.paths)
    // A start loses a heartbeat or two, which is a large share of the first few.
    let isLossy: Bool = paths.contains { $0.received >= 300 && max($0.lossInPercent ?? 0, $0.lossOutPercent ?? 0) >= 2 }
    return isLossy || paths.contains { $0.state != .up }
      || Set<Int>(nodes.flatMap { $0.keyIDs ?? [] }).count > 1
  }
}

/// - Parameters:
///   - group: The group in which each node's part is shown; nil to list only the nodes.
///   - explains: Whether to add why the reporting node is master.
func hostTable(_ report: StatusReport, group: GroupReport?, explains: Bool) -> Table {
  var table = Table("NODE", "STATE", "ROLE", "PRIORITY", "VIP", "PROBES")
  guard let group else {
    table.hide("ROLE", "PRIORITY", "VIP", "PROBES")
    for node in report.nodes { table.add(Cell(node.name, .title), stateCell(node)) }
    return table
  }
  if group.nodes.allSatisfy({ $0.effectivePriority ?? $0.priority == $0.priority }) { table.hide("PRIORITY") }
  if group.nodes.allSatisfy(\.probes.isEmpty) { table.hide("PROBES") }
  for node in report.nodes {
    guard let member: GroupNodeReport = group.member(node.name) else {
      table.add(Cell(node.name, .title), stateCell(node))
      continue
    }
    let addresses: [String] = node.name == group.master || member.state == .master ? group.addressTexts : []
    table.add(
      Cell(node.name, .title),
      stateCell(node),
      roleCell(member, in: group),
      priorityCell(member.effectivePriority, of: member.priority),
      Cell(addresses.first ?? ""),
      probesCell(group.outcomes(of: member, on: report.node), of: member)
    )
    for address in addresses.dropFirst() { table.add(.empty, .empty, .empty, .empty, Cell(address)) }
    if node.state == .alive, member.otherRole == nil, let reason = member.noStandbyReason {
      table.note("↳ \(group.unfitLabel): \(reason)", .warning)
    }
    if explains, node.isHere, group.state == .master { addReason(for: group, in: report, to: &table) }
  }
  addMoves(of: group, in: report, to: &table)
  return table
}
