// Handles configurations that differ between nodes. A node tells its peers which addresses it has in which groups,
// receives their lists, and arranges its groups in a way that all nodes agree on (`Assignment`).

import Base
import Heartbeats

extension Node {
  // MARK: Exchanging assignments

  /// Returns the heartbeat records of the given groups for the peer of one session.
  mutating func records(on indices: some Collection<Int>, to session: Int, at now: Instant) -> [GroupRecord] {
    let (context, node) = (context(at: now), sessions[session].node)
    var records: [GroupRecord] = []
    records.reserveCapacity(indices.count)
    for index in indices { records.append(groups.ask(index) { $0.record(context, to: node) }) }
    let differs = sessions[session].report.map { $0.fingerprint != settingsIndex.fingerprint } ?? false
    if differs || !host.failedHooks.isEmpty {
      for (place, index) in indices.enumerated() {
        host.complete(&records[place], of: settings.groups[index], differs: differs)
      }
    }
    guard !reconciliation.reports.isEmpty else { return records }
    for (place, index) in indices.enumerated() where records[place].priority > 0 || records[place].votes {
      let departing =
        groups[index].addresses.departing.isEmpty ? [] : Array(groups[index].addresses.departing.values.joined())
      guard let report = reconciliation.reports[records[place].id],
        differs || reconciliation.isDeferred || !departing.isEmpty
      else { continue }
      records[place].addresses =
        departing.isEmpty
        ? report.addresses : AddressSpans(of: settings.groups[index].virtualAddresses.map(\.address) + departing)
      records[place].hasStandIns = departing.isEmpty && !settings.groups[index].standIns.isEmpty
      records[place].leaving = report.leaving
      records[place].addressDigest = report.digest
    }
    return records
  }

  /// Stores the assignment of addresses to groups that a peer's heartbeat reports, and schedules a review if it
  /// matters.
  mutating func hearAssignment(_ heartbeat: Heartbeat, from session: PeerSession, at now: Instant) {
    let id = session.id
    guard reconciliation.peers[id] != nil || heartbeat.groups.contains(where: { !$0.addresses.isEmpty }) else { return }
    if reconciliation.reports.isEmpty { _ = reconciliation.replaceReports(reports(leaving: [])) }
    let isSame = heartbeat.fingerprint == settingsIndex.fingerprint
    var isNews = false
    for record in heartbeat.groups {
      let isNew = reconciliation.peers[id, default: PeerAssignment()].take(record, isSame: isSame, at: now)
      // Most configuration mismatches do not concern addresses, and need no review of the assignment.
      if isNew, reconciliation.hasDisagreement || !reconciliation.hasOwnAddresses(record) { isNews = true }
    }
    if forgetFormerGroups(of: session, by: heartbeat, isNews: isNews, at: now) { isNews = true }
    if reconciliation.peers[id]?.entries.isEmpty == true { reconciliation.peers[id] = nil }
    if isNews { reconciliation.reviewSoon(at: now) }
  }

  /// Whether the assignment of addresses must be recomputed before this record is processed. Otherwise a successor
  /// would take over an address that has just moved to another group, or a master's record would match no local group
  /// although one is about to get the same addresses.
  func isUrgent(_ record: GroupRecord, from session: PeerSession) -> Bool {
    record.handover == .release && record.handoverPeer == settingsIndex.members.ids[settings.here]
      || record.state == .master && reconciliation.index(of: record, from: session.id, in: settingsIndex.groups) == nil
  }

  /// Returns the local name of a peer's group, which differs after a rename until the files agree.
  package func localName(of group: WireID, on peer: WireID) -> String? {
    let position: Int? = index(of: group) ?? reconciliation.group(knownAs: group, on: peer).flatMap { index(of: $0) }
    return position.map { settings.groups[$0].name }
  }

  /// Forgets the groups that a peer no longer has. Returns whether any were forgotten.
  private mutating func forgetFormerGroups(
    of session: PeerSession,
    by heartbeat: Heartbeat,
    isNews: Bool,
    at now: Instant
  ) -> Bool {
    guard var peer = reconciliation.peers.removeValue(forKey: session.id) else { return false }
    defer { reconciliation.peers[session.id] = peer }
    // Each regular heartbeat lists all groups, so a group that has long been missing is gone.
    var isAny = peer.forget(olderThan: now - ConfigReconciliation.memory(session.timing))
    let served = heartbeat.groups.lazy.filter { $0.priority > 0 }
    // A rename always sets `isNews`, so the search for renamed groups can be skipped otherwise.
    if isNews, peer.forget(renamedTo: Array(served), at: now) { isAny = true }
    // A peer that has the same configuration and lists no addresses has exactly the groups of that configuration.
    let isSettled: Bool =
      heartbeat.fingerprint == settingsIndex.fingerprint && served.contains(where: \.addresses.isEmpty)
    return isSettled && peer.forget(allBut: settingsIndex.groups) || isAny
  }

  /// Forgets the address assignment of a peer that has died or restarted. The assignment is recomputed at once, so that
  /// the groups have their configured addresses before any takeover from that peer.
  mutating func forgetAssignment(of session: PeerSession, _ turn: inout Turn) {
    if reconciliation.peers.removeValue(forKey: session.id) != nil { reviewAssignment(&turn) }
  }

  /// Before a reload, records that each peer with the same configuration keeps the old assignment until it reports
  /// another.
  mutating func assumeAssignments(at now: Instant) {
    for session in sessions where session.isAlive && reconciliation.peers[session.id] == nil {
      guard session.report?.fingerprint == settingsIndex.fingerprint else { continue }
      reconciliation.peers[session.id] = assumedAssignment(of: session, at: now)
    }
  }

  /// Returns the assignment of a peer that reports no addresses. Such a peer follows the configuration file, even if
  /// this node's groups do not yet.
  private func assumedAssignment(of session: PeerSession, at now: Instant) -> PeerAssignment {
    PeerAssignment(reconciliation.file, isMaster: { isMaster(session.node, of: $0) }, at: now)
  }

  private func isMaster(_ node: Int, of group: WireID) -> Bool {
    index(of: group).map { groups[$0].peers[node].record?.state == .master } ?? false
  }

  // MARK: The groups in force

  /// Recomputes the assignment of addresses from all nodes' configurations, and reconfigures the groups if it has
  /// changed.
  mutating func reviewAssignment(_ turn: inout Turn) {
    reconciliation.reviewAt = nil
    let result = assignment(at: turn.now)
    if result.groups != settings.groups {
      let former = settings.groups
      adopt(result.groups, under: settingsIndex.fingerprint, &turn)
      reconfigureGroups(from: former, Array(settings.nodes.indices), &turn)
      turn.changed.removeAll()
      updateAll(&turn) { $1.tellPeers() }
    }
    note(result, &turn)
  }

  /// Returns the groups that result from reconciling this node's configuration with those of its live peers.
  func assignment(at now: Instant) -> Assignment.Result {
    guard !reconciliation.peers.isEmpty else { return Assignment.Result(groups: servedFile.groups) }
    let peers = sessions.compactMap { session -> (node: Int, PeerAssignment)? in
      guard session.isAlive,
        let node = reconciliation.file.nodes.firstIndex(where: { WireID(name: $0.name) == session.id })
      else {
        return nil
      }
      if let known = reconciliation.peers[session.id] { return (node, known) }
      guard session.report?.fingerprint == settingsIndex.fingerprint else { return nil }
      return (node, assumedAssignment(of: session, at: now))
    }
    return Assignment.result(
      servedFile,
      former: settings,
      isHeld: { groups[$0].isMaster },
      peers: peers
    )
  }

  /// Returns the address lists to report to the peers for each group.
  private func reports(leaving: [AddressSpans]) -> [WireID: ConfigReconciliation.Report] {
    var reports = [WireID: ConfigReconciliation.Report](minimumCapacity: groups.count)
    for index in groups.indices {
      let addresses = AddressSpans(identifying: groups[index].settings)
      reports[groups[index].id] = ConfigReconciliation.Report(
        addresses: addresses,
        leaving: leaving.indices.contains(index) ? leaving[index] : AddressSpans(),
        digest: addresses.mayBeWidened ? AddressList(groups[index].settings.virtualAddresses).digest : nil
      )
    }
    return reports
  }

  /// Stores the address lists to report to the peers, logs new disagreements between the configurations, and tells each
  /// group about its rivals.
  mutating func note(_ result: Assignment.Result, _ turn: inout Turn) {
    let differs = sessions.contains { $0.report.map { $0.fingerprint != settingsIndex.fingerprint } ?? false }
    let wasDeferred = reconciliation.isDeferred
    let isNeeded = differs || result.leaving.contains { !$0.isEmpty }
    if reconciliation.replaceReports(isNeeded ? reports(leaving: result.leaving) : [:]),
      wasDeferred || reconciliation.isDeferred
    {
      repeatSoon(at: turn.now)
    }
    let said = Set(reconciliation.disagreements)
    for disagreement in result.disagreements where !said.contains(disagreement) {
      turn.outbox.journal(.configurationsDisagree(disagreement, node: settingsIndex.members.names[disagreement.node]))
    }
    reconciliation.disagreements = result.disagreements
    let changed: [Int] = groups.indices.filter { index in
      let id: WireID = groups[index].id
      let holder: String? = result.holders[id].map { settingsIndex.members.names[$0] }
      return groups[index].setRivals(holder: holder, isContested: result.contested.contains(id)) == .changed
    }
    update(changed, &turn)
  }
}
