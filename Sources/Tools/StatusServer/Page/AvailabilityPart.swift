// For how much of the time a group was answered for: a number for the last month, a strip with its scale, and the
// last outages in words.

import Base
import Control

/// Shows how a group was answered for.
struct AvailabilityPart {
  private let report: AvailabilityReport

  /// How many outages are listed.
  private static let listed: Int = 3
  /// The least width of a bar, in percent of the strip.
  private static let least: Double = 0.5

  /// What the strip shows: the shortest of these that has all that is known, so that a new cluster's is not all grey.
  private static let scales: [(seconds: Double, labels: [String])] = [
    (900, ["15 min", "10 min", "5 min"]), (3_600, ["1 h", "40 min", "20 min"]), (86_400, ["24 h", "16 h", "8 h"]),
    (30 * 86_400, ["30 d", "20 d", "10 d"]),
  ]
  private let scale: (seconds: Double, labels: [String])

  init(_ report: AvailabilityReport) {
    self.report = report
    let start: Timestamp = report.gaps.reduce(report.from) { $1.from <= $0 ? max($0, $1.until) : $0 }
    scale = Self.scales.first { (report.until - start).inSeconds <= $0.seconds } ?? Self.scales[Self.scales.count - 1]
  }

  var html: HTML {
    guard let share = report.shareText else { return "" }
    let key: HTML = uncertain.isEmpty ? "" : "<span class=\"uncertain\">uncertain</span> "
    return """
      <div class="share"><p><b>\(share)</b> available over \(span)\(report.reservation)\(budget)</p>\(strip)\
      <p class="legend"><span class="served">served</span> <span class="unserved">outage</span> \(key)\
      <span class="handover">handover\(drilled.isEmpty ? "" : " or drill")</span> <span class="unknown">no data</span></p>\(outages)</div>
      """
  }

  private var uncertain: [UncertainPeriod] { report.uncertain ?? [] }
  private var drilled: [AvailabilityReport.Outage] { report.outages.filter { $0.drill == true } }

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
    let start: Timestamp = report.until + .seconds(-scale.seconds)
    let gaps: [HTML] = report.gaps.filter { $0.until > start }.map { bar("unknown", $0.from, $0.until, least: 0) }
    let doubts: [HTML] = uncertain.suffix(500).map {
      bar("uncertain", $0.from, $0.until ?? report.until, least: Self.least)
    }
    let shown = report.outages.suffix(500)
    let isIntended: (AvailabilityReport.Outage) -> Bool = { $0.isHandover || $0.drill == true }
    // Outages are drawn last, so that no failback covers one.
    let bars: [HTML] = (shown.filter(isIntended) + shown.filter { !isIntended($0) }).map {
      bar(isIntended($0) ? "handover" : "unserved", $0.from, $0.until ?? report.until, least: Self.least)
    }
    let ticks: [HTML] = zip(["0", "33.3", "66.7", "100"], scale.labels.map { "\($0) ago" } + ["now"]).map { x, label in
      let anchor: String = x == "0" ? "start" : x == "100" ? "end" : "middle"
      return """
        <line x1="\(x)%" x2="\(x)%" y1="14" y2="19"/><text x="\(x)%" y="32" text-anchor="\(anchor)">\(label)</text>
        """
    }
    return """
      <svg role="img" aria-label="The last \(scale.labels[0]): \(counted(report.outages.count { !$0.isHandover }, "outage"))">\
      <rect class="served" width="100%" height="14"/>\(gaps)\(doubts)\(bars)\(ticks)</svg>
      """
  }

  private func bar(_ kind: String, _ from: Timestamp, _ until: Timestamp, least: Double) -> HTML {
    let place = { (time: Timestamp) -> Double in max(0, 100 - (report.until - time).inSeconds / scale.seconds * 100) }
    let percent = { (value: Double) -> String in "\((value * 100).rounded() / 100)%" }
    let (x, width): (Double, Double) = (min(place(from), 100 - least), max(least, place(until) - place(from)))
    return "<rect class=\"\(kind)\" x=\"\(percent(x))\" width=\"\(percent(width))\" height=\"14\"/>"
  }

  /// In words, because a finger cannot hover over a bar.
  private var outages: HTML {
    let real: [AvailabilityReport.Outage] = report.outages.filter { $0.drill != true }
    var items: [HTML] = real.suffix(Self.listed).reversed().map { outage in
      // The headline has the length so far, and is more recent than this report.
      if outage.until == nil { return "<li>\(timeElement(outage.from)) ongoing outage: \(outage.cause)</li>" }
      let length: String = Duration.seconds(outage.seconds).readable
      let kind: String = outage.isHandover ? "handover in" : "outage of"
      return "<li>\(timeElement(outage.from)) \(kind) \(length): \(outage.cause)</li>"
    }
    let more: Int = real.count - items.count
    if more > 0 { items.append("<li>and \(more) earlier; <code>baton report</code> lists them</li>") }
    if let last = uncertain.last {
      let length: String = Duration.seconds(last.seconds).readable
      items.append("<li>\(timeElement(last.from)) may have been down for \(length): \(last.cause)</li>")
    }
    if let last = drilled.last {
      let total: String = Duration.seconds(drilled.map(\.seconds).reduce(0, +)).readable
      let count: String = counted(drilled.count, "outage")
      items.append("<li>\(timeElement(last.from)) last drill; \(count) in drills, \(total) in total</li>")
    }
    return items.isEmpty ? "" : "<ul class=\"outages\">\(items)</ul>"
  }
}
