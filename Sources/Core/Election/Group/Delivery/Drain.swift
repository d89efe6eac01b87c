// After a planned move the old master keeps the VIPs for its open connections, under its lease, and answers for nothing
// else. Docs/Design/Election.md#drain

import Base
import Heartbeats
import Settings

struct Drain: Hashable, Codable, Sendable {
  enum Stage: Hashable, Codable, Sendable {
    /// The kernel is told to stop answering; this node is still master.
    case switching
    case running
    /// The gate is closed, and the kernel is removing the VIPs; after a failure it is asked again at this time.
    case removing(operation: UInt64, retryAt: Instant?)
  }

  /// How a running drain stands after a lapse of the lease.
  enum Lapse: Hashable, Codable, Sendable {
    /// The gate is closed, and the sockets wait for the master's word that it still forwards.
    case suspended
    /// A new lease has begun, and the kernel is putting back any VIP that is gone.
    case resuming(operation: UInt64)
  }

  var stage: Stage = .switching
  var lapse: Lapse?
  /// The term in which this node was master.
  let term: UInt64
  private let cause: HandoverCause
  /// The VIPs that are removed in the end, and those of them that are on this host.
  var addresses: [VirtualAddress]
  let kept: [VirtualAddress]
  private let links: [DrainRecord.Link]
  private let since: Instant
  private(set) var deadline: Instant
  private var census: ConnectionCensus
  /// From when on no new connection arrives here; nil until the successor is seen to be master.
  private var settledAt: Instant?

  /// Neighbours have had two announcements by then, and what they sent before has arrived.
  static let settlingTime: Duration = .milliseconds(300)

  init(
    term: UInt64,
    cause: HandoverCause,
    _ settings: GroupSettings,
    kept: [VirtualAddress],
    links: [DrainRecord.Link],
    from now: Instant,
    until deadline: Instant
  ) {
    (self.term, addresses, self.kept, self.links) = (term, settings.virtualAddresses, kept, links)
    (self.cause, since, self.deadline, census) = (cause, now, deadline, ConnectionCensus(at: now))
  }

  var isUnderLease: Bool { lapse != .suspended }

  /// Follows a reload, which can shorten a drain but not prolong it.
  mutating func limit(to time: Duration) { deadline = min(deadline, since + time) }

  /// Records that a master forwards to this node.
  mutating func noteMaster(at now: Instant) { settledAt = settledAt ?? now + Self.settlingTime }

  /// When a routed group withdraws its routes: the successor's have spread by then, and routers that do not prefer
  /// those have the rest of the drain to follow. Nil until the successor is master.
  var routesEnd: Instant? {
    settledAt.map { settled in
      let start: Instant = settled - Self.settlingTime
      return min(settled, start + (deadline - start) / 2)
    }
  }

  /// Whether no connection is left, and none can follow.
  var isEmpty: Bool { settledAt.map(census.isEmpty) ?? false }

  /// When the connections are counted next; nil while a count is under way.
  var countDueAt: Instant? { census.dueAt }

  mutating func count(_ operation: UInt64, of group: WireID, _ pass: inout Pass) {
    census.ask(operation, at: pass.now)
    pass.emit(.countConnections(group: group, operation: operation, kept))
  }

  mutating func counted(_ count: Int?, operation: UInt64, at now: Instant) {
    census.hear(count, operation: operation, at: now)
  }

  // MARK: Reports

  /// What the peers are told; nothing once the gate is closed.
  func record(at now: Instant) -> DrainRecord? {
    if case .removing = stage { return nil }
    return DrainRecord(term: term, left: deadline - now, connections: connections, links: links)
  }

  /// What is reset if the drain ends now; nil if no connection is left.
  func loss(by end: DrainEnd, at now: Instant) -> RecentDrainLoss? {
    connections == 0 ? nil : RecentDrainLoss(connections: connections, cause: end.description, after: cause, at: now)
  }

  private var connections: UInt32? { census.left.map { min(UInt32(clamping: $0), .max - 1) } }

  var status: DrainStatus { DrainStatus(since: since, deadline: deadline, connections: census.left) }

  func event(of end: DrainEnd, in group: String, at now: Instant) -> Event {
    .drainEnded(group: group, end, finished: census.finished, left: census.left ?? 0, after: now - since)
  }
}

/// The counts of a drain's connections. The kernel does not say when the last one ends, so it is asked again and again.
private struct ConnectionCensus: Hashable, Codable, Sendable {
  private(set) var left: Int?
  /// When the next count is due; nil while one is under way.
  private(set) var dueAt: Instant?
  private var most: Int = 0
  private var operation: UInt64 = 0
  private var askedAt: Instant
  /// When the count was asked for that found `left`.
  private var countedAt: Instant

  private static let shortestPause: Duration = .milliseconds(100)
  private static let longestPause: Duration = .seconds(5)

  init(at now: Instant) { (dueAt, askedAt, countedAt) = (now, now, now) }

  var finished: Int { most - (left ?? 0) }

  func isEmpty(since start: Instant) -> Bool { left == 0 && countedAt >= start }

  mutating func ask(_ operation: UInt64, at now: Instant) { (self.operation, askedAt, dueAt) = (operation, now, nil) }

  mutating func hear(_ count: Int?, operation: UInt64, at now: Instant) {
    guard operation == self.operation, dueAt == nil else { return }
    // Counting takes a tenth of a processor at most.
    dueAt = now + min(max((now - askedAt) * 10, Self.shortestPause), Self.longestPause)
    if let count { (left, most, countedAt) = (count, max(most, count), askedAt) }
  }
}

extension DrainRecord {
  init(term: UInt64, left: Duration, connections: UInt32?, links: [Link]) {
    let seconds: Int64 = (left.nanoseconds + 999_999_999) / 1_000_000_000
    self.init(term: term, secondsLeft: UInt32(clamping: seconds), connections: connections, links: links)
  }

  /// Where this host takes frames for some VIPs; nil if it cannot say that of each interface.
  static func links(for addresses: [VirtualAddress], _ context: Context) -> [Link]? {
    var interfaces: Set<String> = []
    var links: [Link] = []
    // A link-local address may be on several interfaces, so it stands for one only if no other can.
    let ordered: [VirtualAddress] =
      addresses.filter { !$0.address.isLinkLocal } + addresses.filter(\.address.isLinkLocal)
    for address in ordered where interfaces.insert(address.interface).inserted {
      guard let mac = context.hardwareAddresses[address.interface], mac.isOfHost, links.count < mostLinks else {
        return nil
      }
      links.append(Link(address: address.address, mac: mac))
    }
    return links
  }
}

/// Keeps a loss for long enough that a waiting command sees it.
struct RecentDrainLoss: Hashable, Codable, Sendable {
  private let loss: DrainLoss
  private let until: Instant
  /// Only `baton handover` waits on another node. Other moves may concern all groups at once, and would swell the
  /// heartbeats.
  private let concernsPeers: Bool

  private static let lifetime: Duration = .seconds(5)

  init(connections: UInt32?, cause: String, after move: HandoverCause, at now: Instant) {
    loss = DrainLoss(connections: connections, cause: DrainCause(cause))
    (until, concernsPeers) = (now + Self.lifetime, move == .operator)
  }

  func report(toPeer: Bool, at now: Instant) -> DrainLoss? { now < until && (concernsPeers || !toPeer) ? loss : nil }
}
