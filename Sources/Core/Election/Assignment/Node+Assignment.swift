// What a node does about configurations that disagree: it tells the others which addresses it has in which groups, hears the same
// of them, and keeps its groups as all of them can agree on (`Assignment`).

import Base

/// What a node knows of the other nodes' assignments of addresses to groups.
package struct Agreement: Hashable, Codable, Sendable {
  /// What the others report, by their identity; nothing of those that read the same configuration.
  var peers: [WireID: PeerAssignment] = [:]
  /// When the groups are to be looked at again, since something has changed.
  var reviewAt: Instant?
  /// What is told of each group; nothing while all agree.
  private(set) var reports: [WireID: Report] = [:]
  /// The groups by their addresses.
  private var owners: [AddressSpans: WireID] = [:]
  /// Whether the groups are not yet as the configuration has them.
  private(set) var isDeferred = false
  /// What the configurations disagree about.
  package internal(set) var disagreements: [Disagreement] = []

  /// What is told of a group: its addresses, and which of them the configuration has in another one.
  struct Report: Hashable, Codable, Sendable {
    let addresses: AddressSpans
    let leaving: AddressSpans
  }

  /// Changes what is told. Whether that is anything else.
  mutating func tell(_ new: [WireID: Report]) -> Bool {
    guard new != reports else { return false }
    reports = new
    owners = Dictionary(zip(new.values.map(\.addresses), new.keys), uniquingKeysWith: min)
    isDeferred = new.contains { !$0.value.leaving.isEmpty }
    return true
  }

  /// Whether nothing is known to disagree.
  var isComplete: Bool { peers.isEmpty && reports.isEmpty }

  /// Whether the groups of others matter that are as they are here.
  var hasDisagreement: Bool { isDeferred || !disagreements.isEmpty }

  /// Whether a record names the same addresses as this node does.
  func isAsHere(_ record: GroupRecord) -> Bool {
    record.addresses.isEmpty || record.leaving.isEmpty && reports[record.id]?.addresses == record.addresses
  }

  /// The group that a peer's record is about: the one of its name, or one that has the same addresses under another name.
  func index(of record: GroupRecord, from peer: WireID, in groups: [WireID: Int]) -> Int? {
    if let index = groups[record.id] { return isFormerName(record, of: peer) ? nil : index }
    guard let id = owners[record.addresses], peers[peer]?.entries[id] == nil else { return nil }
    return groups[id]
  }

  /// Whether a peer says that it has a group no more, whose addresses it has under another name.
  private func isFormerName(_ record: GroupRecord, of peer: WireID) -> Bool {
    guard record.priority == 0, record.addresses.isEmpty, let report = reports[record.id] else { return false }
    return peers[peer]?.groups(with: report.addresses) ?? 0 > 0
  }

  /// How long changes are collected.
  static let delay: Duration = .milliseconds(2)
  /// How long a group counts that its node does not mention: by then it has been told for certain if it is still there.
  static func memory(_ timing: Timing) -> Duration { max(timing.interval * 20, .seconds(2)) }

  mutating func reviewSoon(at now: Instant) { reviewAt = min(reviewAt ?? now + Self.delay, now + Self.delay) }
}

extension Node {
  // MARK: Telling and hearing

  /// What is reported on some groups in a session.
  mutating func records(on indices: some Collection<Int>, to session: Int, at now: Instant) -> [GroupRecord] {
    let (context, node) = (context(at: now), sessions[session].node)
    var records: [GroupRecord] = []
    records.reserveCapacity(indices.count)
    for index in indices { records.append(groups.ask(index) { $0.record(context, to: node) }) }
    guard !agreement.reports.isEmpty else { return records }
    let differs = sessions[session].report.map { $0.fingerprint != directory.fingerprint } ?? false
    for (place, index) in indices.enumerated() where records[place].priority > 0 || records[place].votes {
      let departing = groups[index].departing.isEmpty ? [] : Array(groups[index].departing.values.joined())
      guard let report = agreement.reports[records[place].id], differs || agreement.isDeferred || !departing.isEmpty
      else { continue }
      records[place].addresses =
        departing.isEmpty ? report.addresses : AddressSpans(of: groups[index].addresses + departing)
      records[place].leaving = report.leaving
    }
    return records
  }

  /// Takes what a peer says of addresses.
  mutating func hearAssignment(_ heartbeat: Heartbeat, from session: PeerSession, at now: Instant) {
    let id = session.id
    guard agreement.peers[id] != nil || heartbeat.groups.contains(where: { !$0.addresses.isEmpty }) else { return }
    if agreement.reports.isEmpty { _ = agreement.tell(reports(leaving: [])) }
    let isSame = heartbeat.fingerprint == directory.fingerprint
    var isNews = false
    for record in heartbeat.groups {
      let isNew = agreement.peers[id, default: PeerAssignment()].take(record, isSame: isSame, at: now)
      // Most configurations differ in something else than addresses.
      if isNew, agreement.hasDisagreement || !agreement.isAsHere(record) { isNews = true }
    }
    if forgetFormerGroups(of: session, by: heartbeat, isNews: isNews, at: now) { isNews = true }
    if agreement.peers[id]?.entries.isEmpty == true { agreement.peers[id] = nil }
    if isNews { agreement.reviewSoon(at: now) }
  }

  /// Whether the groups must be up to date before a record is taken. A successor would take along an address that has just gone to
  /// another group, and a master's report would be lost on a group that is about to have the same addresses.
  func isUrgent(_ record: GroupRecord, from session: PeerSession) -> Bool {
    record.handover == .release && record.handoverPeer == directory.members.ids[settings.here]
      || record.state == .master && agreement.index(of: record, from: session.id, in: directory.groups) == nil
  }

  /// Forgets the groups that a peer has no more. Whether there were any.
  private mutating func forgetFormerGroups(
    of session: PeerSession,
    by heartbeat: Heartbeat,
    isNews: Bool,
    at now: Instant
  ) -> Bool {
    guard var peer = agreement.peers.removeValue(forKey: session.id) else { return false }
    defer { agreement.peers[session.id] = peer }
    // Each regular heartbeat mentions all groups.
    var isAny = peer.forget(olderThan: now - Agreement.memory(session.timing))
    let served = heartbeat.groups.lazy.filter { $0.priority > 0 }
    // A new name is news.
    if isNews, peer.forget(renamedTo: Array(served), at: now) { isAny = true }
    // Who has the same file and names no addresses has just the groups of that file.
    let isSettled = heartbeat.fingerprint == directory.fingerprint && served.contains(where: \.addresses.isEmpty)
    return isSettled && peer.forget(allBut: directory.groups) || isAny
  }

  /// Forgets what a peer has said that is gone or has restarted. Before anything is taken over from it, the groups have their
  /// addresses again.
  mutating func forgetAssignment(of session: PeerSession, _ turn: inout Turn) {
    if agreement.peers.removeValue(forKey: session.id) != nil { review(&turn) }
  }

  /// Takes for granted that a peer which read the same configuration until now still does, as long as it has not said otherwise.
  mutating func assumeAssignments(at now: Instant) {
    for session in sessions where session.isAlive && agreement.peers[session.id] == nil {
      guard session.report?.fingerprint == directory.fingerprint else { continue }
      agreement.peers[session.id] = assumedAssignment(of: session, at: now)
    }
  }

  /// A node that says nothing of addresses has them where its configuration says, which those here may not be yet.
  private func assumedAssignment(of session: PeerSession, at now: Instant) -> PeerAssignment {
    PeerAssignment(file, isMaster: { isMaster(session.node, of: $0) }, at: now)
  }

  private func isMaster(_ node: Int, of group: WireID) -> Bool {
    index(of: group).map { groups[$0].peers[node].record?.state == .master } ?? false
  }

  // MARK: The groups in force

  /// Brings the groups into the form that all configurations allow, if that has changed.
  mutating func review(_ turn: inout Turn) {
    agreement.reviewAt = nil
    let result = assignment(at: turn.now)
    if result.groups != settings.groups {
      let former = settings.groups
      adopt(result.groups, under: directory.fingerprint, &turn)
      reconfigureGroups(from: former, Array(settings.nodes.indices), &turn)
      turn.changed.removeAll()
      updateAll(&turn) { _, _, outbox in outbox.isDirty = true }
    }
    note(result, &turn)
  }

  /// What all configurations together make of this one.
  func assignment(at now: Instant) -> Assignment.Result {
    guard !agreement.peers.isEmpty else { return Assignment.Result(groups: file.groups) }
    let peers = sessions.compactMap { session -> (node: Int, PeerAssignment)? in
      guard session.isAlive, let node = file.nodes.firstIndex(where: { WireID(name: $0.name) == session.id }) else {
        return nil
      }
      if let known = agreement.peers[session.id] { return (node, known) }
      guard session.report?.fingerprint == directory.fingerprint else { return nil }
      return (node, assumedAssignment(of: session, at: now))
    }
    return Assignment.resolveDisputed(file, former: settings, isHeld: { groups[$0].isMaster }, peers: peers)
  }

  /// What is to be told of each group.
  private func reports(leaving: [AddressSpans]) -> [WireID: Agreement.Report] {
    var reports = [WireID: Agreement.Report](minimumCapacity: groups.count)
    for index in groups.indices {
      reports[groups[index].id] = Agreement.Report(
        addresses: AddressSpans(of: groups[index].settings.virtualAddresses),
        leaving: leaving.indices.contains(index) ? leaving[index] : AddressSpans()
      )
    }
    return reports
  }

  /// Keeps what is to be told of the groups, and says what the configurations disagree about.
  mutating func note(_ result: Assignment.Result, _ turn: inout Turn) {
    let differs = sessions.contains { $0.report.map { $0.fingerprint != directory.fingerprint } ?? false }
    let wasDeferred = agreement.isDeferred
    let isNeeded = differs || result.leaving.contains { !$0.isEmpty }
    if agreement.tell(isNeeded ? reports(leaving: result.leaving) : [:]), wasDeferred || agreement.isDeferred {
      repeatSoon(at: turn.now)
    }
    let said = Set(agreement.disagreements)
    for disagreement in result.disagreements where !said.contains(disagreement) {
      turn.outbox.journal(.configurationsDisagree(disagreement, node: directory.members.names[disagreement.node]))
    }
    agreement.disagreements = result.disagreements
    update(groups.indices.filter { groups[$0].setRivals(result, directory.members.names) }, &turn)
  }
}

extension Group {
  /// The addresses of the group in force.
  var addresses: [IPAddress] { settings.virtualAddresses.map(\.address) }

  /// Takes who answers for the group's addresses under another name. Whether that has changed.
  fileprivate mutating func setRivals(_ result: Assignment.Result, _ names: [String]) -> Bool {
    let former = (holder, isContested)
    holder = result.holders[id].map { names[$0] }
    isContested = result.contested.contains(id)
    if isContested { updateMastership { $0.hasRival = true } }
    return former != (holder, isContested)
  }
}
