// For how much of the time a group was answered for: a number for the last month, and a strip for the last day.

import Base
import Control

/// Shows how a group was answered for.
struct AvailabilityPart {
  private let report: AvailabilityReport

  /// What the strip shows, in seconds, and the least that can be seen on it.
  private static let day = 86_400.0
  private static let least = 200.0

  init(_ report: AvailabilityReport) { self.report = report }

  var html: HTML {
    guard let share = report.availability else { return "" }
    return "<div class=\"share\"><p>\(percentText(share)) available over \(span)\(budget)</p>\(strip)</div>"
  }

  /// The month, or what is known of it where much is missing.
  private var span: String {
    let known = report.servedSeconds + report.unservedSeconds
    guard known < report.unknownSeconds * 10 else { return "the last month" }
    return "\(Duration.seconds(known.rounded(.up)).readable) (no data for the rest of the month)"
  }

  private var budget: String {
    guard let target = report.target, let budget = report.budgetSeconds else { return "" }
    let rest = Duration.seconds(budget.magnitude.rounded()).readable
    return "; target \(percentText(target)): "
      + (budget < 0 ? "error budget exceeded by \(rest)" : "\(rest) of error budget left")
  }

  private var strip: HTML {
    let start = report.until + .seconds(-Self.day)
    let gaps = report.gaps.filter { $0.until > start }.map { bar("unknown", $0.from, $0.until, "no data") }
    let outages = report.outages.filter { $0.until ?? report.until > start }
    let bars = outages.map { outage in
      bar(
        "unserved",
        outage.from,
        outage.until ?? report.until,
        "\(Duration.seconds(outage.seconds).readable): \(outage.cause)"
      )
    }
    let count = outages.isEmpty ? "no outage" : outages.count == 1 ? "one outage" : "\(outages.count) outages"
    return """
      <svg role="img" aria-label="The last 24 hours: \(count)" viewBox="0 0 \(Int(Self.day)) 10" preserveAspectRatio="none">\
      <rect class="served" width="\(Int(Self.day))" height="10"/>\(gaps)\(bars)</svg>
      """
  }

  private func bar(_ kind: String, _ from: Timestamp, _ until: Timestamp, _ title: String) -> HTML {
    let start = max(0, Self.day - (report.until - from).inSeconds)
    let width = max(Self.least, Self.day - (report.until - until).inSeconds - start)
    return """
      <rect class="\(kind)" x="\(Int(min(start, Self.day - Self.least)))" width="\(Int(width))" height="10">\
      <title>\(from): \(title)</title></rect>
      """
  }
}
