// How availability reads: one number first, then what is left of the budget, then every outage.

import Base
import Control

/// The text of a report on one group.
func availabilityText(_ report: AvailabilityReport, on canvas: Canvas) -> String {
  guard let availability = report.availability else {
    return "\(canvas.paint(report.group, .title)): nothing is known since \(report.from)\n"
  }
  let isMissed = report.budgetSeconds.map { $0 < 0 } ?? false
  let share = canvas.paint(percentText(availability), isMissed ? .bad : .good)
  let known = Duration.seconds(report.servedSeconds + report.unservedSeconds).readable
  var lines = ["\(canvas.paint(report.group, .title)) was answered for \(share) of \(known)"]
  if report.unknownSeconds >= 1 {
    let gap = Duration.seconds(report.unknownSeconds).readable
    lines.append(canvas.paint("  of \(gap) more nothing is known here", .faint))
  }
  if let target = report.target, let budget = report.budgetSeconds {
    let rest = Duration.seconds(budget.magnitude).readable
    let text =
      isMissed ? "\(rest) more than \(percentText(target)) allows" : "\(rest) are left of \(percentText(target))"
    lines.append("  \(canvas.paint(text, isMissed ? .bad : .plain))")
  }
  guard !report.outages.isEmpty else { return (lines + ["  no outages", ""]).joined(separator: "\n") }
  let lengths = report.outages.map(\.seconds).sorted()
  let total = Duration.seconds(report.unservedSeconds).readable
  let most = Duration.seconds(lengths[lengths.count - 1]).readable
  let median = Duration.seconds(lengths[lengths.count / 2]).readable
  lines.append(
    lengths.count == 1
      ? "  one outage of \(total)" : "  \(lengths.count) outages, \(total): median \(median), longest \(most)"
  )
  var table = Table("FROM", ">LASTED", "", "ORIGIN", "CAUSE")
  for outage in report.outages {
    table.add(
      Cell("\(outage.from)"),
      Cell(Duration.seconds(outage.seconds).readable, outage.planned ? .plain : .warning),
      outage.until == nil ? Cell("and lasts", .bad) : Cell(outage.planned ? "planned" : ""),
      Cell(outage.origin, outage.origin == "unknown" ? .faint : .plain),
      Cell(outage.cause)
    )
  }
  return (lines + [""] + table.lines(on: canvas).map { "  \($0)" } + [""]).joined(separator: "\n")
}
