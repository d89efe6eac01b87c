// Formats availability: the overall figure, the remaining budget, and then every outage.

import Base
import Control

func availabilityText(_ report: AvailabilityReport, on canvas: Canvas) -> String {
  guard let percentage = report.shareText else {
    return "\(canvas.paint(report.group, .title)): no data since \(report.from)\n"
  }
  let isMissed = report.budgetSeconds.map { $0 < 0 } ?? false
  let share = canvas.paint(percentage, isMissed ? .bad : report.reservation.isEmpty ? .good : .warning)
  let known = Duration.seconds(report.servedSeconds + report.unservedSeconds).readable
  var lines = ["\(canvas.paint(report.group, .title)): \(share) available over \(known)\(report.reservation)"]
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
  let real: [AvailabilityReport.Outage] = report.outages.filter { $0.drill != true }
  let drilled: [AvailabilityReport.Outage] = report.outages.filter { $0.drill == true }
  lines += outageLines(real, label: drilled.isEmpty ? "" : "outside drills: ", on: canvas)
  if !drilled.isEmpty { lines += [""] + outageLines(drilled, label: "in drills: ", on: canvas) }
  lines += uncertainLines(report.uncertain ?? [], on: canvas)
  return lines.joined(separator: "\n") + "\n"
}

private func uncertainLines(_ periods: [UncertainPeriod], on canvas: Canvas) -> [String] {
  guard !periods.isEmpty else { return [] }
  var table = Table("START", ">DURATION", "", "CAUSE")
  for period in periods {
    table.add(
      Cell("\(period.from)"),
      Cell(Duration.seconds(period.seconds).readable, .warning),
      Cell(period.until == nil ? "ongoing" : "", .warning),
      Cell(period.cause)
    )
  }
  let heading = "  \(counted(periods.count, "uncertain period")), in which clients may not have been served"
  return ["", heading, ""] + table.lines(on: canvas.narrowed(by: 2)).map { "  \($0)" }
}

private func originText(_ outage: AvailabilityReport.Outage) -> String {
  switch outage.origin {
  case .people: "operator"
  case .software where outage.planned: "automatic"
  default: outage.origin.rawValue
  }
}

/// A summary of some outages, and their table.
private func outageLines(_ outages: [AvailabilityReport.Outage], label: String = "", on canvas: Canvas) -> [String] {
  guard !outages.isEmpty else { return ["  \(label)no outages"] }
  let lengths: [Double] = outages.map(\.seconds).sorted()
  let total: String = Duration.seconds(lengths.reduce(0, +)).readable
  let most: String = Duration.seconds(lengths[lengths.count - 1]).readable
  let median: String = Duration.seconds(lengths[lengths.count / 2]).readable
  let summary: String =
    lengths.count == 1
    ? "1 outage of \(total)"
    : "\(lengths.count) outages, \(total) in total, \(lengths.count > 2 ? "median \(median), " : "")longest \(most)"
  var table = Table("START", ">DURATION", "", "ORIGIN", "CAUSE")
  for outage in outages {
    table.add(
      Cell("\(outage.from)"),
      Cell(Duration.seconds(outage.seconds).readable, outage.isHandover || outage.drill == true ? .plain : .warning),
      outage.until == nil
        ? Cell("ongoing", .bad) : Cell(outage.planned ? "planned" : outage.riddenThrough == true ? "hiccup" : ""),
      Cell(originText(outage), outage.origin == .unknown ? .faint : .plain),
      Cell(outage.cause)
    )
  }
  return ["  \(label)\(summary)", ""] + table.lines(on: canvas.narrowed(by: 2)).map { "  \($0)" }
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
