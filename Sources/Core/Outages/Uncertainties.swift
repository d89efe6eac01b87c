// A master can have signs of trouble that prove no outage. Such time is recorded apart, so that it passes neither as
// downtime nor as certain uptime.

import Base

/// The periods in which this master may not have served its clients.
struct Uncertainties {
  typealias Sign = (since: Instant, cause: OutageCause)

  /// The periods that are not over, by group.
  var open: [String: Sign] = [:]

  var ongoing: [MeasuredOutage] { open.map { Self.period($0.value, of: $0.key, until: nil) } }

  /// Takes a group's present sign of trouble, and returns the periods that end or begin with it.
  mutating func note(_ sign: Sign?, of group: String, at now: Instant) -> [MeasuredOutage] {
    guard open[group]?.cause != sign?.cause else { return [] }
    var news: [MeasuredOutage] = []
    if let former = open.removeValue(forKey: group) { news.append(Self.period(former, of: group, until: now)) }
    guard var sign else { return news }
    if !news.isEmpty { sign.since = now }
    open[group] = sign
    return news + [Self.period(sign, of: group, until: nil)]
  }

  private static func period(_ sign: Sign, of group: String, until: Instant?) -> MeasuredOutage {
    MeasuredOutage(groups: [group], from: sign.since, until: until, cause: sign.cause, isUncertain: true)
  }
}
