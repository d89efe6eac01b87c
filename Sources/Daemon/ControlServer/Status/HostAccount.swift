// Facts about a node's host, from the agent or from a peer's heartbeats. A dead peer's are not shown.

import Base
import Control
import Election
import Health
import Heartbeats
import Settings

/// One node's account of its host, for reports. It is a class because a copy for each group would be expensive.
final class HostAccount {
  private let index: Int
  private let snapshot: Snapshot
  /// Nil for this node.
  private let session: PeerSession?
  private let host: HostRecord?

  /// - Parameter index: The node's position.
  init(_ index: Int, _ snapshot: Snapshot) {
    self.index = index
    self.snapshot = snapshot
    session = snapshot.node.session(with: index)
    if let session {
      host = session.isAlive ? session.report?.host : nil
    } else {
      host = HostRecord(keys: snapshot.node.host.keys, hasRefusedFile: snapshot.node.host.hasRefusedFile)
    }
  }

  func completing(_ report: NodeReport) -> NodeReport {
    var report: NodeReport = report
    let own: [KeyTag] = snapshot.node.host.keys
    let end: Instant? = session == nil ? snapshot.node.maintenance.until : session?.report?.maintenanceEnd
    report.role = snapshot.settings.nodes[index].isWitness ? .witness : .node
    report.hearsUs = session?.hearsUs(at: snapshot.node.time)
    report.maintenanceUntil = host == nil ? nil : end.map(snapshot.wallClock)
    report.fileRefused = host?.hasRefusedFile
    report.keyIDs = host?.keys.map { Int($0.id) }
    report.conflictingKeyIDs = host?.keys.filter { key in own.contains { $0.id == key.id && $0 != key } }.map {
      Int($0.id)
    }
    let lateness: Duration? = session == nil ? snapshot.node.host.worstLateness : host?.worstLateness
    let timeout: Duration = session?.timing.lease ?? snapshot.node.timeout.length
    let lease: Duration = timeout.scaled(by: 1 - Timing.drift)
    if session == nil || session?.report != nil { report.timeoutMilliseconds = TimeoutReport.rounded(timeout) }
    report.lateness = lateness.map {
      LatenessReport(worst: $0, tolerated: max(lease - snapshot.settings.interval, .zero))
    }
    report.signingKeyID = snapshot.signingKeys[index].map(Int.init)
    return report
  }

  func completing(_ report: VoteReport.Voter) -> VoteReport.Voter {
    let settings: ClusterSettings = snapshot.settings
    // Heartbeats to and from a witness are seconds apart, so they would show gaps that have long closed.
    guard let host, !settings.node.isWitness, !settings.nodes[index].isWitness else { return report }
    var report: VoteReport.Voter = report
    let names: [String] = host.unreachedVoters.compactMap { id in
      settings.nodes.first { WireID(name: $0.name) == id }?.name
    }
    report.unreached = names.isEmpty ? nil : names
    report.lacksArbiter = host.lacksArbiter
    return report
  }

  /// Adds these facts to the report on the node's part in a group.
  func completing(_ report: GroupNodeReport, in group: GroupStatus, ranking: [Int]) -> GroupNodeReport {
    var report: GroupNodeReport = report
    let (record, failures): (GroupRecord?, HookSet?) = (group.records[index], self.failures(in: group))
    report.rank = ranking.firstIndex(of: index).map { $0 + 1 }
    // Verdicts are matched by position, so they cannot be read if the probe lists differ.
    if let list = record?.probeList, list != group.settings.probeList {
      report.probes = report.probes.map { PeerProbeReport(name: $0.name, outcome: .unknown) }
    }
    report.otherRole = otherRole(in: group).map { GroupNodeReport.Role(rawValue: $0.rawValue) }
    let superseder: WireID? = record?.role?.supersededBy
    report.supersededBy = superseder.flatMap { id in snapshot.settings.nodes.first { WireID(name: $0.name) == id }?.name
    }
    report.noStandbyReason = report.otherRole.map { "its database is a \($0)" } ?? noStandbyReason(in: group)
    report.unrouted = group.settings.delivery.bgp == nil ? nil : record.map { Int($0.unrouted) }
    if let record, record.priority > 0, let sessions = record.bgpSessions, sessions.isRanked {
      report.establishedSessions = Int(sessions.established)
      report.missingSessions = Int(sessions.missing)
    }
    report.awaitsHandover = record?.awaitsOperator
    if let loss = record?.drainLoss {
      report.drainLoss = DrainLossReport(connections: loss.connections.map { Int($0) }, cause: loss.cause.text)
    }
    report.lacksPrograms = failures.map { $0.programs == .cannotTakeOver }
    if record != nil, host != nil {
      report.unforwardedVIP = snapshot.unforwardedVIPs[WireID(name: group.settings.name)]?[report.node]?.description
    }
    report.failedHooks = failures?.hooks.map(\.rawValue)
    report.awaitsCloud = group.settings.delivery.provider == nil ? nil : record?.awaitsCloud
    report.providerFails = group.settings.delivery.provider == nil ? nil : failures?.hasProvider
    return report
  }

  /// Returns a warning if the node takes no part in comparing promotions.
  func promotionWarning(in group: GroupStatus) -> String? {
    guard group.primaries != nil, group.settings.vrrp == nil, let record = group.records[index], record.priority > 0,
      record.role == nil,
      group.records[snapshot.settings.here]?.role?.role != .writer
    else { return nil }
    return
      "\(snapshot.settings.nodes[index].name) does not compare promotions, so after a partition the VIPs may return to a "
      + "former primary; run the same release and configuration on all nodes"
  }

  /// A sentence for each hook of a group whose last run has failed on the node.
  func hookWarnings(in group: GroupStatus) -> [String] {
    (failures(in: group)?.hooks ?? []).map { (hook: Hook) in
      let name: String = snapshot.settings.nodes[index].name
      let failure = "hook \(hook.rawValue) failed on \(name)"
      guard session == nil else { return "\(failure); `baton status` there says how" }
      let run: HookReport.Run? = snapshot.hooks[group.settings.name]?.first { $0.name == hook.rawValue }?.last
      return failure + (run.map { ": \($0.result)" } ?? "")
    }
  }

  /// The programs that have failed their test. Heartbeats are not encrypted, and carry no cause.
  func programWarnings(in group: GroupStatus) -> [String] { programFaults(in: group) + staleProbeWarning(in: group) }

  private func staleProbeWarning(in group: GroupStatus) -> [String] {
    guard host != nil, let record = group.records[index], record.failedHooks.hasStaleProbe else { return [] }
    let name: String = snapshot.settings.nodes[index].name
    let outlook: String =
      record.state == .master ? "; after 60 s it hands over, if that probe passes on a node that is as fit" : ""
    return ["a probe is not being run on \(name), so its verdict there is out of date\(outlook)"]
  }

  private func programFaults(in group: GroupStatus) -> [String] {
    guard session != nil else { return snapshot.programFaults[group.settings.name]?.sorted() ?? [] }
    let place = "on \(snapshot.settings.nodes[index].name); `baton status` there says why"
    return switch failures(in: group)?.programs ?? .sound {
    case .sound: []
    case .impaired: ["a hook, check or provider cannot run or is kept in the sandbox \(place)"]
    case .cannotTakeOver: ["a hook or provider that a takeover needs cannot run \(place)"]
    }
  }

  private func failures(in group: GroupStatus) -> HookSet? {
    guard let record = group.records[index], host != nil else { return nil }
    return session == nil ? snapshot.node.host.failedHooks[record.id] ?? HookSet() : record.failedHooks
  }

  /// The role of the node's database, if the group needs the other one and nothing else is wrong.
  private func otherRole(in group: GroupStatus) -> DatabaseRole? {
    let probes: [ProbeSpecification] = group.settings.probes
    guard let record = group.records[index], record.state == .fault, record.reason == Self.probeFailure,
      record.probeList ?? group.settings.probeList == group.settings.probeList
    else { return nil }
    let failing = zip(probes, GroupHealth.unpackVerdicts(record.verdicts, count: probes.count))
      .filter { $1 != .passed && $0.consequence != .ignore }
    guard failing.allSatisfy({ $1 == .wrongRole }), let wanted = failing.first?.0.kind.role else { return nil }
    // A server that its cluster keeps from serving is no replica.
    if record.role?.role == .unknown { return nil }
    return wanted == .primary ? .replica : .primary
  }

  private static let probeFailure = Reason.ineligible(.probeFailing(name: "", outcome: .refused)).code

  private func noStandbyReason(in group: GroupStatus) -> String? {
    guard let record = group.records[index] else {
      return session?.isAlive == true ? "it does not report on this group" : "not heard"
    }
    if record.state == .backup, failures(in: group)?.programs == .cannotTakeOver {
      return "a hook or provider cannot run"
    }
    if record.state == .master || record.awaitsOperator { return nil }
    if record.state == .fault, record.keeping?.isLastResort == true { return nil }
    guard record.isEligible else { return Reason.text(code: record.reason) ?? "not eligible" }
    return record.state == .backup ? nil : "starting"
  }
}
