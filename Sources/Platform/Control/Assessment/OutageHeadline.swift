// The headline during an outage: which groups are down, for how long and why, in the terms of `baton report`.

import Base

package struct OutageHeadline {
  private struct Entry {
    let group: GroupReport
    /// Nil until the journal has the outage.
    let outage: AvailabilityReport.Outage?

    /// Whether only failing probes suggest the outage, or the nodes that this one does not hear could have a master.
    var isUncertain: Bool {
      guard group.master == nil else { return outage == nil }
      guard let votes = group.votes else { return group.isCutOff }
      let silent: Int = votes.others.count { $0.answer == .silent }
      return silent + (votes.arbiter == nil ? 0 : 1) >= votes.majority
    }

    /// How the outage began, and why it lasts.
    var cause: String {
      let live: [GroupNodeReport] = group.nodes.filter { $0.state != nil }
      let failing: Set<String?> = Set(live.map { group.serviceFailure(on: $0)?.name })
      if outage == nil, group.master != nil, failing.count == 1, let probe = failing.first ?? nil {
        return "probe \(probe) fails on every live node"
      }
      let start: String? = outage?.cause ?? (group.master == nil ? group.servedText : nil)
      // The outage may have begun on another node than the one that needs the repair now.
      let failures: [String] = live.filter { $0.state == .master }.compactMap { member in
        let isNamed: Bool =
          group.serviceFailure(on: member).map {
            OutageCause.mentionsFailure(of: $0.name, on: member.node, in: start ?? "")
          } == true
        return isNamed ? nil : group.serviceFailureText(on: member)
      }
      let obstacles: [String] = live.filter { $0.standsByUnhealthy != true }.compactMap { member in
        member.noStandbyReason.map { "\(member.node) cannot take over: \($0)" }
      }
      return ([start].compactMap { $0 } + failures + obstacles).joined(separator: "; ")
    }
  }

  /// The most groups that are named.
  private static let limit = 3

  private let now: Timestamp
  private let down: [Entry]

  /// Nil while every group is served.
  package init?(_ groups: [GroupReport], at now: Timestamp, _ availability: [AvailabilityReport]) {
    self.now = now
    // The status is newer than the availability, so it decides when an outage is over.
    down = groups.filter(\.mayBeDown).compactMap { (group: GroupReport) -> Entry? in
      let outage = availability.first { $0.group == group.name }?.outages.last { $0.until == nil }
      let isDown: Bool = group.master == nil ? group.state != .initial : group.serviceFailsForClients
      return outage != nil || isDown ? Entry(group: group, outage: outage) : nil
    }
    if down.isEmpty { return nil }
  }

  package var groups: Set<String> { Set(down.map(\.group.name)) }

  /// `web is down`
  package var title: String { "\(names) \(isUncertain ? "may be" : down.count == 1 ? "is" : "are") down" }

  /// `web has been down for 40 s`, or the title if there is no single length.
  package var heading: String {
    guard down.count == 1, let outage = down[0].outage else { return title }
    return "\(names) \(isUncertain ? "may have" : "has") been down\(span(outage))"
  }

  /// The cause for each group that is named. The subject, `web for 40 s`, is nil if there is only one.
  package var causes: [(subject: String?, text: String)] {
    down.prefix(Self.limit).map { (down.count == 1 ? nil : $0.group.name + span($0.outage), $0.cause) }
  }

  /// The heading and the causes as plain text.
  package var lines: [String] {
    guard down.count > 1 else { return ["\(heading): \(down[0].cause)"] }
    return [heading] + causes.map { "  \($0.subject ?? ""): \($0.text)" }
  }

  /// The findings without those that repeat the headline, or forecast what has already happened.
  package func remaining(_ findings: [Finding]) -> [Finding] {
    let names = groups
    let repeated = Set(down.map(\.group.servedText))
    let stated = Set(causes.flatMap { $0.text.split(separator: "; ").map(String.init) })
    return findings.compactMap { finding in
      guard finding.isForecast || repeated.contains(finding.text) || stated.contains(finding.text) else {
        return finding
      }
      var rest: Finding = finding
      rest.groups.removeAll(where: names.contains)
      return rest.groups.isEmpty ? nil : rest
    }
  }

  private var names: String { abridged(down.map(\.group.name), to: Self.limit) }

  /// Whether the groups only may be down.
  package var isUncertain: Bool { down.allSatisfy(\.isUncertain) }

  private func span(_ outage: AvailabilityReport.Outage?) -> String {
    outage.map { " for \(coarse(now - $0.from))" } ?? ""
  }
}

extension GroupReport {
  /// Whether a node is not heard, and the others lack the link on which they could see it answer for the VIPs.
  fileprivate var isCutOff: Bool {
    nodes.contains { $0.state == nil }
      && nodes.allSatisfy { $0.state == nil || ["link down", "no carrier"].contains($0.noStandbyReason) }
  }

  /// Whether it lacks a master that is eligible and has its routes, or the service fails on its master.
  package var mayBeDown: Bool {
    guard unknownHolder == nil else { return false }
    return master == nil || serviceFailsForClients
      || !nodes.contains { $0.state == .master && $0.eligible == true && ($0.unrouted ?? 0) == 0 }
  }
}
