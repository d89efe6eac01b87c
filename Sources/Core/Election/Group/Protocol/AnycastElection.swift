// In an anycast group no master is elected: each node decides from its own health whether it serves, and the routers
// spread the clients. Peers' reports matter only for whether another node serves. Docs/Design/Election.md#anycast

import Base
import Heartbeats
import Settings

/// When this node joins an anycast group, and when it leaves.
struct AnycastElection: Hashable, Codable, Sendable {
  /// The next action of a node that serves an anycast group.
  enum Course: Equatable {
    case serve
    /// The node keeps serving in spite of maintenance or failing probes, since no better node would serve.
    case keep(Ineligibility)
    /// The node has withdrawn its routes, and still answers the traffic that the routers send meanwhile.
    case linger(Ineligibility)
    /// The node serves until its peers confirm that they do. Otherwise nodes that fail together would each rely on the
    /// other.
    case ask(Ineligibility)
    case release(Ineligibility)
  }

  /// When this node withdrew its routes; nil while it wants them announced.
  private var withdrawnAt: Instant?
  /// Whether this node has served in spite of its probes since they last passed.
  private var hasKept: Bool = false
  /// Since when this unhealthy node is no longer needed because another node serves, with `when-all-fail: keep`.
  private var relievedAt: Instant?
  private(set) var observed: ObservedMaster

  /// The time that routers get to follow a withdrawal, unless `drain` says otherwise.
  private static let routerDelay: Duration = .seconds(1)
  /// The longest time that a joining node waits for the first probe verdicts on its real servers.
  private static let longestWarmUp: Duration = .seconds(10)

  init(observed: ObservedMaster) { self.observed = observed }

  var isWithdrawing: Bool { withdrawnAt != nil }
  /// Whether this node has withdrawn, or will once its peers have confirmed that they serve.
  var isLeaving: Bool { isWithdrawing || relievedAt != nil }

  /// Returns the time after a route withdrawal as a drain without a connection count; nil unless routes are withdrawn.
  func overlap(_ settings: GroupSettings) -> DrainStatus? {
    withdrawnAt.map { DrainStatus(since: $0, deadline: $0 + Self.lingerTime(settings), connections: nil) }
  }

  /// Returns how long the VIPs stay after the routes are withdrawn. That is zero without `bgp`, where another daemon
  /// exports the VIPs and removing them is the withdrawal.
  private static func lingerTime(_ settings: GroupSettings) -> Duration {
    settings.delivery.bgp == nil ? .zero : settings.delivery.drainOrOverlap ?? routerDelay
  }

  /// Whether the record's sender serves the group and is not about to withdraw.
  static func isServing(_ record: GroupRecord?) -> Bool {
    guard let record, record.state == .master else { return false }
    return record.isEligible || record.reason == Reason.ineligible(.maintenance).code
  }

  /// Whether the record's sender serves in spite of failing probes, and is not in maintenance.
  static func isKeeping(_ record: GroupRecord?) -> Bool {
    // `keptThough` has the same wire code for every cause, so the argument is arbitrary.
    record?.reason == Reason.keptThough(.maintenance).code
  }

  // MARK: Joining

  enum Joining {
    case now(Reason)
    case after(Alarm, Instant)
    /// This node may not join: a master whose configuration still says `failover` counts on being the only one.
    case blocked
  }

  /// Returns when an eligible backup may begin to serve. Damping and warm-up delay it only while another node serves.
  ///
  /// - Parameter start: When this node became a backup.
  static func joining(
    since start: Instant,
    dampedUntil: Instant?,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context
  ) -> Joining {
    if let end = context.catchUpUntil, context.now < end { return .after(.catchUp, end) }
    let masters: [Int] = peers.masters(context)
    if peers.incumbent(context) != nil, !masters.contains(where: { peers[$0].record?.isAnycast == true }) {
      return .blocked
    }
    guard masters.contains(where: { isServing(peers[$0].record) }) else { return .now(.noMaster) }
    // A flapping node is damped, since each time that it leaves and rejoins the routers rehash connections twice.
    if let dampedUntil, context.now < dampedUntil { return .after(.damping, dampedUntil) }
    // With a dead server in its table, this balancer would hash connections differently from the others.
    if settings.probesServers, !context.probedGroups.contains(WireID(name: settings.name)),
      context.now < start + longestWarmUp
    {
      return .after(.servers, start + longestWarmUp)
    }
    return .now(.joined)
  }

  // MARK: Leaving

  /// Begins, follows or cancels the withdrawal of a node that serves.
  ///
  /// - Parameter lacking: How many VIPs clients cannot reach on this node.
  mutating func reviewCourse(
    for ineligibility: Ineligibility?,
    lacking: Int,
    isLastResort: Bool,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) -> Course {
    guard let cause = ineligibility, cause != .holdDown else {
      (withdrawnAt, relievedAt, hasKept) = (nil, nil, false)
      return .serve
    }
    if cause == .maintenance, Self.isLast(lacking: lacking, settings, peers, pass.context) {
      (withdrawnAt, relievedAt) = (nil, nil)
      return .keep(cause)
    }
    if cause.isOfProbe, settings.whenAllFail == .keep {
      if isNeededUnhealthy(lacking: lacking, isLastResort: isLastResort, settings, peers, pass.context) {
        (withdrawnAt, relievedAt, hasKept) = (nil, nil, true)
        return .keep(cause)
      }
      if !isWithdrawing, let course = awaitRelief(cause, peers, &pass) { return course }
    }
    let start: Instant = withdrawnAt ?? pass.now
    withdrawnAt = start
    if cause.isImmediate || pass.context.isHurried { return .release(cause) }
    return pass.wait(for: .routes, until: start + Self.lingerTime(settings)) == .pending
      ? .linger(cause) : .release(cause)
  }

  /// Whether this node must stay despite maintenance, because no other node would serve its VIPs. Of several nodes in
  /// maintenance, the one with the greatest address stays. A group's only member may leave, since it shares its VIPs
  /// with other clusters, of which nothing is known.
  private static func isLast(lacking: Int, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> Bool {
    !peers.members(of: settings, context).isEmpty
      && !peers.masters(context).contains { node in
        guard let record = peers[node].record, isServing(record), Int(record.lacking) <= lacking else { return false }
        return record.isEligible || Int(record.lacking) < lacking
          || context.addresses[node] > context.addresses[context.here]
      }
  }

  /// Whether this unhealthy node must keep serving, because no healthy node serves its VIPs. In maintenance, it also
  /// leaves them to another unhealthy node. A node that hears no other member may be cut off, and does not begin to
  /// keep the group.
  private func isNeededUnhealthy(
    lacking: Int,
    isLastResort: Bool,
    _ settings: GroupSettings,
    _ peers: PeerTable,
    _ context: Context
  )
    -> Bool
  {
    let members: [Int] = peers.members(of: settings, context)
    guard hasKept || isLastResort || members.isEmpty || members.contains(where: { context.peers[$0].isAlive }) else {
      return false
    }
    return !peers.masters(context).contains { node in
      guard let record = peers[node].record, Int(record.lacking) <= lacking else { return false }
      return Self.isServing(record) || context.isInMaintenance && Self.isKeeping(record)
        || !isLastResort && record.keeping?.isLastResort == true
    }
  }

  /// Delays the withdrawal until the routers surely have another node's route. Returns nil once this node may withdraw.
  private mutating func awaitRelief(_ cause: Ineligibility, _ peers: PeerTable, _ pass: inout Pass) -> Course? {
    let start: Instant = relievedAt ?? pass.now
    relievedAt = start
    // A recovered node reports being master before it announces its routes, so the routers need more time.
    if hasKept, !pass.context.isInMaintenance, pass.wait(for: .routes, until: start + Self.routerDelay) == .pending {
      return .keep(cause)
    }
    let isUnconfirmed: Bool = peers.lacksReport(pass.context) { node, peer, _ in
      peer.record?.state == .master && !peers.hasReported(node, since: start, pass.context)
    }
    return isUnconfirmed ? .ask(cause) : nil
  }

  /// Resets the withdrawal state after the VIPs have been removed from this host.
  mutating func stop() { (withdrawnAt, relievedAt, hasKept) = (nil, nil, false) }

  // MARK: The journal

  /// Logs one peer that serves the group, and another only when that one stops. Also logs when no node serves.
  ///
  /// - Parameter isWatching: Whether this node is neither in `init` nor serving.
  mutating func reviewObserved(isWatching: Bool, _ group: String, _ peers: PeerTable, _ pass: inout Pass) {
    guard isWatching else { return observed = .unknown }
    let servers: [Int] = peers.masters(pass.context)
    if case .held(let node) = observed, servers.contains(node) { return }
    if let node = servers.first(where: { Self.isServing(peers[$0].record) || Self.isKeeping(peers[$0].record) }) {
      observed = .held(by: node)
      return pass.journal(
        .group(group, .masterSeen(node: pass.context.names[node], term: peers[node].record?.term ?? 0))
      )
    }
    var start: Instant = pass.now
    if case .vacant(let since, let isNoted) = observed {
      if isNoted { return }
      start = since
    }
    let isNoted: Bool = pass.wait(for: .vacancy, until: start + Timing.vacancy) == .over
    observed = .vacant(since: start, isNoted: isNoted)
    if isNoted { pass.journal(.group(group, .vacant(for: pass.now - start))) }
  }
}

extension GroupSettings {
  /// Whether any real server of the group's virtual services has a probe.
  fileprivate var probesServers: Bool { services.contains { $0.servers.contains { $0.probe != nil } } }
}
