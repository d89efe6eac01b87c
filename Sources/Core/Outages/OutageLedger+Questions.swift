// Questions about the outages that are under way.

import Base

extension OutageLedger {
  /// Whether this node holds a group whose service fails here, or that has no route.
  package func isFailing(_ group: String) -> Bool {
    if case .here? = standings[group]?.holder { standings[group]?.outage != nil } else { false }
  }

  /// Whether this node holds a group, and has recorded no trouble of it.
  func isServing(_ group: String) -> Bool {
    if case .here? = standings[group]?.holder { !isFailing(group) && !isUncertain(group) } else { false }
  }

  /// Whether this node has recorded that a group's clients may not be served.
  package func isUncertain(_ group: String) -> Bool { uncertainties.open[group] != nil }

  /// The outages of the groups held here that are not over.
  package var ongoing: [MeasuredOutage] {
    let outages: [MeasuredOutage] = standings.compactMap { group, standing in
      guard let outage = standing.outage, isFailing(group) else { return nil }
      return MeasuredOutage(groups: [group], from: outage.since, until: nil, cause: outage.cause)
    }
    return outages + uncertainties.ongoing
  }

  /// Whether a peer may be the master of a group, as far as is known here.
  package func mayHold(_ group: String, _ peer: String) -> Bool {
    [.unknown, .node(peer)].contains(standings[group]?.holder ?? .unknown)
  }
}
