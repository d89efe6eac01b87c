// Events on this host that the state machine does not see, such as the death of the agent or its guardian. They share
// the journal with the node's events, so that `why` shows every cause.

import Base
import Cloud
import Connections
import Control
import Guardian
import LinuxNetwork
import Outages
import Probes
import System

/// Something that the node itself did not see.
package enum HostEvent: Sendable {
  /// The agent before this one died, and its guardian released what it held.
  case agentDied(CrashReport)
  case guardian(GuardianNews)
  /// A hook has exited or timed out.
  case hookRan(group: String, hook: String, HookReport.Run)
  /// A hook was skipped because the queue is full, or because it is obsolete.
  case hookSkipped(group: String, hook: String, term: UInt64, cause: String)
  /// A program has failed the helper's test; nil when all the group's programs pass again.
  case program(group: String, fault: String?)
  /// The lease gate had been removed or changed by another program and is back.
  case gateRestored
  /// An address of this node does not work, or works again.
  case ownAddress(IPAddress, OwnAddresses.Fault?)
  /// Sending heartbeats on a path fails, or works again.
  case heartbeats(from: IPAddress, to: IPAddress, SendingFaults.News)
  /// A group's route or rule changed.
  case routing(RoutingNews)
  /// Something happened to a virtual service of a group.
  case service(ServiceEvent)
  /// The arbiter outside of the cluster does not answer, or does again.
  case arbiter(ArbiterState)
  /// Some of the arbiter's endpoints belong to another cluster, or none does any more.
  case strayEndpoints(String?)
  /// A probe could not run, because this host lacks a resource.
  case shortage(NotRunCause)
  /// Connections were reset after a move: of one group, or of many.
  case reset(group: String?, ResetCount)
  /// A client used the action token, or tried to.
  case action(ActionEvent)
  /// A BGP session changed.
  case bgp(BGPEvent)
  /// A group's cloud provider reported a result.
  case provider(group: String, ProviderEvent)
  /// An outage that this node or another one has measured, as it is known at some time of this node's clock.
  case outage(MeasuredOutage, by: String, at: Instant)

  /// This agent started, after the given previous run.
  case started(version: String, after: FormerRun?)
  /// A configuration comes into force, at the request of a user or a signal.
  case reloaded(by: String, changes: [String])
  case groupsAdded([String])
  case groupRenamed(String, from: String)
  /// The wall clock was set.
  case clockSet(by: Duration)
  /// The flight recording of the last minutes was saved to a file.
  case recorded(String, because: String)
  /// A drill begins or goes on; nil when it has ended.
  case drill(DrillMark?)

  /// Builds the events for connection resets. More than eight groups share one event.
  package static func reporting(_ resets: [String: ResetCount]) -> [HostEvent] {
    guard resets.count <= 8 else { return [.reset(group: nil, resets.values.reduce(ResetCount(), +))] }
    return resets.sorted { $0.key < $1.key }.map { .reset(group: $0.key, $0.value) }
  }

  package func record(sequence: UInt64, at time: Timestamp) -> EventRecord {
    var record = EventRecord(
      sequence: sequence,
      time: self.time ?? time,
      level: level,
      group: group,
      kind: kind,
      message: message,
      fields: fields
    )
    if case .outage(let outage, _, _) = self, outage.groups.count > 1 { record.groups = outage.groups }
    if case .drill(let mark?) = self, mark.groups.count > 1 { record.groups = mark.groups }
    if case .groupsAdded(let names) = self, names.count > 1 { record.groups = names }
    return record
  }

  private var level: EventRecord.Level {
    switch self {
    case .hookRan(_, _, let run): run.succeeded ? .info : .warning
    case .ownAddress(_, nil), .heartbeats(_, _, .ended): .info
    case .arbiter(let arbiter): arbiter.fault == nil ? .info : .warning
    case .started(_, let former): former.map { $0.end == .inOrder } ?? true ? .info : .warning
    case .strayEndpoints(nil), .program(_, nil): .info
    case .recorded, .routing(.accepted), .reset, .reloaded, .drill: .info
    case .groupsAdded, .groupRenamed: .info
    case .service(let event): event.level
    case .bgp(let event): event.level
    case .provider(_, let event): event.level
    case .action(let event): event.isAdmitted ? .info : .warning
    case .outage(let outage, _, _): outage.level
    default: .warning
    }
  }

  private var group: String? {
    switch self {
    case .hookRan(let group, _, _), .hookSkipped(let group, _, _, _), .program(let group, _): group
    case .service(let event): event.name.group
    case .groupsAdded(let names): names.count == 1 ? names[0] : nil
    case .groupRenamed(let group, _): group
    case .reset(let group, _): group
    case .provider(let group, _): group
    case .action(let event): event.group
    case .outage(let outage, _, _): outage.groups.count == 1 ? outage.groups[0] : nil
    case .drill(let mark): mark?.groups.count == 1 ? mark?.groups.first : nil
    case .strayEndpoints, .bgp, .reloaded: nil
    case .agentDied, .guardian, .gateRestored, .ownAddress, .heartbeats, .shortage, .started, .clockSet, .recorded,
      .routing, .arbiter:
      nil
    }
  }

  /// The time of the event, if it was reported later than it happened.
  private var time: Timestamp? {
    if case .agentDied(let report) = self { report.time } else { nil }
  }

  private var kind: EventKind {
    switch self {
    case .agentDied: .agent
    case .guardian: .guardian
    case .gateRestored: .lease
    case .hookRan, .hookSkipped: .hook
    case .program: .program
    case .ownAddress, .heartbeats: .path
    case .routing: .routes
    case .service(let event): event.kind
    case .arbiter, .strayEndpoints: .arbiter
    case .shortage: .shortage
    case .reset: .reset
    case .action: .action
    case .bgp: .bgp
    case .provider: .provider
    case .outage(let outage, _, _): outage.isUncertain ? .uncertain : .outage
    case .groupsAdded, .groupRenamed: .group
    case .started: .start
    case .reloaded: .configuration
    case .clockSet: .clock
    case .recorded: .recording
    case .drill: .drill
    }
  }

  private var message: String {
    switch self {
    case .agentDied(let report): "\(report)"
    case .guardian(let news): "\(news)"
    case .hookRan(let group, let hook, let run):
      "\(group): hook \(hook) \(run.result)\(run.succeeded ? " in \(Duration.milliseconds(run.tookMilliseconds).readable)" : "")"
    case .hookSkipped(let group, let hook, let term, let cause):
      "\(group): hook \(hook) of term \(term) was skipped: \(cause)"
    case .program(let group, let fault): "\(group): \(fault ?? "all programs can run again")"
    case .gateRestored: "another program removed or changed the lease gate in nf_tables; restored"
    case .ownAddress(let address, let fault?): fault.description(of: address)
    case .ownAddress(let address, nil): "\(address), an address of this node, is usable now"
    case .heartbeats(let from, let to, .began(let cause)):
      "cannot send heartbeats from \(from) to \(to): \(cause)"
    case .heartbeats(let from, let to, .ended(let count)):
      "heartbeats from \(from) to \(to) are being sent again, after \(count) failures"
    case .routing(.refused(let entry, let cause)):
      "add \(entry): \(cause); serving the VIPs without it, and retrying"
    case .routing(let news): "\(news)"
    case .service(let event): event.message
    case .action(let event): event.message
    case .bgp(let event): event.message
    case .provider(let group, let event): "\(group): \(event.message)"
    case .outage(let outage, _, _): outage.message
    case .arbiter(let arbiter):
      arbiter.fault.map { "the arbiter does not answer: \($0)" } ?? "the arbiter answers, at \(arbiter.endpoint)"
    case .strayEndpoints(let text): text ?? "the etcd endpoints belong to one cluster again"
    case .shortage(let cause):
      "a probe could not run, so its service's health is unknown: \(cause.text)"
        + (cause.kind == .fileLimit ? "; raise LimitNOFILE= of the service" : "")
    case .reset(let group, let count):
      (group.map { "\($0): " } ?? "")
        + (ConnectionsReport(listed: 0, aborted: count.aborted, tickled: count.tickled).note ?? "reset nothing")
    case .started(let version, let former): "agent started, version \(version)" + (former.map { "; \($0)" } ?? "")
    case .reloaded(let requester, let changes):
      "configuration reloaded by \(requester): \(ReloadReport.summary(of: changes))"
    case .clockSet(let step):
      "the wall clock was set \(step < .zero ? "back" : "forward") by \((step < .zero ? .zero - step : step).readable)"
    case .drill(let mark?):
      "\(abridged(mark.groups, to: 8)): drill in progress, for up to \(Duration.seconds(mark.seconds).readable)"
    case .groupsAdded(let names): "\(abridged(names, to: 8)): added to the configuration"
    case .groupRenamed(let group, let former): "\(group): takes over the VIPs and the history of \(former)"
    case .drill(nil): "drill ended"
    case .recorded(let path, let cause): "flight recording saved to \(path): \(cause)"
    }
  }

  private var fields: [String: String] {
    switch self {
    case .agentDied(let report):
      AgentDeathPayload(
        pid: Int(report.pid),
        end: "\(report.end)",
        took: report.took,
        obituaries: report.obituaries,
        restarts: report.restarts,
        failures: report.failures
      ).fields
    case .guardian(.replaced(let old, let end, let new, let took)):
      ["pid": "\(old)", "end": "\(end)", "by": "\(new)", "tookMicroseconds": "\(took.nanoseconds / 1000)"]
    case .guardian(.missing(let old, let end, let cause)): ["pid": "\(old)", "end": "\(end)", "cause": cause]
    case .gateRestored: [:]
    case .ownAddress(let address, _): ["local": "\(address)"]
    case .heartbeats(let from, let to, .began(let cause)):
      ["local": "\(from)", "remote": "\(to)", "cause": "\(cause)"]
    case .heartbeats(let from, let to, .ended(let count)):
      ["local": "\(from)", "remote": "\(to)", "refused": "\(count)"]
    case .routing(.refused(let entry, let cause)), .routing(.remains(let entry, let cause)):
      ["entry": "\(entry)", "cause": "\(cause)"]
    case .routing(.accepted(let entry)), .routing(.restored(let entry)): ["entry": "\(entry)"]
    case .service(let event): event.fields
    case .action(let event): event.fields
    case .bgp(let event): event.fields
    case .provider(_, let event): event.fields
    case .outage(let outage, let node, let now): outage.payload(by: node, at: now).fields
    case .arbiter(let arbiter):
      ["endpoint": arbiter.endpoint].merging(arbiter.fault.map { ["cause": $0] } ?? [:]) { old, _ in old }
    case .strayEndpoints(let text): text.map { ["cause": $0] } ?? [:]
    case .shortage(let cause): ["cause": cause.text]
    case .reset(_, let count): ["aborted": "\(count.aborted)", "tickled": "\(count.tickled)"]
    case .started(let version, let former):
      StartPayload(version: version, aliveUntil: former?.aliveUntil, end: former?.end).fields
    case .reloaded(let requester, let changes): ReloadPayload(requester: requester, changes: changes).fields
    case .clockSet(let step): ClockPayload(step: step).fields
    case .drill(let mark): DrillPayload(seconds: mark?.seconds).fields
    case .groupsAdded: GroupPayload(formerName: nil).fields
    case .groupRenamed(_, let former): GroupPayload(formerName: former).fields
    case .recorded(let path, let cause): ["path": path, "cause": cause]
    case .hookRan(_, let hook, let run):
      ["hook": hook, "result": run.result, "tookMilliseconds": "\(run.tookMilliseconds)"]
    case .program(_, let fault): ["became": fault == nil ? "passing" : "failing"]
    case .hookSkipped(_, let hook, let term, _): ["hook": hook, "term": "\(term)"]
    }
  }
}
