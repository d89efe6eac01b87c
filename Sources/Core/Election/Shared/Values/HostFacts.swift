// What the agent knows of its host and the node passes on to the peers.

import Base
import Heartbeats
import Settings

/// A change of such a fact.
package enum HostNews: Hashable, Codable, Sendable {
  /// The keys in force, in the order of the key file.
  case keys([KeyTag])
  /// Whether the configuration file was refused.
  case fileRefused(Bool)
  /// The hooks of a group whose last run has failed.
  case failedHooks(group: WireID, HookSet)
  /// Whether a group's provider fails.
  case providerFails(group: WireID, Bool)
  case programs(group: WireID, ProgramVerdict)
  /// Nil when the group no longer has a provider.
  case providerStage(group: WireID, ProviderStage?)

  /// The group whose planned moves depend on the news.
  var group: WireID? {
    switch self {
    case .providerFails(let group, _), .providerStage(let group, _), .programs(let group, _): group
    case .keys, .fileRefused, .failedHooks: nil
    }
  }
}

/// The facts as they stand. A node that was not told its keys says nothing of its host.
package struct HostFacts: Hashable, Codable, Sendable {
  package private(set) var keys: [KeyTag] = []
  package private(set) var hasRefusedFile: Bool = false
  /// The longest time by which this agent has been late.
  package private(set) var worstLateness: Duration = .zero
  /// Only groups that have any.
  package private(set) var failedHooks: [WireID: HookSet] = [:]
  private(set) var providerStages: [WireID: ProviderStage] = [:]

  /// - Returns: Whether anything has changed.
  mutating func take(_ news: HostNews) -> Bool {
    switch news {
    case .keys(let new): return exchange(&keys, with: new) != new
    case .fileRefused(let new): return exchange(&hasRefusedFile, with: new) != new
    case .failedHooks(let group, let hooks):
      let former: HookSet = failedHooks[group] ?? .init()
      return setFailures(hooks.with(provider: former.hasProvider).with(programs: former.programs), of: group)
    case .programs(let group, let verdict):
      return setFailures(failedHooks[group, default: HookSet()].with(programs: verdict), of: group)
    case .providerStage(let group, let new): return exchange(&providerStages[group], with: new) != new
    case .providerFails(let group, let fails):
      return setFailures(failedHooks[group, default: HookSet()].with(provider: fails), of: group)
    }
  }

  mutating func note(lateness: Duration) { worstLateness = max(worstLateness, lateness) }

  private mutating func setFailures(_ hooks: HookSet, of group: WireID) -> Bool {
    let new: HookSet? = hooks.isEmpty ? nil : hooks
    return exchange(&failedHooks[group], with: new) != new
  }

  func record(maintenanceEnd: Instant?) -> HostRecord? {
    guard !keys.isEmpty else { return nil }
    var record = HostRecord(keys: keys, hasRefusedFile: hasRefusedFile, maintenanceEnd: maintenanceEnd)
    record.worstLateness = worstLateness
    return record
  }

  /// Adds to a group's record what only status shows.
  ///
  /// - Parameter differs: Whether the receiver has another configuration, and so perhaps other probes.
  func complete(_ record: inout GroupRecord, of group: GroupSettings, differs: Bool) {
    record.failedHooks = (failedHooks[record.id] ?? HookSet()).with(staleProbe: record.failedHooks.hasStaleProbe)
    if differs, !keys.isEmpty, !group.probes.isEmpty { record.probeList = group.probeList }
  }
}

/// What keeps this host from serving addresses, whichever group has them.
struct HostFaults: Hashable, Codable, Sendable {
  /// The interfaces without a carrier.
  var downLinks: Set<String> = []
  var addressFaults: [VirtualAddress: AddressFault] = [:]
  /// Why this host cannot speak VRRP for groups.
  var routerFaults: [WireID: String] = [:]
}
