// What the peers say of themselves, in a status.

import Control

/// Each peer's part in each group. Without `verbose`, a master or standby without probes is left to the table of
/// groups.
func peerTable(_ report: StatusReport, verbose: Bool) -> Table {
  var table = Table("PEER", "GROUP", "ROLE", "PROBES")
  var hasProbes = false
  for peer in report.nodes where !peer.isHere {
    for group in report.groups {
      // A silent peer is already reported once for all groups.
      guard let part = group.member(peer.name),
        part.state != nil || peer.state == .alive,
        verbose || part.noStandbyReason != nil || !part.probes.isEmpty
      else { continue }
      hasProbes = hasProbes || !part.probes.isEmpty
      table.add(Cell(peer.name, .title), Cell(group.name), roleCell(part, in: group), probesCell(part))
    }
  }
  if !hasProbes { table.hide("PROBES") }
  return table
}

private func roleCell(_ part: GroupNodeReport, in group: GroupReport) -> Cell {
  if let role = part.otherRole { return Cell(role.rawValue) }
  if let reason = part.noStandbyReason {
    return Cell("\(group.unfitLabel): \(reason)", part.state == .fault ? .bad : .warning)
  }
  if part.awaitsHandover == true { return Cell("standby by handover") }
  guard let state = part.state else { return .none }
  return stateCell(state, of: part.node, in: group)
}

private func probesCell(_ part: GroupNodeReport) -> Cell {
  guard part.state != nil, !part.probes.isEmpty else { return .none }
  // The failing ones first: a narrow terminal cuts the line.
  let failing: [PeerProbeReport] = part.probes.filter { $0.outcome != .passed }
  let all: [PeerProbeReport] = failing + part.probes.filter { $0.outcome == .passed }
  return Cell(
    all.map { "\($0.name): \($0.outcome)" }.joined(separator: ", "),
    failing.isEmpty || part.otherRole != nil ? .plain : .warning
  )
}

func keysCell(_ node: NodeReport) -> Cell {
  node.keyIDs.map { Cell($0.map(String.init).joined(separator: ", ")) } ?? .none
}
