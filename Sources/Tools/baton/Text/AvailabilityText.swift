// How availability reads: one number first, then what is left of the budget, then every outage.

import Base
import Control

func availabilityText(_ report: AvailabilityReport, on canvas: Canvas) -> String {
  guard let availability = report.availability else {
    return "\(canvas.paint(report.group, .title)): no data since \(report.from)\n"
  }
  let isMissed = report.budgetSeconds.map { $0 < 0 } ?? false
  let share = canvas.paint(percentText(availability), isMissed ? .bad : .good)
  let known = Duration.seconds(report.servedSeconds + report.unservedSeconds).readable
  var lines = ["\(canvas.paint(report.group, .title)): \(share) available over \(known)"]
  lines += gapLines(report).map { canvas.paint("  \($0)", .faint) }
  if let target = report.target, let budget = report.budgetSeconds {
    let rest = Duration.seconds(budget.magnitude).readable
    let text =
      isMissed ? "error budget exceeded by \(rest)" : "\(rest) of error budget left"
    lines.append("  \(canvas.paint("target \(percentText(target)): \(text)", isMissed ? .bad : .plain))")
  }
  if let count = report.hiccups?.count, count > 0 {
    lines.append("  \(counted(count, "hiccup")) ridden through: the master came back and kept its connections")
  }
  guard !report.outages.isEmpty else { return (lines + ["  no outages", ""]).joined(separator: "\n") }
  let lengths = report.outages.map(\.seconds).sorted()
  let total = Duration.seconds(report.unservedSeconds).readable
  let most = Duration.seconds(lengths[lengths.count - 1]).readable
  let median = Duration.seconds(lengths[lengths.count / 2]).readable
  lines.append(
    lengths.count == 1
      ? "  1 outage of \(total)"
      : "  \(lengths.count) outages, \(total) in total, \(lengths.count > 2 ? "median \(median), " : "")longest \(most)"
  )
  var table = Table("START", ">DURATION", "", "ORIGIN", "CAUSE")
  for outage in report.outages {
    table.add(
      Cell("\(outage.from)"),
      Cell(Duration.seconds(outage.seconds).readable, outage.isHandover ? .plain : .warning),
      outage.until == nil
        ? Cell("ongoing", .bad) : Cell(outage.planned ? "planned" : outage.riddenThrough == true ? "hiccup" : ""),
      Cell(outage.origin == "people" ? "operator" : outage.origin, outage.origin == "unknown" ? .faint : .plain),
      Cell(outage.cause)
    )
  }
  return (lines + [""] + table.lines(on: canvas).map { "  \($0)" } + [""]).joined(separator: "\n")
}

/// The periods that the journals do not cover: the time before they begin, and the sum of the others.
private func gapLines(_ report: AvailabilityReport) -> [String] {
  guard report.unknownSeconds >= 1 else { return [] }
  guard let first = report.gaps.first, first.from <= report.from else {
    return ["no data for \(Duration.seconds(report.unknownSeconds).readable)"]
  }
  let rest: Double = report.unknownSeconds - (first.until - first.from).inSeconds
  return ["no data before \(first.until)" + (rest >= 1 ? ", and for \(Duration.seconds(rest).readable) since" : "")]
}
