// Describes a link without answers, for the measurement of outages.

import Base
import Settings

/// A run of unanswered questions on a link on which a peer got answers.
package struct LinkSilence: Hashable, Sendable {
  package let interface: String
  /// From the first unanswered question to the latest.
  package let period: ClosedRange<Instant>
  /// Whether no client gets through. A link that is busy, or has no verdict yet, may still serve some.
  package var isCertain: Bool

  package init(interface: String, period: ClosedRange<Instant>, isCertain: Bool) {
    self.interface = interface
    self.period = period
    self.isCertain = isCertain
  }

  /// Returns the silence of each affected group. It is certain only if no client can reach any of the group's VIPs.
  package static func byGroup(_ links: [LinkSilence], in settings: ClusterSettings) -> [String: LinkSilence] {
    var all: [String: LinkSilence] = [:]
    for group in settings.groups {
      let own: [LinkSilence] = group.checkedAddresses.compactMap { vip in
        links.first { $0.interface == vip.interface }
      }
      guard var latest = own.max(by: { $0.period.lowerBound < $1.period.lowerBound }) else { continue }
      latest.isCertain = own.count(where: \.isCertain) == group.virtualAddresses.count
      all[group.name] = latest
    }
    return all
  }
}
