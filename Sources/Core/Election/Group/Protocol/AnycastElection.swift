// In an anycast group no master is elected: each node decides from its own health whether it serves, and the routers
// spread the clients. Peers' reports matter only for whether another node serves. Docs/Design/Election.md, "Anycast".

import Base
import Heartbeats
import Settings

/// When this node joins an anycast group, and when it leaves.
struct AnycastElection: Hashable, Codable, Sendable {
  /// What a node that serves is to do.
  enum Course: Equatable {
    case serve
    /// It serves in spite of maintenance or its probes, since no better node would.
    case keep(Ineligibility)
    /// Its routes are withdrawn, and it answers whatever the routers still send.
    case linger(Ineligibility)
    /// It serves until its peers confirm that they do. Nodes that fail together would else rely on each other.
    case ask(Ineligibility)
    case release(Ineligibility)
  }

  /// When this node withdrew its routes; nil while it wants them announced.
  private var withdrawnAt: Instant?
  /// Whether this node has served in spite of its probes since they last passed.
  private var hasKept: Bool = false
  /// Since when this node is unhealthy and not needed, with `when-all-fail: keep`.
  private var relievedAt: Instant?
  private(set) var observed: ObservedMaster

  /// The time that routers get to follow a withdrawal, unless `drain` says otherwise.
  private static let routerDelay: Duration = .seconds(1)
  /// How long the first verdicts on real servers are waited for at most.
  private static let longestWarmUp: Duration = .seconds(10)

  init(observed: ObservedMaster) { self.observed = observed }

  var isWithdrawing: Bool { withdrawnAt != nil }
  /// Whether this node has withdrawn, or will once its peers have confirmed that they serve.
  var isLeaving: Bool { isWithdrawing || relievedAt != nil }

  /// The withdrawal as a drain, whose connections are not counted.
  func overlap(_ settings: GroupSettings) -> DrainStatus? {
    withdrawnAt.map { DrainStatus(since: $0, deadline: $0 + Self.lingerTime(settings), connections: nil) }
  }

  /// Where another daemon exports the VIPs, their removal is the withdrawal.
  private static func lingerTime(_ settings: GroupSettings) -> Duration {
    settings.delivery.bgp == nil ? .zero : settings.delivery.drainOrOverlap ?? routerDelay
  }

  /// Whether a report is that of a node which serves and is not about to stop.
  static func isServing(_ record: GroupRecord?) -> Bool {
    guard let record, record.state == .master else { return false }
    return record.isEligible || record.reason == Reason.ineligible(.maintenance).code
  }

  /// Whether a report is that of a node which serves in spite of its probes, and is not in maintenance.
  private static func isKeeping(_ record: GroupRecord?) -> Bool {
    // The code is the same for every cause.
    record?.reason == Reason.keptThough(.maintenance).code
  }

  // MARK: Joining

  /// Why an eligible backup begins to serve now; nil while it waits. It waits only while clients have another node.
  ///
  /// - Parameter start: Since when it has been a backup.
  static func reasonToJoin(
    since start: Instant,
    dampedUntil: Instant?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms
  ) -> Reason? {
    if let end = context.catchUpUntil, alarms.wait(for: .catchUp, until: end, context) { return nil }
    let masters: [Int] = peers.masters(context)
    // A master whose file still says `failover` counts on being the only one.
    if peers.incumbent(context) != nil, !masters.contains(where: { peers[$0].record?.isAnycast == true }) { return nil }
    guard masters.contains(where: { isServing(peers[$0].record) }) else { return .noMaster }
    // Each loss has made the routers rehash twice.
    if let dampedUntil, alarms.wait(for: .damping, until: dampedUntil, context) { return nil }
    // With a dead server in its table, this balancer would hash connections differently from the others.
    if settings.probesServers, !context.probedGroups.contains(WireID(name: settings.name)),
      alarms.wait(for: .servers, until: start + longestWarmUp, context)
    {
      return nil
    }
    return .joined
  }

  // MARK: Leaving

  /// Begins, follows or cancels the withdrawal of a node that serves.
  ///
  /// - Parameter lacking: How many VIPs clients cannot reach on this node.
  mutating func course(
    for ineligibility: Ineligibility?,
    lacking: Int,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms
  ) -> Course {
    guard let cause = ineligibility, cause != .holdDown else {
      (withdrawnAt, relievedAt, hasKept) = (nil, nil, false)
      return .serve
    }
    if cause == .maintenance, Self.isLast(lacking: lacking, settings, peers, context) {
      (withdrawnAt, relievedAt) = (nil, nil)
      return .keep(cause)
    }
    if cause.isOfProbe, settings.whenAllFail == .keep {
      if isNeededUnhealthy(lacking: lacking, settings, peers, context) {
        (withdrawnAt, relievedAt, hasKept) = (nil, nil, true)
        return .keep(cause)
      }
      if !isWithdrawing, let course = awaitRelief(cause, peers, context, &alarms) { return course }
    }
    let start: Instant = withdrawnAt ?? context.now
    withdrawnAt = start
    if cause.isImmediate || context.isHurried { return .release(cause) }
    return alarms.wait(for: .routes, until: start + Self.lingerTime(settings), context)
      ? .linger(cause) : .release(cause)
  }

  /// Whether no other member would serve what this one does. Of several in maintenance, the greatest address stays. A
  /// group's only member shares its VIPs with other clusters, of which nothing is known.
  private static func isLast(lacking: Int, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> Bool {
    !peers.members(of: settings, context).isEmpty
      && !peers.masters(context).contains { node in
        guard let record = peers[node].record, isServing(record), Int(record.lacking) <= lacking else { return false }
        return record.isEligible || Int(record.lacking) < lacking
          || context.addresses[node] > context.addresses[context.here]
      }
  }

  /// Whether no healthy member serves what this one does; in maintenance, an unhealthy one that stays will do. A node
  /// that hears no member may be cut off, and does not begin to keep the group.
  private func isNeededUnhealthy(lacking: Int, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context)
    -> Bool
  {
    let members: [Int] = peers.members(of: settings, context)
    guard hasKept || members.isEmpty || members.contains(where: { context.peers[$0].isAlive }) else { return false }
    return !peers.masters(context).contains { node in
      guard let record = peers[node].record, Int(record.lacking) <= lacking else { return false }
      return Self.isServing(record) || context.isInMaintenance && Self.isKeeping(record)
    }
  }

  /// Puts off the withdrawal until the routers surely have another route; nil once they do.
  private mutating func awaitRelief(
    _ cause: Ineligibility,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms
  ) -> Course? {
    let start: Instant = relievedAt ?? context.now
    relievedAt = start
    // A node that has recovered reports being master before it announces.
    if hasKept, !context.isInMaintenance, alarms.wait(for: .routes, until: start + Self.routerDelay, context) {
      return .keep(cause)
    }
    let isUnconfirmed: Bool = peers.lacksReport(context) { node, peer, _ in
      peer.record?.state == .master && !peers.hasReported(node, since: start, context)
    }
    return isUnconfirmed ? .ask(cause) : nil
  }

  /// Records that the VIPs are gone.
  mutating func stop() { (withdrawnAt, relievedAt, hasKept) = (nil, nil, false) }

  // MARK: The journal

  /// Notes one node that serves, for as long as it does, and that none does.
  ///
  /// - Parameter isWatching: Whether this node neither listens nor serves.
  mutating func observe(
    isWatching: Bool,
    _ group: String,
    _ peers: PeerTable,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) {
    guard isWatching else { return observed = .unknown }
    let servers: [Int] = peers.masters(context)
    if case .held(let node) = observed, servers.contains(node) { return }
    if let node = servers.first(where: { Self.isServing(peers[$0].record) || Self.isKeeping(peers[$0].record) }) {
      observed = .held(by: node)
      return outbox.journal(.masterSeen(group: group, node: context.names[node], term: peers[node].record?.term ?? 0))
    }
    var start: Instant = context.now
    if case .vacant(let since, let isNoted) = observed {
      if isNoted { return }
      start = since
    }
    let isNoted: Bool = !alarms.wait(for: .vacancy, until: start + Timing.vacancy, context)
    observed = .vacant(since: start, isNoted: isNoted)
    if isNoted { outbox.journal(.vacant(group: group, for: context.now - start)) }
  }
}

extension GroupSettings {
  /// Whether any real server of the group's virtual services has a probe.
  fileprivate var probesServers: Bool { services.contains { $0.servers.contains { $0.probe != nil } } }
}
