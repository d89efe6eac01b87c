// What a running daemon cannot follow by a reload. The daemon refuses such a file by these rules, and `baton apply` plans by them.

import Base
import Settings

/// The way from one configuration to another, as one node sees it.
package struct ConfigurationChange {
  private let running: NodeConfiguration
  private let wanted: NodeConfiguration

  package init(from running: NodeConfiguration, to wanted: NodeConfiguration) {
    (self.running, self.wanted) = (running, wanted)
  }

  /// What differs and cannot be changed while running; empty when all can.
  package var needingRestart: [String] {
    let (old, new) = (running.settings, wanted.settings)
    var changes: [String] = []
    if old.cluster != new.cluster { changes.append("cluster") }
    if old.node.name != new.node.name { changes.append("node") }
    if old.node.addresses != new.node.addresses || old.node.boundAddresses != new.node.boundAddresses {
      changes.append("the addresses of \(old.node.name)")
    }
    if old.port != new.port { changes.append("heartbeat port") }
    if running.realtime != wanted.realtime { changes.append("realtime") }
    if old.isGated != new.isGated { changes.append("gate") }
    if running.controlGroup != wanted.controlGroup { changes.append("control group") }
    return changes
  }

  /// What changes that an arbiter cannot follow host by host, while a majority is needed; nil when nothing.
  package var ofArbiter: String? {
    let (old, new) = (running.settings, wanted.settings)
    guard old.hasQuorum, new.hasQuorum, old.arbiter != nil || new.arbiter != nil else { return nil }
    if old.arbiter?.prefix != new.arbiter?.prefix { return "the arbiter changes" }
    // Its members may be replaced one after the other.
    if let old = running.etcd, let new = wanted.etcd, Set(old.endpoints).isDisjoint(with: new.endpoints) {
      return "all endpoints are new, and may belong to a different etcd cluster"
    }
    // It knows a group by its name.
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
