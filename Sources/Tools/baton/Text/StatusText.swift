// How a status reads: the cluster at a glance, its nodes and the paths to them, its groups and who holds and who could
// take them, and the probes of the service here. A pure function of the report, so that its looks can be tested.

import Base
import Control

/// The text of a whole status.
func statusText(_ report: StatusReport, on canvas: Canvas) -> String {
  var blocks = [headline(report, canvas), nodeTable(report).lines(on: canvas)]
  if !report.groups.isEmpty { blocks.append(groupTable(report).lines(on: canvas)) }
  let warnings = report.groups.flatMap { group in group.warnings.map { "\(group.name): \($0)" } }
  if !warnings.isEmpty { blocks.append(warnings.map { canvas.paint($0, .warning) }) }
  let probes = probeTable(report.groups, at: report.time, namesGroup: true)
  if !probes.isEmpty { blocks.append(probes.lines(on: canvas)) }
  let rejected = report.rejectedDatagrams.filter { $0.value > 0 }.sorted { $0.key < $1.key }
  if !rejected.isEmpty {
    let list = rejected.map { "\($0.value) \($0.key)" }.joined(separator: ", ")
    blocks.append([canvas.paint("rejected datagrams: \(list)", .warning)])
  }
  return blocks.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
}

private func headline(_ report: StatusReport, _ canvas: Canvas) -> [String] {
  let interval = Duration.nanoseconds(Int64(report.intervalMilliseconds * 1_000_000)).readable
  let uptime = Duration.milliseconds(report.uptimeMilliseconds).readable
  let facts = "Baton \(report.version), up \(uptime), heartbeats every \(interval)"
  var lines = [
    "\(canvas.paint(report.cluster, .title)) as seen from \(canvas.paint(report.node, .title))"
      + canvas.paint(" (\(facts)\(report.realtime ? ", real-time" : ""))", .faint)
  ]
  if let note = report.maintenanceNote { lines.append(canvas.paint(note, .warning)) }
  if report.isOfWitness {
    lines.append(canvas.paint("a witness: it votes, and serves nothing", .faint))
  } else if let lease = report.lease {
    lines.append(leaseLine(lease, canvas))
  }
  if let note = report.disagreementNote { lines.append(canvas.paint(note, .warning)) }
  if let versions = mixedVersions(of: report.nodes) { lines.append(canvas.paint(versions, .warning)) }
  lines += [report.stateNote, report.journal?.note].compactMap(\.self).map { canvas.paint($0, .warning) }
  return lines
}

/// Which nodes have which release; nil when all have the same.
private func mixedVersions(of nodes: [NodeReport]) -> String? {
  let known = nodes.compactMap { node in node.version.map { (version: $0, name: node.name) } }
  let names = Dictionary(grouping: known, by: \.version).values.sorted { $0[0].name < $1[0].name }
  guard names.count > 1 else { return nil }
  let parts = names.map { "\($0[0].version) on \($0.map(\.name).joined(separator: ", "))" }
  return "mixed versions: " + parts.joined(separator: "; ")
}

/// What holds the lease, and what is missing of it.
private func leaseLine(_ lease: LeaseReport, _ canvas: Canvas) -> String {
  let rest = lease.remainingMilliseconds.map { Duration.nanoseconds(Int64($0 * 1_000_000)).readable + " left" }
  var parts = [canvas.paint("lease: \(rest ?? "nothing held")", .faint)]
  switch lease.gate {
  case .on: parts.append(canvas.paint("gate on", .faint))
  case .off: parts.append(canvas.paint("gate: off", .warning))
  case .unavailable: parts.append(canvas.paint("no gate: \(lease.gateProblem ?? "unavailable")", .bad))
  }
  if let cause = lease.renewalProblem { parts.append(canvas.paint("renewed by transactions: \(cause)", .warning)) }
  parts.append(
    lease.guardian.map { canvas.paint("guardian alive (pid \($0))", .faint) } ?? canvas.paint("no guardian", .bad)
  )
  parts.append(canvas.paint("addresses live \(lease.addressLifetimeSeconds) s", .faint))
  if lease.timesLate > 0 {
    parts.append(canvas.paint("late \(lease.timesLate == 1 ? "once" : "\(lease.timesLate) times")", .warning))
  }
  return parts.joined(separator: canvas.paint(", ", .faint))
}

private func nodeTable(_ report: StatusReport) -> Table {
  var table = Table("NODE", "STATE", "PATH", "", ">RTT", ">LOSS IN", ">LOSS OUT", "HEARD", "VERSION")
  for node in report.nodes {
    let version = node.version.map { Cell($0) } ?? .none
    if node.paths.isEmpty {
      table.add(Cell(node.name, .title), stateCell(node), .empty, .empty, .empty, .empty, .empty, .empty, version)
    }
    for (position, path) in node.paths.enumerated() {
      let isFirst = position == 0
      table.add(
        isFirst ? Cell(node.name, .title) : .empty,
        isFirst ? stateCell(node) : .empty,
        Cell("\(path.local) → \(path.remote)"),
        stateCell(path),
        path.roundTripMicroseconds.map { Cell(Duration.microseconds($0).readable) } ?? .none,
        lossCell(path.lossInPercent),
        lossCell(path.lossOutPercent),
        path.lastHeardMilliseconds.map { Cell("\(Duration.milliseconds($0).readable) ago") } ?? Cell("never", .faint),
        isFirst ? version : .empty
      )
      if let problem = path.problem { table.note("↳ \(problem)", .bad) }
    }
  }
  return table
}

private func stateCell(_ node: NodeReport) -> Cell {
  if node.maintenance { return Cell(node.isHere ? "here, maintenance" : "\(node.state), maintenance", .warning) }
  if node.isHere { return Cell("here", .good) }
  return switch node.state {
  case .alive: Cell("alive", .good)
  case .suspect, .leaving: Cell("\(node.state)", .warning)
  case .dead: Cell("dead", .bad)
  case .unknown: Cell("not heard yet", .faint)
  }
}

private func stateCell(_ path: PathReport) -> Cell {
  switch path.state {
  case .up: Cell("up", .good)
  case .suspect: Cell("suspect", .warning)
  case .down: Cell("down", .bad)
  case .unknown: .none
  }
}

private func lossCell(_ percent: Double?) -> Cell {
  guard let percent else { return .none }
  let tenths = Int((percent * 10).rounded())
  let text = tenths % 10 == 0 ? "\(tenths / 10) %" : "\(tenths / 10).\(tenths % 10) %"
  return Cell(text, tenths == 0 ? .plain : tenths < 200 ? .warning : .bad)
}

private func groupTable(_ report: StatusReport) -> Table {
  var table = Table("GROUP", "MASTER", "STANDBY", "ADDRESS", ">TERM", "HERE", "PRIORITY", "FOR", "SAFETY")
  for group in report.groups {
    let addresses = group.virtualAddresses.map { "\($0.address)/\($0.prefixLength)" }
    table.add(
      Cell(group.name, .title),
      masterCell(group),
      standbyCell(group),
      addresses.first.map { Cell($0) } ?? .none,
      Cell("\(group.term)"),
      group.isOnlyVotedFor ? Cell("votes") : stateCell(group.state),
      group.isOnlyVotedFor ? .none : priorityCell(group.effectivePriority, of: group.priority),
      Cell((report.time - group.since).readable),
      Cell(group.safety)
    )
    for address in addresses.dropFirst() { table.add(.empty, .empty, .empty, Cell(address)) }
    if !group.reason.isEmpty, !group.isOnlyVotedFor { table.note("↳ \(group.reason)") }
    for note in [group.sicknessNote].compactMap(\.self) + group.disagreementNotes {
      table.note("↳ \(note)", .warning)
    }
    for note in group.misplacements(on: report.node) { table.note("↳ \(note)", .bad) }
  }
  return table
}

/// Who holds a group.
func masterCell(_ group: GroupReport) -> Cell {
  group.master.map { Cell($0, .good) } ?? Cell("nobody", .bad)
}

/// Who would take the group over, best first.
private func standbyCell(_ group: GroupReport) -> Cell {
  let ready = group.standbys
  return ready.isEmpty ? Cell("nobody", .warning) : Cell(ready.map(\.node).joined(separator: ", "))
}

/// A state in its colour.
func stateCell(_ state: GroupReport.State) -> Cell {
  switch state {
  case .initial: Cell("init", .faint)
  case .backup: Cell("backup")
  case .master: Cell("master", .good)
  case .fault: Cell("fault", .bad)
  }
}

/// An effective priority, and the configured one where probes lowered it.
func priorityCell(_ effective: Int?, of configured: Int) -> Cell {
  guard let effective else { return Cell("\(configured)", .faint) }
  return effective == configured ? Cell("\(effective)") : Cell("\(effective) of \(configured)", .warning)
}

/// The probes of the reporting node.
func probeTable(_ groups: [GroupReport], at time: Timestamp, namesGroup: Bool) -> Table {
  var table = Table("PROBE", namesGroup ? "GROUP" : "KIND", "VERDICT", "LAST", ">TOOK", "IF FAILING", "FOR", "TARGET")
  for group in groups {
    for probe in group.probes {
      table.add(
        Cell(probe.name, .title),
        Cell(namesGroup ? group.name : probe.kind),
        verdictCell(probe.verdict),
        probe.lastOutcome.map { Cell($0, $0 == "passed" ? .plain : .bad) } ?? .none,
        probe.latencyMicroseconds.map { Cell(Duration.microseconds($0).readable) } ?? .none,
        Cell(probe.consequence),
        probe.since.map { Cell((time - $0).readable) } ?? .none,
        Cell(probe.target)
      )
      addNotes(on: probe, at: time, to: &table)
    }
  }
  return table
}

/// Adds what is to be said of a probe besides: what is held back, what will be wrong, and what other nodes find.
func addNotes(on probe: ProbeReport, at time: Timestamp, to table: inout Table) {
  for note in notes(on: probe, at: time) { table.note("↳ \(note)", .warning) }
  guard let peers = probe.peers else { return }
  let found = peers.found.map { "asked from \($0.node): \($0.outcome)" }
  let counts = "so it counts as \(peers.verdict.rawValue) (peers: \(peers.rule))"
  let belief = peers.verdict == probe.verdict ? [] : [counts]
  let isWell = peers.verdict == .passing && belief.isEmpty && peers.found.allSatisfy { $0.outcome == "passed" }
  table.note("↳ " + (found + belief).joined(separator: ", "), isWell ? .faint : .warning)
}

/// What is held back, and what will be wrong.
private func notes(on probe: ProbeReport, at time: Timestamp) -> [String] {
  let heldDown = probe.heldDownUntil.map { "held down until \($0), \(($0 - time).readable) from now: it has flapped" }
  return [heldDown, probe.warning].compactMap(\.self)
}

/// A verdict in its colour.
func verdictCell(_ verdict: ProbeReport.Verdict) -> Cell {
  switch verdict {
  case .passing: Cell("passing", .good)
  case .failing: Cell("failing", .bad)
  case .unknown: Cell("unknown", .faint)
  }
}
