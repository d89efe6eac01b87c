// If each master fails soon after it gets the group, and recovers once it has lost it, the load or a hook is the cause,
// and a move only breaks connections. Docs/Design/Election.md#a-failure-that-follows-the-vip

import Base
import Health

/// Finds the probes that fail on one master after another. Each node watches for itself.
struct FollowingFailures: Hashable, Codable, Sendable {
  /// The time for which one node has the group.
  private struct Tenure: Hashable, Codable {
    let node: WireID
    /// Nil if it began before this agent did.
    let since: Instant?
    /// The probes that have passed since it began. The VIP does not explain a failure that the node had already.
    var passed: Set<String> = []
    /// Those of them that failed soon after it began.
    var failed: Set<String> = []
    /// Those of them for which the node has had evidence of clients or a hook.
    var explained: Set<String> = []
    var isOver = false
  }

  private struct Row: Hashable, Codable {
    var masters: Int
    /// Whether the probe fails on the master. `since` is when that last changed.
    var isFailing: Bool
    var since: Instant
    /// How long the probe failed on this master earlier, with no sign that clients were served. This shortens the wait.
    /// Otherwise a service that passes now and then would never lose the group.
    var spent: Duration = .zero

    var clearsAt: Instant? { isFailing ? nil : since + FollowingFailures.memory }
  }

  private var current: Tenure?
  private var previous: Tenure?
  private var rows: [String: Row] = [:]
  var evidence = FailureEvidence()

  private static let soon: Duration = .seconds(30)
  static let memory: Duration = .seconds(300)

  var isActive: Bool { !rows.isEmpty }

  /// Whether the last master failed soon after its takeover. A failure of this master may then form a pattern.
  var isSuspected: Bool { previous?.failed.isEmpty == false }

  /// Whether this master's move for a failing probe would wait, given evidence.
  func mayDelay(_ name: String, servesClients: Bool, at now: Instant) -> Bool {
    isSoon(now) && previous?.failed.contains(name) == true
      || waitEnds(for: name, servesClients: servesClients).map { now < $0 } == true
  }

  private func isSoon(_ now: Instant) -> Bool { current?.since.map { now - $0 <= Self.soon } ?? false }

  var patterns: [FailurePattern] {
    rows.sorted { $0.key < $1.key }.map { FailurePattern(probe: $0, masters: $1.masters, clearsAt: $1.clearsAt) }
  }

  /// - Parameter isNew: Whether a node that was not known to be master has only just got the group.
  mutating func noteMaster(_ node: WireID, isNew: Bool, at now: Instant) {
    guard current?.node != node || current?.isOver == true else { return }
    previous = exchange(&current, with: Tenure(node: node, since: isNew ? now : nil))
    rows = rows.mapValues { Row(masters: $0.masters, isFailing: false, since: $0.isFailing ? now : $0.since) }
  }

  /// Records that a node is a healthy backup. A lone master that has let go of the group becomes its own successor.
  mutating func noteRecovery(of node: WireID) { if current?.node == node { current?.isOver = true } }

  /// Follows the verdicts of the last two masters, and returns the patterns that have begun or grown.
  mutating func review(
    _ health: GroupHealth,
    shared: [String],
    hasHooks: Bool,
    _ full: FullServices,
    _ table: VerdictTable,
    _ pass: inout Pass
  )
    -> [FailurePattern]
  {
    guard let master = current?.node else { return [] }
    let isHere: Bool = master == pass.context.ids[pass.here]
    let hasEvidence: Bool = isHere ? evidence.isFound : !table.lackingEvidence.contains(master)
    var grown: Set<String> = []
    for (index, probe) in health.probes.enumerated() where probe.specification.canFollowVIP {
      let name: String = probe.specification.name
      let hasRisen: Bool = isHere && probe.judgement.hasRisen
      let state: RiseFall.State = table.state(of: index, on: master)
      if state == .passing { current?.passed.insert(name) }
      let isFailing: Bool = state == .failing && !shared.contains(name)
      let isNew: Bool = isFailing && isSoon(pass.now) && current?.passed.contains(name) == true
      // Load does not make a service stop listening, so without hooks a refusal is a plain crash.
      if isNew, hasHooks || table.verdict(of: index, on: master) != .refused {
        current?.failed.insert(name)
        if hasEvidence { current?.explained.insert(name) }
      }
      // The former master needs no evidence, because its move did not wait for any.
      if current?.explained.contains(name) == true, let former = previous?.node,
        former == master || table.state(of: index, on: former) == .passing, previous?.failed.remove(name) != nil
      {
        rows[name] = Row(masters: (rows[name]?.masters ?? 1) + 1, isFailing: isFailing, since: pass.now)
        grown.insert(name)
      }
      note(isFailing: isFailing && hasEvidence && !hasRisen, servesClients: full.contains(name), name, at: pass.now)
    }
    for (name, row) in rows {
      let isConfigured: Bool = health.index(of: name).map { health.probes[$0].specification.canFollowVIP } ?? false
      if !isConfigured || !row.isFailing && pass.wait(for: .damping, until: row.clearsAt) == .over { rows[name] = nil }
    }
    return grown.isEmpty ? [] : patterns.filter { grown.contains($0.probe) }
  }

  private mutating func note(isFailing: Bool, servesClients: Bool, _ name: String, at now: Instant) {
    guard let row = rows[name], row.isFailing != isFailing else { return }
    let spent: Duration = row.spent + (isFailing || servesClients ? .zero : now - row.since)
    rows[name] = Row(masters: row.masters, isFailing: isFailing, since: now, spent: spent)
  }

  /// Until when a move for a failing probe waits; nil if its failure does not follow the VIP.
  func waitEnds(for name: String, servesClients: Bool) -> Instant? {
    rows[name].map { $0.clearsAt ?? $0.since + Self.wait(after: $0.masters, servesClients: servesClients) - $0.spent }
  }

  /// Returns how long a move waits. The wait is shorter if no clients are seen to be served, since the service may
  /// hang.
  static func wait(after masters: Int, servesClients: Bool) -> Duration {
    Duration.seconds(10).doubled(masters - 2, atMost: .seconds(servesClients ? 300 : 30))
  }
}

extension RiseFall {
  /// Whether a failing probe passes again, and only its hold-down delays that verdict.
  var hasRisen: Bool { streak >= rise }
}

extension ProbeSpecification {
  /// Neither load nor a hook explains a wrong role or the failure of a host check.
  fileprivate var canFollowVIP: Bool {
    if case .watch = kind { return false }
    return !kind.asksRole && consequence != .ignore
  }
}
