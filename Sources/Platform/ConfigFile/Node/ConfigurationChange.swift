// The changes that a reload cannot apply. The daemon uses these rules to refuse a file, and `baton apply` to plan.

import Base
import Settings

/// A change of configuration, as one node sees it.
package struct ConfigurationChange {
  private let running: NodeConfiguration
  private let wanted: NodeConfiguration

  package init(from running: NodeConfiguration, to wanted: NodeConfiguration) {
    self.running = running
    self.wanted = wanted
  }

  /// The changed settings that a reload cannot apply.
  package var needingRestart: [String] { restartCauses.map(\.name) }

  /// Those among them after which the peers would no longer hear this node.
  package var cuttingOffPeers: [String] { restartCauses.filter(\.cutsOffPeers).map(\.name) }

  private struct RestartCause {
    let name: String
    var cutsOffPeers = false
  }

  private var restartCauses: [RestartCause] {
    let old = running.settings
    let new = wanted.settings
    var causes: [RestartCause] = []
    if old.cluster != new.cluster { causes.append(RestartCause(name: ClusterKey.cluster, cutsOffPeers: true)) }
    if old.node.name != new.node.name { causes.append(RestartCause(name: ClusterKey.node, cutsOffPeers: true)) }
    if old.node.addresses != new.node.addresses || old.node.boundAddresses != new.node.boundAddresses {
      causes.append(RestartCause(name: "the addresses of \(old.node.name)"))
    }
    if old.port != new.port { causes.append(RestartCause(name: "heartbeat port", cutsOffPeers: true)) }
    if running.realtime != wanted.realtime { causes.append(RestartCause(name: ClusterKey.realtime)) }
    if old.isGated != new.isGated { causes.append(RestartCause(name: ClusterKey.gate)) }
    if running.controlGroup != wanted.controlGroup { causes.append(RestartCause(name: "control group")) }
    return causes
  }

  /// A change that cannot be rolled out host by host while a majority depends on the arbiter; nil if there is none.
  package var ofArbiter: String? {
    let old = running.settings
    let new = wanted.settings
    guard old.hasQuorum, new.hasQuorum, old.arbiter != nil || new.arbiter != nil else { return nil }
    if old.arbiter?.prefix != new.arbiter?.prefix { return "the arbiter changes" }
    // The members of etcd may be replaced one at a time.
    if let old = running.etcd, let new = wanted.etcd, Set(old.endpoints).isDisjoint(with: new.endpoints) {
      return "all endpoints are new, and may belong to a different etcd cluster"
    }
    // The arbiter identifies a group by its name.
    let owners: [VirtualAddress.Identity: GroupSettings] = old.owners
    var ofStandIns: [IPAddress: GroupSettings] = [:]
    for group in old.groups { for address in group.standIns { ofStandIns[address] = group } }
    for group in new.groups {
      let former: [GroupSettings?] =
        group.virtualAddresses.map { owners[$0.identity] } + group.standIns.map { ofStandIns[$0] }
      for (address, owner) in zip(group.identifyingAddresses, former) {
        guard let owner, owner.name != group.name,
          [group.safety, owner.safety].contains(.quorum)
        else { continue }
        return "\(address.addressOrPort) moves from group \(quoted(owner.name)) to \(quoted(group.name))"
      }
    }
    return nil
  }
}

extension ClusterSettings {
  /// The group of each address.
  package var owners: [VirtualAddress.Identity: GroupSettings] {
    let pairs = groups.flatMap { group in group.virtualAddresses.map { ($0.identity, group) } }
    return Dictionary(pairs, uniquingKeysWith: { first, _ in first })
  }
}
