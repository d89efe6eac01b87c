// Formats a status: the cluster's summary, its nodes and paths, its groups with their masters and standbys, and the
// local probes. It is a pure function of the report, so that the layout can be tested.

import Base
import Control

/// The text of a whole status. Without `verbose`, details appear only where they are unusual.
func statusText(_ report: StatusReport, headline: Headline? = nil, verbose: Bool = false, on canvas: Canvas) -> String {
  let headline: Headline = headline ?? Headline(report)
  let explains: Bool = verbose || headline.severity > .notice
  let only: GroupReport? = verbose ? nil : report.onlyGroup
  var tables: [Table] = verbose ? [] : [hostTable(report, group: only, explains: explains)]
  if verbose || report.hasUnusualPaths { tables.append(nodeTable(report, verbose: verbose)) }
  if only == nil { tables.append(groupTable(report, verbose: verbose, explains: explains)) }
  tables.append(sessionTable(report, verbose: verbose))
  if !report.isOfWitness, verbose || report.groups.contains(where: { $0.probes.contains(where: \.isUnusual) }) {
    tables.append(probeTable(report.groups, at: report.time, namesGroup: true, verbose: verbose))
  }
  if only == nil { tables.append(peerTable(report, verbose: verbose)) }
  let blocks: [[String]] = tables.filter { !$0.isEmpty }.map { $0.lines(on: canvas) }
  let notes: [String] = notices(among: headline.findings, of: report, verbose: verbose, \.line)
  let hosts: [String] = caption(report, verbose: verbose, canvas) + (blocks.first ?? [])
  let last: [String] = notes + rejections(report, verbose: verbose, canvas)
  return paragraphs([opening(report, headline, canvas), hosts] + Array(blocks.dropFirst()) + [last])
}

/// The findings that need no action, which stand below the tables.
func notices(among findings: [Finding], of report: StatusReport, verbose: Bool, _ text: (Finding) -> String) -> [String]
{
  let all: [Finding] = findings.filter { $0.severity == .notice }
  guard !verbose else { return all.map(text) }
  return all.filter { !$0.isAboutStall }.map(text) + [report.stallNote].compactMap(\.self)
}

extension ProbeReport {
  fileprivate var isUnusual: Bool {
    verdict != .passing || caveat != nil || heldDownUntil != nil
      || peers?.found.contains { $0.outcome != .passed } == true
  }
}

private func rejections(_ report: StatusReport, verbose: Bool, _ canvas: Canvas) -> [String] {
  // Every restart of a peer causes a few of these.
  let routine: Set<String> = ["replayed", "unknownLife"]
  let rejected = report.rejectedDatagrams.filter { $0.value > 0 && (verbose || !routine.contains($0.key)) }.sorted {
    $0.key < $1.key
  }
  guard !rejected.isEmpty else { return [] }
  let list = rejected.map { "\($0.value) \(rejectionNames[$0.key] ?? $0.key)" }.joined(separator: ", ")
  let style: Style = rejected.allSatisfy { routine.contains($0.key) } ? .faint : .warning
  return [canvas.paint("rejected datagrams \(report.sinceStart): \(list)", style)]
}

/// The causes whose JSON keys do not read as words.
private let rejectionNames: [String: String] = [
  "badMAC": "failed authentication", "unknownKey": "unknown key ID", "unknownLife": "unknown incarnation",
  "version": "unsupported version", "foreign": "not Baton's", "dropped": "dropped by the kernel",
]

/// The answer, and all that needs attention.
private func opening(_ report: StatusReport, _ headline: Headline, _ canvas: Canvas) -> [String] {
  let style: Style = headline.severity == .notice ? .good : headline.severity.style
  let warnings: [Finding] = headline.findings.filter { $0.severity > .notice }
  return headline.lines.map { canvas.paint($0, style) } + report.groups.obstacleLines
    + warnings.map { canvas.paint($0.line, $0.style) }
}

/// Says whose view the tables show.
private func caption(_ report: StatusReport, verbose: Bool, _ canvas: Canvas) -> [String] {
  let interval = Duration.nanoseconds(Int64(report.intervalMilliseconds * 1_000_000)).readable
  let uptime = Duration.milliseconds(report.uptimeMilliseconds).readable
  let details: String = verbose ? ", heartbeat interval \(interval)\(report.realtime ? ", real-time" : "")" : ""
  var lines = [
    "\(canvas.paint(report.cluster, .title)) as seen from \(canvas.paint(report.node, .title))"
      + canvas.paint(" (Baton \(report.version), uptime \(uptime)\(details))", .faint)
  ]
  if report.isOfWitness {
    lines.append(canvas.paint("witness: votes, but holds no VIPs", .faint))
  } else if verbose {
    let lease: LeaseReport = report.lease
    let rest = lease.remainingMilliseconds.map { Duration.nanoseconds(Int64($0 * 1_000_000)).readable + " left" }
    let facts: [String?] = [
      rest ?? "none", lease.gate == .on ? "gate on" : nil, lease.guardian.map { "guardian pid \($0)" },
      "VIP lifetime \(lease.addressLifetimeSeconds) s",
    ]
    lines.append(canvas.paint("lease: " + facts.compactMap(\.self).joined(separator: ", "), .faint))
  }
  return lines
}

extension Finding {
  var style: Style { isFault ? .bad : severity.style }
}

extension Finding.Severity {
  var style: Style { self == .bad ? .bad : self == .notice ? .plain : .warning }
}

private func nodeTable(_ report: StatusReport, verbose: Bool) -> Table {
  var table = Table("NODE", "STATE", "PATH", "", ">RTT", ">LOSS IN", ">LOSS OUT", "LAST SEEN", "KEYS", "VERSION")
  let keys = Set<Int>(report.nodes.flatMap { $0.keyIDs ?? [] })
  if keys.count < (verbose ? 1 : 2) { table.hide("KEYS") }
  if !verbose {
    let paths: [PathReport] = report.nodes.flatMap(\.paths)
    table.hide("VERSION")
    if paths.allSatisfy({ $0.state == .up }) { table.hide("LAST SEEN") }
    if paths.allSatisfy({ max($0.lossInPercent ?? 0, $0.lossOutPercent ?? 0) < 1 }) {
      table.hide("LOSS IN", "LOSS OUT")
    }
  }
  for node in report.nodes {
    let version = node.version.map { Cell($0) } ?? .none
    if node.paths.isEmpty {
      table.add(
        Cell(node.name, .title),
        stateCell(node),
        .empty,
        .empty,
        .empty,
        .empty,
        .empty,
        .empty,
        keysCell(node),
        version
      )
    }
    for (position, path) in node.paths.enumerated() {
      let isFirst = position == 0
      table.add(
        isFirst ? Cell(node.name, .title) : .empty,
        isFirst ? stateCell(node) : .empty,
        Cell("\(path.local) → \(path.remote)"),
        stateCell(path),
        path.state == .down
          ? .none : path.roundTripMicroseconds.map { Cell(Duration.microseconds($0).readable) } ?? .none,
        lossCell(path.lossInPercent),
        lossCell(path.lossOutPercent),
        path.lastHeardMilliseconds.map { Cell("\(Duration.milliseconds($0).readable) ago") } ?? Cell("never", .faint),
        isFirst ? keysCell(node) : .empty,
        isFirst ? version : .empty
      )
    }
  }
  return table
}

func stateCell(_ node: NodeReport) -> Cell {
  var cell: Cell = livenessCell(node)
  if node.role == .witness { cell.text += ", witness" }
  return cell
}

private func livenessCell(_ node: NodeReport) -> Cell {
  if node.refusedKeyID != nil { return Cell("other key", .bad) }
  if node.maintenance { return Cell(node.isHere ? "local, maintenance" : "\(node.state), maintenance", .warning) }
  if node.isHere { return Cell("local", .good) }
  return switch node.state {
  case .alive: Cell("alive", .good)
  case .suspect, .leaving: Cell("\(node.state)", .warning)
  case .dead: Cell("dead", .bad)
  case .unknown: Cell("never seen", .faint)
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

private func groupTable(_ report: StatusReport, verbose: Bool, explains: Bool) -> Table {
  var table = Table("GROUP", "MASTER", "STANDBY", "VIP", ">TERM", "LOCAL", "PRIORITY", "FOR", "SAFETY")
  if !verbose {
    table.hide("TERM", "SAFETY")
    if report.groups.allSatisfy({ $0.effectivePriority == $0.priority }) { table.hide("PRIORITY") }
  }
  for group in report.groups {
    let addresses: [String] = group.addressTexts
    let (master, standby, safety): (Cell, Cell, Cell) = roleCells(group)
    table.add(
      Cell(group.name, .title),
      master,
      standby,
      addresses.first.map { Cell($0) } ?? .none,
      Cell("\(group.term)"),
      group.otherRole(of: report.node).map { Cell($0) }
        ?? stateCell(group.isOnlyVotedFor ? .witness : group.state, of: report.node, in: group),
      group.isOnlyVotedFor ? .none : priorityCell(group.effectivePriority, of: group.priority),
      Cell((report.time - group.since).readable),
      safety
    )
    for address in addresses.dropFirst() { table.add(.empty, .empty, .empty, Cell(address)) }
    if explains { addReason(for: group, in: report, to: &table) }
    if verbose, let note = group.lastServedNote(at: report.time, \.readable) { table.note("↳ \(note)") }
    addMoves(of: group, in: report, to: &table)
  }
  return table
}

/// Adds the reason for the reporting node's state.
func addReason(for group: GroupReport, in report: StatusReport, to table: inout Table) {
  // No reason is shown for serving an anycast group, since that is the normal state.
  guard !group.reason.isEmpty, !group.isOnlyVotedFor, group.otherRole(of: report.node) == nil,
    !(group.isAnycast && group.state == .master)
  else { return }
  table.note("↳ \(report.plain(group.reason, about: group))")
}

/// Adds the moves that are under way or held back, and the state of the cloud.
func addMoves(of group: GroupReport, in report: StatusReport, to table: inout Table) {
  for note in group.moveNotes { table.note("↳ \(note)") }
  if let note = group.providerNote(on: report.node) { table.note("↳ \(note)") }
}

private func roleCells(_ group: GroupReport) -> (master: Cell, standby: Cell, safety: Cell) {
  let list: ([String]) -> String = { $0.isEmpty ? "none" : $0.joined(separator: ", ") }
  let style: Style = group.master == nil ? .bad : .good
  if group.isAnycast { return (Cell("anycast: \(list(group.servers))", style), .none, .none) }
  let ready: [String] = group.standbyNames
  return (
    Cell(group.master ?? "none", style), Cell(list(ready), ready.isEmpty ? .warning : .plain),
    Cell(group.safety.rawValue)
  )
}

func stateCell(_ state: GroupReport.State, of node: String, in group: GroupReport) -> Cell {
  Cell(group.role(for: state, of: node), state.style)
}

extension GroupReport.State {
  fileprivate var style: Style {
    switch self {
    case .initial: .faint
    case .backup, .witness: .plain
    case .master: .good
    case .fault: .bad
    }
  }
}

/// An effective priority, and the configured one where probes lowered it.
func priorityCell(_ effective: Int?, of configured: Int) -> Cell {
  guard let effective else { return Cell("\(configured)", .faint) }
  return effective == configured ? Cell("\(effective)") : Cell("\(effective) of \(configured)", .warning)
}

/// The probes of the reporting node.
func probeTable(_ groups: [GroupReport], at time: Timestamp, namesGroup: Bool, verbose: Bool) -> Table {
  var table = Table(
    "PROBE",
    namesGroup ? "GROUP" : "KIND",
    "STATE",
    "RESULT",
    ">LATENCY",
    "ON FAILURE",
    "FOR",
    "TARGET"
  )
  if !verbose, groups.allSatisfy({ $0.probes.allSatisfy { $0.verdict == .passing && $0.caveat == nil } }) {
    table.hide("RESULT", "LATENCY", "ON FAILURE")
  }
  for group in groups {
    for probe in group.probes {
      table.add(
        Cell(probe.name, .title),
        Cell(namesGroup ? group.name : probe.kind.rawValue),
        verdictCell(of: probe),
        probe.lastOutcome.map { Cell($0.rawValue, $0 == .passed ? .plain : .bad) } ?? .none,
        probe.latencyMicroseconds.map { Cell(Duration.microseconds($0).readable) } ?? .none,
        Cell(probe.consequence.rawValue),
        probe.since.map { Cell((time - $0).readable) } ?? .none,
        Cell(probe.target)
      )
      addNotes(on: probe, at: time, to: &table)
    }
  }
  return table
}

/// Adds a probe's hold-down and the results of remote checks.
func addNotes(on probe: ProbeReport, at time: Timestamp, to table: inout Table) {
  if let end = probe.heldDownUntil {
    table.note("↳ flapping: held down until \(end), \((end - time).readable) from now", .warning)
  }
  guard let peers = probe.peers else { return }
  let found = peers.found.map { "probed from \($0.node): \($0.outcome)" }
  let counts = "so it counts as \(peers.verdict.rawValue) (peers: \(peers.rule))"
  let belief = peers.verdict == probe.verdict ? [] : [counts]
  let isHealthy = peers.verdict == .passing && belief.isEmpty && peers.found.allSatisfy { $0.outcome == .passed }
  table.note("↳ " + (found + belief).joined(separator: ", "), isHealthy ? .faint : .warning)
}

func verdictCell(of probe: ProbeReport) -> Cell {
  probe.caveat.map { Cell($0, .warning) } ?? verdictCell(probe.verdict)
}

func verdictCell(_ verdict: ProbeReport.Verdict) -> Cell {
  switch verdict {
  case .passing: Cell("passing", .good)
  case .failing: Cell("failing", .bad)
  case .unknown: Cell("unknown", .faint)
  }
}
