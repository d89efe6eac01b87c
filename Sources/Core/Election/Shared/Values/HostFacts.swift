// The facts about this host that heartbeats pass on to the peers.

import Base
import Heartbeats
import Settings

/// A change to one of the `HostFacts`.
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
  /// The progress of the group's cloud provider. Nil if the group no longer has a provider.
  case providerStage(group: WireID, ProviderStage?)

  /// The group whose planned moves depend on this change, or nil if no move does.
  var group: WireID? {
    switch self {
    case .providerFails(let group, _), .providerStage(let group, _), .programs(let group, _): group
    case .keys, .fileRefused, .failedHooks: nil
    }
  }
}

/// The current facts about this host. Heartbeats carry them only once the node has been given its keys.
package struct HostFacts: Hashable, Codable, Sendable {
  package private(set) var keys: [KeyTag] = []
  package private(set) var hasRefusedFile: Bool = false
  /// The longest time by which this agent has been late.
  package private(set) var worstLateness: Duration = .zero
  /// The failed hooks of each group. Groups without failures have no entry.
  package private(set) var failedHooks: [WireID: HookSet] = [:]
  private(set) var providerStages: [WireID: ProviderStage] = [:]

  mutating func note(_ news: HostNews) -> RuleResult {
    switch news {
    case .keys(let new): return Self.set(&keys, to: new)
    case .fileRefused(let new): return Self.set(&hasRefusedFile, to: new)
    case .failedHooks(let group, let hooks):
      let former: HookSet = failedHooks[group] ?? .init()
      return setFailures(hooks.with(provider: former.hasProvider).with(programs: former.programs), of: group)
    case .programs(let group, let verdict):
      return setFailures(failedHooks[group, default: HookSet()].with(programs: verdict), of: group)
    case .providerStage(let group, let new): return Self.set(&providerStages[group], to: new)
    case .providerFails(let group, let fails):
      return setFailures(failedHooks[group, default: HookSet()].with(provider: fails), of: group)
    }
  }

  mutating func note(lateness: Duration) { worstLateness = max(worstLateness, lateness) }

  private mutating func setFailures(_ hooks: HookSet, of group: WireID) -> RuleResult {
    let new: HookSet? = hooks.isEmpty ? nil : hooks
    return Self.set(&failedHooks[group], to: new)
  }

  private static func set<Fact: Equatable>(_ fact: inout Fact, to new: Fact) -> RuleResult {
    exchange(&fact, with: new) == new ? .settled : .changed
  }

  func record(maintenanceEnd: Instant?) -> HostRecord? {
    guard !keys.isEmpty else { return nil }
    var record = HostRecord(keys: keys, hasRefusedFile: hasRefusedFile, maintenanceEnd: maintenanceEnd)
    record.worstLateness = worstLateness
    return record
  }

  /// Adds the failed hooks and the probe list to a group's record, for the peers' status output.
  ///
  /// - Parameter differs: Whether the receiver has another configuration, and so perhaps other probes.
  func complete(_ record: inout GroupRecord, of group: GroupSettings, differs: Bool) {
    record.failedHooks = (failedHooks[record.id] ?? HookSet()).with(staleProbe: record.failedHooks.hasStaleProbe)
    if differs, !keys.isEmpty, !group.probes.isEmpty { record.probeList = group.probeList }
  }
}

/// The faults that keep this host from serving VIPs, across all groups.
struct HostFaults: Hashable, Codable, Sendable {
  /// The interfaces without a carrier.
  var downLinks: Set<String> = []
  var silentLinks: Set<String> = []
  var addressFaults: [VirtualAddress: AddressFault] = [:]
  /// The groups for which this host cannot use VRRP, each with the cause.
  var routerFaults: [WireID: String] = [:]

  /// Returns the faults of a group's VIPs.
  func of(_ group: GroupSettings) -> [VirtualAddress: AddressFault] {
    guard !addressFaults.isEmpty || !silentLinks.isEmpty else { return [:] }
    var faults: [VirtualAddress: AddressFault] = [:]
    for address in group.checkedAddresses where silentLinks.contains(address.interface) {
      faults[address] = .silentLink
    }
    for address in group.virtualAddresses { faults[address] = addressFaults[address] ?? faults[address] }
    return faults
  }
}
