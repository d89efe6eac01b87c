// The page's headline during an outage: which groups are down, for how long and why, in the terms of `baton report`.

import Base
import Control

struct OutageHeadline {
  /// The most groups that are named.
  private static let limit: Int = 3

  private let now: Timestamp
  /// The outage is nil until the journal has it.
  private let down: [(group: GroupReport, outage: AvailabilityReport.Outage?)]

  /// Nil while every group is served.
  init?(_ status: StatusReport, _ availability: [AvailabilityReport]) {
    now = status.time
    // The status is newer than the availability, so it decides when an outage is over.
    down = status.groups.filter(\.mayBeDown).compactMap { group in
      let outage = availability.first { $0.group == group.name }?.outages.last { $0.until == nil }
      return outage != nil || group.master == nil && group.state != .initial ? (group, outage) : nil
    }
    if down.isEmpty { return nil }
  }

  var groups: Set<String> { Set(down.map(\.group.name)) }

  /// `web is down`
  var title: String { "\(names) \(isUncertain ? "may be" : down.count == 1 ? "is" : "are") down" }

  var html: HTML {
    guard down.count == 1, let only = down.first else {
      let lines: [HTML] = down.prefix(Self.limit).map { group, outage in
        "<p class=\"cause\"><b>\(group.name)\(span(outage)):</b> \(cause(group, outage))</p>"
      }
      return "<h1>\(title)</h1>\(lines)"
    }
    let heading: String = "\(names) \(isUncertain ? "may have" : "has") been down\(span(only.outage))"
    return "<h1>\(only.outage == nil ? title : heading)</h1><p class=\"cause\">\(cause(only.group, only.outage))</p>"
  }

  /// The findings without those that repeat the headline, or forecast what has already happened.
  func remaining(_ findings: [Finding]) -> [Finding] {
    let (names, repeated) = (groups, Set(down.map(\.group.servedText)))
    return findings.compactMap { finding in
      let isForecast: Bool = finding.severity == .exposed && finding.text.hasPrefix("if ")
      guard isForecast || repeated.contains(finding.text) else { return finding }
      var rest: Finding = finding
      rest.groups.removeAll(where: names.contains)
      return rest.groups.isEmpty ? nil : rest
    }
  }

  private var names: String { abridged(down.map(\.group.name), to: Self.limit) }

  /// Whether the voters that this node does not hear could have a master among them.
  private var isUncertain: Bool {
    down.allSatisfy { group, _ in
      guard group.master == nil, let votes = group.votes else { return false }
      let silent: Int = votes.others.count { $0.answer == .silent }
      return silent + (votes.arbiter == nil ? 0 : 1) >= votes.majority
    }
  }

  private func span(_ outage: AvailabilityReport.Outage?) -> String {
    outage.map { " for \(coarse(now - $0.from))" } ?? ""
  }

  /// How the outage began, and why it lasts.
  private func cause(_ group: GroupReport, _ outage: AvailabilityReport.Outage?) -> String {
    let obstacles: [String] = group.nodes.filter { $0.state != nil }.compactMap { member in
      member.noStandbyReason.map { "\(member.node) cannot take over: \($0)" }
    }
    return ([outage?.cause ?? group.servedText] + obstacles).joined(separator: "; ")
  }
}

extension GroupReport {
  /// Whether it lacks a master that is eligible and has its routes.
  var mayBeDown: Bool {
    master == nil || !nodes.contains { $0.state == .master && $0.eligible == true && ($0.unrouted ?? 0) == 0 }
  }
}
