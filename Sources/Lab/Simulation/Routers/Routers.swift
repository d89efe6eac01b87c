// The routers between clients and hosts, as one: it prefers the route with the highest term, follows every change after a delay, and keeps
// the routes of a silent host for the hold time.

import Base
import Election

/// The routers' table, and each host's BGP speaker.
struct Routers {
  struct BGPRoute: Equatable {
    /// Nil where all hosts are equal.
    let term: UInt64?
  }

  struct Speaker {
    /// What the agent wants announced.
    var routes: [VirtualAddress: BGPRoute] = [:]
    /// When it closes its session, unless the agent renews its lease.
    var leaseEnds: Int64 = .min
    /// The routers that refuse its session.
    var refusing: Set<Int> = []
    /// What its agent was told last.
    var count = BGPSessionCount()
    var isEstablished: Bool { count.established > 0 }
    /// What the routers have heard of it, and since when they hear nothing.
    fileprivate var sent: [VirtualAddress: BGPRoute] = [:]
    fileprivate var silentSince: Int64?
  }

  /// As long as FRR takes.
  static let delay: Duration = .milliseconds(60)
  static let holdTime: Duration = .seconds(90)

  var speakers: [Speaker]
  private var table: [[VirtualAddress: BGPRoute]]
  private var updates: [(at: Int64, host: Int, routes: [VirtualAddress: BGPRoute])] = []

  init(hosts: Int) {
    speakers = Array(repeating: Speaker(), count: hosts)
    table = Array(repeating: [:], count: hosts)
  }

  /// Takes what a host's speaker has sent, unless the host is silent.
  ///
  /// - Returns: When the table changes on that account, if it will.
  mutating func listen(to host: Int, isSilent: Bool, at now: Int64) -> Int64? {
    let former: Int64? = speakers[host].silentSince
    speakers[host].silentSince = isSilent ? former ?? now : nil
    if isSilent, now < (former ?? now) + Self.holdTime.nanoseconds {
      return former == nil ? now + Self.holdTime.nanoseconds : nil
    }
    let routes: [VirtualAddress: BGPRoute] = speakers[host].isEstablished && !isSilent ? speakers[host].routes : [:]
    guard routes != speakers[host].sent else { return nil }
    speakers[host].sent = routes
    updates.append((now + Self.delay.nanoseconds, host, routes))
    return now + Self.delay.nanoseconds
  }

  /// Applies the updates that are due.
  mutating func follow(at now: Int64) {
    while let update = updates.first, update.at <= now {
      table[update.host] = update.routes
      updates.removeFirst()
    }
  }

  /// The hosts that get the packets for an address.
  func paths(to address: VirtualAddress) -> [Int] {
    let terms: [UInt64?] = table.map { $0[address].map { $0.term ?? 0 } }
    guard let best = terms.compactMap(\.self).max() else { return [] }
    return terms.indices.filter { terms[$0] == best }
  }
}
