// A node is master before its kernel has added the VIPs. Clients wait until it has, and has announced them, so the
// outage that a move ends is held back and lengthened until then.

import Base

/// The groups whose new master does not answer for all VIPs yet.
struct Arrivals {
  private struct Arrival {
    let master: String
    let began: Instant
    /// The peer that has handed the group to this node, and so measures the outage.
    let giver: String?
    /// When that peer shut down, and so stopped measuring.
    var giverLeftAt: Instant?
    /// The latest time at which clients are known to have waited.
    var until: Instant
    var outages: [MeasuredOutage] = []
  }

  private var groups: [String: Arrival] = [:]
  private var followedAt = Instant(nanoseconds: 0)

  /// A shorter rest of an outage is not worth an event of its own.
  private static let shortestRest: Duration = .milliseconds(20)

  var isEmpty: Bool { groups.isEmpty }

  func master(of group: String) -> String? { groups[group]?.master }

  /// Takes a group's new master, and returns the outages that were held back for an earlier one.
  mutating func note(_ master: String, of group: String, from giver: String?, at now: Instant, isArriving: Bool)
    -> [MeasuredOutage]
  {
    let former: [MeasuredOutage] = end(group)
    if isArriving { groups[group] = Arrival(master: master, began: now, giver: giver, until: now) }
    return former
  }

  /// Holds an outage back if its group is arriving, and returns it otherwise.
  mutating func hold(_ outage: MeasuredOutage, of group: String) -> [MeasuredOutage] {
    // An outage without length withdraws the notice of its start.
    guard groups[group] != nil, outage.length != .zero else { return [outage] }
    groups[group]?.outages.append(outage)
    return []
  }

  /// Returns a group's outages, as long as they are known to have lasted.
  mutating func end(_ group: String, notAfter limit: Instant? = nil) -> [MeasuredOutage] {
    guard let arrival = groups.removeValue(forKey: group) else { return [] }
    let until: Instant = min(arrival.until, limit ?? arrival.until)
    var outages: [MeasuredOutage] = arrival.outages.map { outage in
      let end: Instant = max(outage.from + (outage.length ?? .zero), until)
      return MeasuredOutage(groups: [group], from: outage.from, until: end, cause: outage.cause)
    }
    if let giver = arrival.giver, let left = arrival.giverLeftAt, until - left > Self.shortestRest {
      outages.append(MeasuredOutage(groups: [group], from: arrival.began, until: until, cause: .shutdown(of: giver)))
    }
    return outages
  }

  mutating func endAll() -> [MeasuredOutage] { groups.keys.sorted().flatMap { end($0) } }

  /// Takes the news that a peer was last heard at `time`, and returns the outages of the groups that it was taking.
  mutating func lose(_ peer: String, at time: Instant, hasLeft: Bool) -> [MeasuredOutage] {
    for (group, arrival) in groups where hasLeft && arrival.giver == peer { groups[group]?.giverLeftAt = time }
    return groups.filter { $0.value.master == peer }.keys.sorted().flatMap { end($0, notAfter: time) }
  }

  /// Returns the outages of the groups that have arrived. See `OutageLedger.followArrivals`.
  mutating func follow(at now: Instant, lease: Duration, _ isArriving: OutageLedger.ArrivalTest) -> [MeasuredOutage] {
    // Looking at thousands of groups after each input would delay their move.
    let pause: Duration = min(.milliseconds(groups.count / 100), lease / 4)
    guard now - followedAt >= pause else { return [] }
    followedAt = now
    var over: [String] = []
    for (group, arrival) in groups {
      let hasStalled: Bool = now - arrival.until > lease
      if !hasStalled { groups[group]?.until = now }
      if hasStalled || !isArriving(group, arrival.master, arrival.began) { over.append(group) }
    }
    return over.sorted().flatMap { end($0) }
  }
}

extension OutageCause {
  static func shutdown(of node: String) -> OutageCause { OutageCause(.people, isPlanned: true, "\(node) shut down") }
}
