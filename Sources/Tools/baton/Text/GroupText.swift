// Formats a group's details and history, events, and the results of commands.

import Base
import Control

func groupText(
  _ group: GroupReport,
  in report: StatusReport,
  outage: OutageHeadline? = nil,
  verbose: Bool = false,
  on canvas: Canvas
) -> String {
  // The local state names a fault already.
  let own: [Finding] = group.findings(on: report.node).filter { !$0.isFault }
  let findings: [Finding] = (report.findings.filter(\.groups.isEmpty) + (outage?.remaining(own) ?? own)).merged
  var blocks = [groupHeadline(group, in: report, outage, findings, verbose: verbose, canvas)]
  if !group.virtualAddresses.isEmpty {
    blocks.append(addressTable(group, on: report.node).lines(on: canvas))
  }
  if let provider = group.provider { blocks.append(providerTable(provider, at: report.time).lines(on: canvas)) }
  blocks.append(standingTable(group, on: report.node, verbose: verbose).lines(on: canvas))
  if group.usesBGP, report.bgp != nil { blocks.append(sessionTable(report, verbose: verbose).lines(on: canvas)) }
  if let votes = group.votes { blocks.append(voteTable(votes, in: report).lines(on: canvas)) }
  let probes = probeTable([group], at: report.time, namesGroup: false, verbose: true)
  if !probes.isEmpty { blocks.append(probes.lines(on: canvas)) }
  if let hooks = group.hooks { blocks.append(hookTable(hooks, at: report.time).lines(on: canvas)) }
  return paragraphs(blocks + [notices(among: findings, of: report, verbose: verbose, \.text)])
}

private func groupHeadline(
  _ group: GroupReport,
  in report: StatusReport,
  _ outage: OutageHeadline?,
  _ findings: [Finding],
  verbose: Bool,
  _ canvas: Canvas
) -> [String] {
  let holder: String = group.holder.prefix + canvas.paint(group.holder.subject, group.master == nil ? .bad : .good)
  let term: String = group.isAnycast ? "" : "\(group.master == report.node ? " (local)" : ""), term \(group.term)"
  let state: String = report.plainState(in: group, for: (report.time - group.since).readable)
  let isFault: Bool = group.state == .fault && group.otherRole(of: report.node) == nil
  // The causes of a critical state follow among the findings.
  let verdict: [String] = outage?.lines ?? Array(report.criticalLines(of: group).prefix(1))
  var lines: [String] = verdict.map { canvas.paint($0, .bad) }
  lines += [group].obstacleLines
  lines += [
    "\(canvas.paint(group.name, .title)): \(holder)\(term)", canvas.paint(state, isFault ? .bad : .plain),
  ]
  lines += findings.filter { $0.severity > .notice }.map { canvas.paint($0.text, $0.style) }
  lines += group.moveNotes
  if let note = group.providerNote(on: report.node) { lines.append(note) }
  if let port: HealthPortReport = group.healthPort { lines.append(port.note(on: report.node)) }
  if verbose, let note = group.connections?.note {
    lines.append(canvas.paint("\(report.node) has \(note) \(report.sinceStart)", .faint))
  }
  guard verbose, !group.isAnycast else { return lines }
  if let note = group.lastServedNote(at: report.time, \.readable) { lines.append(canvas.paint(note, .faint)) }
  if let connections = group.connections {
    lines.append(canvas.paint("\(counted(connections.listed, "connection")) listed, to be reset after a move", .faint))
  }
  let preempt: String = group.preempt ? "on (fails back to a higher-ranked node)" : "off (no automatic failback)"
  let safety =
    group.safety == .quorum
    ? "quorum (a master needs a majority)" : "\(group.safety) (a partition can cause split brain)"
  lines.append(canvas.paint("safety: \(safety); preempt: \(preempt)", .faint))
  return lines
}

extension StatusReport {
  fileprivate func criticalLines(of group: GroupReport) -> [String] {
    var single: StatusReport = self
    single.groups = [group]
    return Headline(single).criticalLines
  }
}

private func addressTable(_ group: GroupReport, on node: String) -> Table {
  var table = Table("VIP", "INTERFACE", "LOCAL")
  for address in group.listedAddresses {
    let here =
      switch group.presence(of: address, on: node) {
      case .expected where address.present && address.announced != nil:
        address.announced == true ? Cell("present, announced", .good) : Cell("present, not announced", .bad)
      case .expected: address.present ? Cell("present", .good) : Cell("absent", .faint)
      case .missing: Cell("missing", .bad)
      case .draining: Cell("draining")
      case .stray: Cell("present though not master", .bad)
      }
    let interface = address.interface + (address.virtualMAC.map { " as \($0)" } ?? "")
    table.add(Cell("\(address.address)/\(address.prefixLength)", .title), Cell(interface), here)
  }
  return table
}

private func providerTable(_ provider: ProviderReport, at now: Timestamp) -> Table {
  var table = Table("CLOUD ADDRESS", "POINTS", "CREDENTIALS", ">REPAIRS", "NOW")
  let age: (Timestamp?) -> String = { $0.map { ", \((now - $0).readable) ago" } ?? "" }
  let view: String = (provider.holder.map { "at \($0)" } ?? provider.view.rawValue) + age(provider.seen)
  let isGood: Bool = provider.credentials == .good
  let credentials: String = provider.credentials.rawValue + (isGood ? age(provider.checked) : "")
  table.add(
    Cell(provider.addresses.first ?? "", .title),
    provider.view == .unknown ? .none : Cell(view, provider.view == .here ? .good : .bad),
    Cell(credentials, isGood ? .good : provider.credentials == .refused ? .bad : .faint),
    Cell("\(provider.repairs)"),
    provider.running.map { Cell("\($0) runs") } ?? .none
  )
  for address in provider.addresses.dropFirst() { table.add(Cell(address, .title)) }
  return table
}

private func standingTable(_ group: GroupReport, on here: String, verbose: Bool) -> Table {
  var table = Table("NODE", "STATE", "PRIORITY", "ELIGIBLE", ">TERM", "PROBES")
  if !verbose {
    if group.isAnycast || group.nodes.allSatisfy({ $0.term ?? group.term == group.term }) { table.hide("TERM") }
    if group.nodes.allSatisfy(\.probes.isEmpty) { table.hide("PROBES") }
  }
  for node in group.nodes {
    let failing = group.outcomes(of: node, on: here).filter { $0.outcome != .passed }
    let probes =
      node.probes.isEmpty
      ? Cell.none
      : failing.isEmpty
        ? Cell("all passed")
        : Cell(outcomesText(failing), .warning)
    table.add(
      Cell(node.node, .title),
      node.otherRole.map { Cell($0.rawValue) } ?? node.state.map { stateCell($0, of: node.node, in: group) }
        ?? Cell("unreachable", .faint),
      priorityCell(node.effectivePriority, of: node.priority),
      node.awaitsHandover == true
        ? Cell("by handover") : node.eligible.map { eligibilityCell($0, lacking: node.lacking ?? 0) } ?? .none,
      node.term.map { Cell("\($0)") } ?? .none,
      node.state == nil ? .none : probes
    )
    if node.state != nil, node.otherRole == nil, let reason = node.noStandbyReason {
      table.note("↳ \(group.unfitLabel): \(reason)", .warning)
    }
    addFindings(node.found, to: &table)
  }
  return table
}

private func voteTable(_ votes: VoteReport, in report: StatusReport) -> Table {
  var table = Table("VOTER", "VOTE", "EXPIRES IN")
  table.add(Cell(report.node, .title), Cell(votes.promisedTo.map { "for \($0)" } ?? "none"), Cell.none)
  for voter in votes.others {
    let vote =
      switch voter.answer {
      case .granted: Cell("for \(report.node)", .good)
      case .withheld where report.isOfWitness: Cell("reachable")
      case .withheld: Cell("not for \(report.node)")
      case .unaware: Cell("not configured as a voter", .warning)
      case .silent: Cell("unreachable", .bad)
      }
    let rest = voter.remainingMilliseconds.map { Duration.microseconds(Int64($0 * 1000)).readable }
    table.add(Cell(voter.node, .title), vote, rest.map { Cell($0) } ?? .none)
  }
  if let arbiter = votes.arbiter {
    let vote =
      switch arbiter.answer {
      case _ where arbiter.problem != nil: Cell("unreachable", .bad)
      case .notAsked: Cell("not needed")
      case .awaited: Cell("requested", .warning)
      case .withheld: Cell("for \(arbiter.holder ?? "another node")")
      case .granted: Cell("for \(report.node)", .good)
      }
    let rest = arbiter.remainingMilliseconds.map { Duration.microseconds(Int64($0 * 1000)).readable }
    table.add(Cell("etcd", .title), vote, rest.map { Cell($0) } ?? .none)
    if let endpoint = arbiter.endpoint {
      let latency = arbiter.latencyMicroseconds.map { " in \(Duration.microseconds($0).readable)" } ?? ""
      table.note("↳ \(endpoint): \(arbiter.problem ?? "responded\(latency)")", arbiter.problem == nil ? .faint : .bad)
    }
  }
  return table
}

private func eligibilityCell(_ isEligible: Bool, lacking: Int) -> Cell {
  guard isEligible else { return Cell("no", .bad) }
  return lacking == 0 ? Cell("yes", .good) : Cell("yes, \(counted(lacking, "VIP")) unavailable", .warning)
}

private func hookTable(_ hooks: [HookReport], at now: Timestamp) -> Table {
  var table = Table("HOOK", "LAST RUN", ">AGO", ">TOOK", "NOW")
  for hook in hooks {
    let running = hook.runningSince.map { "running for \((now - $0).readable)" }
    let waiting = hook.waiting > 0 ? "\(hook.waiting) waiting" : nil
    let present = [running, waiting].compactMap { $0 }.joined(separator: ", ")
    table.add(
      Cell(hook.name, .title),
      hook.last.map { Cell($0.result, $0.succeeded ? .good : .bad) } ?? Cell("never", .faint),
      hook.last.map { Cell((now - $0.time).readable) } ?? .none,
      hook.last.map { Cell(Duration.milliseconds($0.tookMilliseconds).readable) } ?? .none,
      present.isEmpty ? .none : Cell(present)
    )
  }
  return table
}

/// The obstacles or the last move, and then the events of that move.
///
/// - Parameter status: Tells whether the group is in a critical state, and whether its master was elected at start.
func whyText(_ report: WhyReport, outage: OutageHeadline? = nil, status: StatusReport? = nil, on canvas: Canvas)
  -> String
{
  let headline: String = status?.plain(report.headline, about: report.group) ?? report.headline
  let obstacles: [String] = [report.group].obstacleLines
  let verdict: [String] = outage?.lines ?? status?.criticalLines(of: report.group) ?? []
  var lines: [String] = verdict.map { canvas.paint($0, .bad) }
  lines += obstacles.isEmpty ? [canvas.paint(headline, .title)] : obstacles
  lines += report.notes.map(\.withPlainStates)
  let events: [EventRecord] = report.sinceLastMove
  var table = Table("TIME", "EVENT")
  for event in events {
    table.add(Cell(canvas.stamp(event.time, at: report.time), .faint), Cell(event.plainMessage, event.level.style))
  }
  if !events.isEmpty { lines += [""] + table.lines(on: canvas) }
  if events.count < report.transitions.count {
    lines.append(canvas.paint("`baton events` lists earlier events.", .faint))
  }
  return lines.joined(separator: "\n") + "\n"
}

/// One event, which has one line in a pipe; its message names the group.
func eventText(_ event: EventRecord, at now: Timestamp = .now, on canvas: Canvas) -> String {
  let level = event.level.rawValue
  let head = "\(canvas.stamp(event.time, at: now))  \(level)\(String(repeating: " ", count: max(7 - level.count, 0)))  "
  let line: String = canvas.paint(head, .faint) + canvas.paint(event.plainMessage, event.level.style)
  let lines: [String]? = canvas.width.map {
    brokenLines(line, within: $0, indent: head.count + 32 <= $0 ? head.count : 2)
  }
  return (lines?.joined(separator: "\n") ?? line) + "\n"
}

extension Canvas {
  /// A terminal has no room to spare for today's date.
  fileprivate func stamp(_ time: Timestamp, at now: Timestamp) -> String {
    let today: String = "\(now.description.prefix { $0 != "T" })T"
    return width == nil ? time.description : String(time.description.trimmingPrefix(today))
  }
}

func handoverText(_ report: HandoverReport) -> String {
  let took = Duration.microseconds(report.tookMicroseconds).readable
  guard report.from != report.to else { return "\(report.to) is master of \(report.group), term \(report.term)\n" }
  let source = report.from.map { " from \($0)" } ?? ""
  return "\(report.group) moved\(source) to \(report.to) in \(took), term \(report.term)\n"
}

func maintenanceText(_ outcome: MaintenanceOutcome, at now: Timestamp) -> String {
  let end: String = outcome.maintenance.endText(at: now)
  var lines = ["\(outcome.node) is \(outcome.maintenance.on ? "in maintenance \(end)" : "no longer in maintenance")"]
  if outcome.maintenance.on, !outcome.stillHeld.isEmpty {
    lines.append("still master, because no other node can take over: \(outcome.stillHeld.joined(separator: ", "))")
  }
  lines += outcome.obstacles ?? []
  if let problem = outcome.stateProblem { lines.append(unsavedWarning(problem)) }
  return lines.joined(separator: "\n") + "\n"
}

func unsavedWarning(_ problem: String) -> String { "warning: this may not survive a restart: \(problem)" }

extension EventRecord.Level {
  /// The style for a message of this level.
  fileprivate var style: Style {
    switch self {
    case .debug: .faint
    case .info, .notice: .plain
    case .warning: .warning
    case .error: .bad
    }
  }
}
