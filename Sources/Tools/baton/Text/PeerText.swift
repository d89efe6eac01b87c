// What the peers say of themselves, in a status.

import Control

/// Each peer's part in each group. Without `verbose`, a master or standby whose probes pass is left to the table of
/// groups.
func peerTable(_ report: StatusReport, verbose: Bool) -> Table {
  var table = Table("PEER", "GROUP", "ROLE", "PROBES")
  var hasProbes = false
  for peer in report.nodes where !peer.isHere {
    for group in report.groups {
      // A silent peer is already reported once for all groups.
      guard let part = group.member(peer.name),
        part.state != nil || peer.state == .alive,
        verbose || part.noStandbyReason != nil || part.probes.contains(where: { $0.outcome != .passed })
      else { continue }
      hasProbes = hasProbes || !part.probes.isEmpty
      table.add(
        Cell(peer.name, .title),
        Cell(group.name),
        obstacleCell(part, in: group) ?? roleCell(part, in: group),
        probesCell(part.probes, of: part)
      )
    }
  }
  if !hasProbes { table.hide("PROBES") }
  return table
}

private func obstacleCell(_ part: GroupNodeReport, in group: GroupReport) -> Cell? {
  guard part.otherRole == nil, let reason = part.noStandbyReason else { return nil }
  return Cell("\(group.unfitLabel): \(reason)", part.state == .fault ? .bad : .warning)
}

func roleCell(_ part: GroupNodeReport, in group: GroupReport) -> Cell {
  if let role = part.otherRole { return Cell(role.rawValue) }
  if part.awaitsHandover == true { return Cell("standby by handover") }
  guard let state = part.state else { return .none }
  return stateCell(state, of: part.node, in: group)
}

/// The outcomes of a node's probes, the failing ones first.
func probesCell(_ outcomes: [PeerProbeReport], of part: GroupNodeReport) -> Cell {
  guard part.state != nil, !outcomes.isEmpty else { return .none }
  let failing: [PeerProbeReport] = outcomes.filter { $0.outcome != .passed }
  let all: [PeerProbeReport] = failing + outcomes.filter { $0.outcome == .passed }
  return Cell(outcomesText(all), failing.isEmpty || part.otherRole != nil ? .plain : .warning)
}

func keysCell(_ node: NodeReport) -> Cell {
  node.keyIDs.map { Cell($0.map(String.init).joined(separator: ", ")) } ?? .none
}
