// After a planned move the old master keeps the VIPs for its open connections, under its lease, and answers for nothing
// else. Docs/Design/Election.md#drain

import Base
import Heartbeats
import Settings

struct Drain: Hashable, Codable, Sendable {
  enum Stage: Hashable, Codable, Sendable {
    /// The kernel has been told to stop answering for the VIPs except on open connections. This node is still master.
    case switching
    case running
    /// The gate is closed, and the kernel is removing the VIPs. After a failure, the removal is retried at `retryAt`.
    case removing(operation: UInt64, retryAt: Instant?)
  }

  /// The state of a running drain after this node's lease has expired.
  enum Lapse: Hashable, Codable, Sendable {
    /// The gate is closed, and the sockets are kept until the master reports that it still forwards to this node.
    case suspended
    /// A new lease has begun, and the kernel is putting back any VIP that is gone.
    case resuming(operation: UInt64)
  }

  var stage: Stage = .switching
  var lapse: Lapse?
  /// The term in which this node was master.
  let term: UInt64
  private let cause: HandoverCause
  let isDefault: Bool
  /// The VIPs to remove when the drain ends. `kept` lists those that are actually on this host.
  var addresses: [VirtualAddress]
  let kept: [VirtualAddress]
  private let links: [DrainRecord.Link]
  private let since: Instant
  private(set) var deadline: Instant
  private var census: ConnectionCensus
  /// The time after which no new connection arrives at this host; nil until the successor is seen to be master.
  private var settledAt: Instant?

  /// How long clients take to follow a move: by then neighbours have had two announcements, and the packets that they
  /// sent earlier have arrived.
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
    isDefault = settings.delivery.drainsByDefault
  }

  var isUnderLease: Bool { lapse != .suspended }

  /// Shortens the drain if a reload has reduced `drain`. A reload cannot prolong a drain.
  mutating func limit(to time: Duration) { deadline = min(deadline, since + time) }

  /// Records that a master forwards to this node.
  mutating func noteMaster(at now: Instant) { settledAt = settledAt ?? now + Self.settlingTime }

  /// When the old master of a BGP group withdraws its routes. The successor's routes have spread by then, and routers
  /// that do not prefer them have the rest of the drain to follow. Nil until the successor is master.
  var routesEnd: Instant? {
    settledAt.map { settled in
      let start: Instant = settled - Self.settlingTime
      return min(settled, start + (deadline - start) / 2)
    }
  }

  /// Whether no open connection is left, and no new one can arrive.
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

  /// Returns the drain as heartbeats report it; nil once the VIPs are being removed.
  func record(at now: Instant) -> DrainRecord? {
    if case .removing = stage { return nil }
    var record = DrainRecord(term: term, left: deadline - now, connections: connections, links: links)
    record.isDefault = isDefault
    return record
  }

  /// Returns a report of the connections that are reset if the drain ends now; nil if none is left. No command waits
  /// for the default drain.
  func loss(by end: DrainEnd, at now: Instant) -> RecentDrainLoss? {
    guard connections != 0, !isDefault else { return nil }
    return RecentDrainLoss(connections: connections, cause: end.description, after: cause, at: now)
  }

  private var connections: UInt32? { census.left.map { min(UInt32(clamping: $0), .max - 1) } }

  var status: DrainStatus { DrainStatus(since: since, deadline: deadline, connections: census.left) }

  func event(of end: DrainEnd, in group: String, at now: Instant) -> Event {
    let left: Int = census.left ?? 0
    return .group(
      group,
      .drainEnded(end, finished: census.finished, left: left, after: now - since, isDefault: isDefault)
    )
  }
}

/// Counts a drain's open connections by polling, since the kernel does not report when the last one ends.
private struct ConnectionCensus: Hashable, Codable, Sendable {
  private(set) var left: Int?
  /// When the next count is due; nil while one is under way.
  private(set) var dueAt: Instant?
  private var most: Int = 0
  private var operation: UInt64 = 0
  private var askedAt: Instant
  /// When the count that produced `left` was requested.
  private var countedAt: Instant

  private static let shortestPause: Duration = .milliseconds(100)
  private static let longestPause: Duration = .seconds(5)

  init(at now: Instant) { (dueAt, askedAt, countedAt) = (now, now, now) }

  var finished: Int { most - (left ?? 0) }

  func isEmpty(since start: Instant) -> Bool { left == 0 && countedAt >= start }

  mutating func ask(_ operation: UInt64, at now: Instant) { (self.operation, askedAt, dueAt) = (operation, now, nil) }

  mutating func hear(_ count: Int?, operation: UInt64, at now: Instant) {
    guard operation == self.operation, dueAt == nil else { return }
    // The pause is ten times as long as the count took, so that counting uses at most a tenth of a CPU.
    dueAt = now + min(max((now - askedAt) * 10, Self.shortestPause), Self.longestPause)
    if let count { (left, most, countedAt) = (count, max(most, count), askedAt) }
  }
}

extension DrainRecord {
  init(term: UInt64, left: Duration, connections: UInt32?, links: [Link]) {
    let seconds: Int64 = (left.nanoseconds + 999_999_999) / 1_000_000_000
    self.init(term: term, secondsLeft: UInt32(clamping: seconds), connections: connections, links: links)
  }

  /// Returns this host's MAC address on each interface of the VIPs, for the successor to forward to. Returns nil if an
  /// interface has no unicast MAC address, or there are too many interfaces.
  static func links(for addresses: [VirtualAddress], _ context: Context) -> [Link]? {
    var interfaces: Set<String> = []
    var links: [Link] = []
    // The same link-local address may be on several interfaces, so it identifies an interface only as a last resort.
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

/// Remembers the connections that a move has reset, for long enough that a waiting command can report them.
struct RecentDrainLoss: Hashable, Codable, Sendable {
  private let loss: DrainLoss
  private let until: Instant
  /// Whether heartbeats carry the loss. They do only after `baton handover`, which may be waiting on another node.
  /// Other moves may concern all groups at once, and would swell the heartbeats.
  private let concernsPeers: Bool

  private static let lifetime: Duration = .seconds(5)

  init(connections: UInt32?, cause: String, after move: HandoverCause, at now: Instant) {
    loss = DrainLoss(connections: connections, cause: DrainCause(cause))
    (until, concernsPeers) = (now + Self.lifetime, move == .operator)
  }

  func report(toPeer: Bool, at now: Instant) -> DrainLoss? { now < until && (concernsPeers || !toPeer) ? loss : nil }
}
