// Formats probes: a line for each with a sparkline of its recent attempts, and one attempt step by step.

import Base
import Control

func probesText(_ report: ProbesReport, on canvas: Canvas) -> String {
  guard !report.groups.isEmpty else { return "no probes are configured\n" }
  var table = Table("PROBE", "GROUP", "KIND", "STATE", ">LATENCY", ">FAILED", "LAST 60", "RESULT")
  for group in report.groups {
    for (probe, history) in zip(group.probes, group.histories) {
      table.add(
        Cell(probe.name, .title),
        Cell(group.name),
        Cell(probe.kind.rawValue),
        verdictCell(of: probe),
        tookCell(history),
        Cell("\(history.failures) of \(history.attempts)", history.failures == 0 ? .plain : .warning),
        Cell(sparkline(history)),
        probe.lastOutcome.map { Cell($0.rawValue, $0 == .passed ? .plain : .bad) } ?? .none
      )
      if let excuse = probe.excuseText(on: report.node) { table.note("↳ \(excuse)", .warning) }
      if let warning = probe.warning { table.note("↳ \(warning)", .warning) }
      addNotes(on: probe, at: report.time, to: &table)
    }
  }
  var blocks = [table.lines(on: canvas)]
  let others = nodesTable(report)
  if !others.isEmpty { blocks.append(others.lines(on: canvas)) }
  return paragraphs(blocks)
}

/// Adds what this node finds of the service on the node of the last row.
func addFindings(_ found: [PeerProbeReport]?, to table: inout Table) {
  guard let found else { return }
  let isHealthy = found.allSatisfy { $0.outcome == .passed }
  table.note("↳ probed from here: \(outcomesText(found))", isHealthy ? .faint : .warning)
}

/// Several probes' outcomes in one line.
func outcomesText(_ outcomes: some Sequence<PeerProbeReport>) -> String {
  outcomes.map { "\($0.name): \($0.outcome)" }.joined(separator: ", ")
}

/// What the other nodes say of their probes.
private func nodesTable(_ report: ProbesReport) -> Table {
  var table = Table("NODE", "GROUP", "PROBES")
  for group in report.groups {
    for node in group.nodes where node.node != report.node {
      let words = outcomesText(node.probes)
      let isHealthy = node.probes.allSatisfy { $0.outcome == .passed }
      table.add(
        Cell(node.node, .title),
        Cell(group.name),
        words.isEmpty ? Cell("unreachable", .faint) : Cell(words, isHealthy ? .plain : .warning)
      )
      addFindings(node.found, to: &table)
    }
  }
  return table
}

/// The median latency of the recent attempts.
private func tookCell(_ history: ProbeHistoryReport) -> Cell {
  let times = history.marks.compactMap(\.microseconds).sorted()
  guard !times.isEmpty else { return .none }
  return Cell(Duration.microseconds(times[times.count / 2]).readable)
}

/// One character for each recent attempt, oldest first.
func sparkline(_ history: ProbeHistoryReport) -> String {
  let bars: [Character] = ["▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"]
  let slowest = max(history.marks.compactMap(\.microseconds).max() ?? 1, 1)
  return String(
    history.marks.map { mark -> Character in
      guard let time = mark.microseconds else { return "×" }
      return bars[min(Int(time * Int64(bars.count) / (slowest + 1)), bars.count - 1)]
    }
  )
}

func trialText(_ report: ProbeTrialReport, on canvas: Canvas) -> String {
  var lines = [
    "\(canvas.paint("\(report.group)/\(report.probe)", .title)) (\(report.kind)): \(printable(report.target))"
  ]
  var table = Table(">AFTER", "STEP")
  for step in report.steps { table.add(Cell(Duration.microseconds(step.afterMicroseconds).readable), Cell(step.name)) }
  let took = Duration.microseconds(report.tookMicroseconds).readable
  table.add(Cell(took), Cell(report.outcome.rawValue, report.passed ? .good : .bad))
  lines += table.lines(on: canvas)
  return lines.joined(separator: "\n") + "\n"
}
