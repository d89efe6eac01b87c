// Follows the role of this node's database and of the others': notices promotions, and marks a primary that another has
// superseded. Docs/Design/Primaries.md has the rules.

import Base
import Health
import Heartbeats
import Settings

/// The databases of one group, as this node knows them. Idle unless the group follows a primary.
struct PrimaryWatch: Hashable, Codable, Sendable {
  /// The names of the probes with `role: primary`. Only the first one supplies the evidence of promotions.
  private(set) var probes: [String] = []
  private(set) var memory = RoleMemory()
  /// The value last written to the state file. `told` is the record last sent to the peers.
  private var kept = RoleMemory()
  private var told: RoleRecord?
  private(set) var role = RoleRecord.Role.unknown
  /// Whether the database answered the latest probe. Nil before the first result, when `memory` may be outdated.
  private(set) var isAnswering: Bool?
  /// Whether a superseded primary is marked as such. False with VRRP, which elects by priority alone and has no
  /// handover that could be forced.
  private var marks = false
  /// By probe name. Only a probe that has met a full database has an entry.
  private var full: [String: FullDatabase] = [:]
  /// The probes whose latest answer, "too many connections", is being excused.
  private(set) var fullProbes: Set<String> = []
  var conflict = PrimaryConflict()
  var polling = RolePolling()
  var refusal = VacancyRefusal()

  init(_ settings: GroupSettings) { configure(settings) }

  var isActive: Bool { !probes.isEmpty }

  /// The node whose database was promoted later than this node's; nil if there is none.
  var supersededBy: String? { marks ? memory.supersededBy : nil }

  mutating func configure(_ settings: GroupSettings) {
    let follows: Bool = settings.followsPrimary && settings.supports(.preemption)
    probes = follows ? settings.probes.filter { $0.kind.role == .primary }.map(\.name) : []
    marks = follows && settings.vrrp == nil
    if !follows { (memory, role, isAnswering) = (RoleMemory(), .unknown, nil) }
    full = full.filter { [probes] in probes.contains($0.key) }
    memory.listeners = memory.listeners.filter { [probes] in probes.contains($0.key) }
  }

  /// Restores the role history that an earlier run of the agent saved in the state file.
  mutating func remember(_ former: RoleMemory) {
    kept = former
    if isActive { memory = former }
  }

  /// Makes the next review write the role history to the state file again, as a renamed group needs.
  mutating func outdate() { kept = RoleMemory() }

  /// Returns the role record to send to `node`, or with nil the part that is the same for all peers. Returns nil unless
  /// the group follows a primary.
  func record(to node: String?) -> RoleRecord? {
    guard isActive else { return nil }
    var record = RoleRecord(role: role)
    record.supersededBy = supersededBy.map { WireID(name: $0) }
    guard isAnswering != nil else { return record }
    (record.tenure, record.isForced, record.hasServed) = (memory.tenure, memory.isForced, memory.hasServed)
    record.history = memory.last?.history
    // Replication that merely resumed with a restart of the server must not count as reverting a promotion.
    record.isReplicating = memory.last?.isReplicating == true && !memory.isRoleByRestart
    record.supersedes = node.flatMap { memory.superseded[$0] }
    return record
  }

  /// Records a result of the first `role: primary` probe, and logs a promotion that it reveals.
  mutating func note(_ result: ProbeResult, in group: String, _ peers: PeerTable, _ pass: inout Pass) {
    guard result.outcome.isEvidence else { return }
    isAnswering = result.evidence != nil || result.outcome.isSuccess
    guard isAnswering == true else { return }
    let wasSuperseded: Bool = supersededBy != nil
    if memory.note(result.evidence, fresh: freshTenure(pass.context)) {
      pass.journal(.group(group, .primary(.promoted)))
    }
    if wasSuperseded, supersededBy == nil { pass.journal(.group(group, .primary(.reinstated))) }
    hear(peers, pass.context)
  }

  /// Declares this node's database the true primary, whatever the evidence says, for `baton handover --force`.
  mutating func force(in group: String, _ peers: PeerTable, _ pass: inout Pass) {
    hear(peers, pass.context)
    memory.begin(freshTenure(pass.context), isForced: true)
    pass.journal(.group(group, .primary(.forced)))
  }

  /// Whether this node's database is superseded, or a live peer reports a primary that `--force` has not overruled.
  func isContested(_ peers: PeerTable, _ context: Context) -> Bool {
    supersededBy != nil
      || peers.indices.contains { node in
        guard let theirs = peers.report(of: node, context)?.role, theirs.tenure != nil else { return false }
        return record(to: context.names[node])?.proof(over: theirs) != .forced
      }
  }

  /// Updates the database's role and its superseded mark from the probes and the peers' reports, and saves and sends
  /// any change.
  mutating func review(
    _ id: WireID,
    in group: String,
    isHolding: Bool,
    _ health: GroupHealth,
    _ peers: PeerTable,
    _ pass: inout Pass
  ) {
    if isActive {
      role = presentRole(health)
      if isHolding, role == .primary, memory.tenure != nil { (memory.hasServed, memory.isUnproven) = (true, false) }
      if marks, isAnswering != nil { reviewMark(in: group, isHolding: isHolding, peers, &pass) }
    }
    if memory != kept { pass.emit(.keepRole(group: id, memory)) }
    let record: RoleRecord? = record(to: nil)
    if record != told { pass.tellPeers() }
    (kept, told) = (memory, record)
  }

  // MARK: A full database

  /// Records which process gave a result of a `role: primary` probe, and returns the result that counts in its place.
  mutating func noteFullness(_ result: ProbeResult, of probe: GroupHealth.Probe, isUndisputed: Bool) -> ProbeResult {
    let name: String = probe.specification.name
    memory.noteListener(of: result, probe: name)
    if result.outcome.isSuccess { full[name] = nil }
    if result.outcome.isTooManyConnections, full[name] == nil { full[name] = FullDatabase() }
    let listener: UInt64? = memory.listeners[name]
    return full[name]?.note(result, listener: listener, isUndisputed: isUndisputed, probe.judgement) ?? result
  }

  var hasFullDatabase: Bool { !full.isEmpty || !fullProbes.isEmpty }

  /// Begins and ends the excuses, and returns the results that the probes' verdicts must now count.
  mutating func reviewFullness(isUndisputed: Bool, in group: String, _ health: GroupHealth, _ pass: inout Pass)
    -> [(probe: String, result: ProbeResult)]
  {
    var due: [(probe: String, result: ProbeResult)] = []
    for probe in health.probes {
      let name: String = probe.specification.name
      let listener: UInt64? = memory.listeners[name]
      for result in full[name]?.review(listener: listener, isUndisputed: isUndisputed, probe.judgement) ?? [] {
        due.append((name, result))
      }
    }
    let excused = Set(full.filter { $0.value.isExcused }.keys)
    for name in excused.symmetricDifference(fullProbes).sorted() {
      pass.journal(.group(group, .serviceFull(probe: name, isFull: excused.contains(name))))
    }
    fullProbes = excused
    return due
  }

  // MARK: Comparing

  /// Whether this node's primary wins a split brain against that node's; nil when no evidence tells them apart.
  func prevails(over node: Int, _ peers: PeerTable, _ context: Context) -> Bool? {
    guard marks, let theirs = peers.report(of: node, context)?.role else { return nil }
    return record(to: context.names[node])?.prevails(over: theirs)
  }

  /// Returns the evidence that the given node's database was promoted after this node's; nil if there is none.
  func proof(of node: Int, _ peers: PeerTable, _ context: Context) -> RoleRecord.Proof? {
    guard marks, let own = record(to: context.names[node]) else { return nil }
    return peers.report(of: node, context)?.role?.proof(over: own)
  }

  /// Whether this node, while it serves as master, must give the VIPs up to the given node's primary.
  func yields(to node: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    guard let proof = proof(of: node, peers, context), let theirs = peers.report(of: node, context)?.role,
      theirs.role == .primary
    else { return false }
    if proof == .forced || proof == .replicationID || theirs.hasServed { return true }
    guard case .replicationID? = memory.formerHistory, let former = memory.formerHistory else { return false }
    return theirs.history?.isLater(than: former) == true
  }

  /// Returns the role of each node's database. An eligible node whose file asks for no role counts as primary.
  func roles(_ peers: PeerTable, _ context: Context) -> [RoleRecord.Role] {
    peers.indices.map { node in
      guard let record = peers.report(of: node, context) else { return node == context.here ? role : .unknown }
      return record.role?.role ?? (record.isEligible ? .primary : .unknown)
    }
  }

  private func presentRole(_ health: GroupHealth) -> RoleRecord.Role {
    if memory.last?.role == .writer { return .writer }
    if isAnswering == true, memory.tenure == nil { return .replica }
    let passes: Bool = health.probes.contains {
      probes.contains($0.specification.name) && $0.judgement.verdict == .passed
    }
    return passes ? .primary : .unknown
  }

  private mutating func reviewMark(in group: String, isHolding: Bool, _ peers: PeerTable, _ pass: inout Pass) {
    let former: String? = memory.supersededBy
    if let former, pass.context.names.firstIndex(of: former).map({ isReinstated(by: $0, peers, pass.context) }) ?? true
    {
      memory.supersededBy = nil
    }
    let superseder: Int? = peers.indices.first { node in
      proof(of: node, peers, pass.context) != nil || !isHolding && isImpostor(beside: node, peers, pass.context)
    }
    if memory.supersededBy == nil, let node = superseder {
      memory.supersededBy = pass.context.names[node]
      // The other primary's tenure is remembered, so that `--force` can overrule it even after its node falls silent.
      if let theirs = peers[node].record?.role { memory.hear(theirs, from: pass.context.names[node]) }
    }
    guard memory.supersededBy != former else { return }
    pass.journal(.group(group, .primary(memory.supersededBy.map { .superseded(by: $0) } ?? .reinstated)))
  }

  /// Whether this node's database claims to be primary without a known promotion, after a restart or when first seen,
  /// while the given node is master with a primary of its own.
  private func isImpostor(beside node: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    guard memory.isRoleByRestart || memory.isUnproven, memory.tenure != nil,
      let report = peers.report(of: node, context),
      report.state == .master, let theirs = report.role, theirs.role == .primary, theirs.supersededBy == nil
    else { return false }
    return record(to: context.names[node])?.proof(over: theirs) == nil
  }

  /// Whether the superseded mark can be lifted, because the given node's database turns out to have been promoted
  /// earlier than this node's, or replicates from it.
  private func isReinstated(by node: Int, _ peers: PeerTable, _ context: Context) -> Bool {
    guard let theirs = peers.report(of: node, context)?.role, let own = record(to: context.names[node]) else {
      return false
    }
    if own.proof(over: theirs) != nil { return true }
    guard role == .primary, theirs.role == .replica, theirs.isReplicating else { return false }
    if let branch = theirs.history, let history = own.history { return branch.isSameBranch(as: history) }
    // The replica does not name its source, so this server must be the only one that could be it.
    return peers.indices.allSatisfy { other in
      guard other != context.here, other != node else { return true }
      guard let record = peers.report(of: other, context) else { return memory.known[context.names[other]] == nil }
      return record.role?.role != .primary && !record.isEligible
    }
  }

  private mutating func hear(_ peers: PeerTable, _ context: Context) {
    for node in peers.indices {
      if let record = peers.report(of: node, context)?.role { memory.hear(record, from: context.names[node]) }
    }
  }

  /// Returns an ID for a new tenure as primary. It differs from this node's earlier IDs, and is never 0.
  private func freshTenure(_ context: Context) -> UInt32 {
    WireID(name: "\(context.now.nanoseconds) \(memory.tenure ?? 0)").rawValue
  }
}
