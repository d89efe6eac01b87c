// The key behind each setting. A reload names the keys that changed, in the order of these lists.

import Base
import Settings

/// A setting of `Whole`, and the key that decides it.
struct SettingKey<Whole> {
  let name: String
  let path: AnyKeyPath
  let differs: (Whole, Whole) -> Bool

  init<Value: Equatable>(_ name: String, in section: String? = nil, _ path: KeyPath<Whole, Value>) {
    self.name = section.map { "\($0).\(name)" } ?? name
    self.path = path
    differs = { $0[keyPath: path] != $1[keyPath: path] }
  }
}

extension SettingKey where Whole == NodeConfiguration {
  static var ofCluster: [Self] {
    [
      Self(ClusterKey.interval, in: ClusterKey.heartbeat, \.settings.interval),
      Self(ClusterKey.timeout, in: ClusterKey.heartbeat, \.settings.timeout),
      Self(ClusterKey.timeout, in: ClusterKey.heartbeat, \.settings.isPatient),
      Self(ClusterKey.pingVIP, in: ClusterKey.heartbeat, \.settings.pingsVIP),
      Self(ClusterKey.startupDelay, \.settings.startupDelay),
      Self(ClusterKey.carrierDelay, \.settings.carrierDelay),
      Self(ClusterKey.arbiter, \.settings.arbiter),
      Self(ClusterKey.arbiter, \.etcd),
      Self(ClusterKey.connectionSync, \.settings.serviceSync),
      Self(ClusterKey.bgp, \.settings.bgp),
      Self(ClusterKey.keyFile, \.keyFile),
      Self(ClusterKey.actionTokenFile, in: ClusterKey.control, \.actionTokenFile),
      Self(ClusterKey.concurrency, in: ClusterKey.probes, \.probesAtOnce),
      // These need a restart; see `ConfigurationChange`.
      Self(ClusterKey.cluster, \.settings.cluster),
      Self(ClusterKey.node, \.settings.node.name),
      Self(ClusterKey.port, in: ClusterKey.heartbeat, \.settings.port),
      Self(ClusterKey.realtime, \.realtime),
      Self(ClusterKey.gate, \.settings.isGated),
      Self(ClusterKey.group, in: ClusterKey.control, \.controlGroup),
    ]
  }
}

extension SettingKey where Whole == NodeSettings {
  static var ofNode: [Self] {
    [
      Self(NodeKey.addresses, \.addresses),
      Self(NodeKey.bind, \.bind),
      Self(NodeKey.interfaces, \.interfaces),
      Self(NodeKey.role, \.isWitness),
    ]
  }
}

extension SettingKey where Whole == GroupSettings {
  static var ofGroup: [Self] {
    [
      Self(GroupKey.virtualAddresses, \.virtualAddresses),
      Self(GroupKey.virtualAddresses, \.untracked),
      Self(GroupKey.virtualAddresses, \.withoutPrefixRoute),
      Self(GroupKey.virtualAddresses, \.labels),
      Self(GroupKey.virtualAddresses, \.preferred),
      Self(GroupKey.priority, \.priorities),
      Self(GroupKey.preempt, \.preempt),
      Self(GroupKey.preemptDelay, \.preemptDelay),
      Self(GroupKey.preemptDelay, \.awaitsConnectionSync),
      Self(GroupKey.handoverOnly, \.handoverOnly),
      Self(GroupKey.safety, \.safety),
      Self(GroupKey.safety, \.isSafetyDefault),
      Self(GroupKey.probes, \.probes),
      Self(GroupKey.require, \.rule),
      Self(GroupKey.whenAllFail, \.whenAllFail),
      Self(GroupKey.hooks, \.hooks),
      Self(GroupKey.runHooks, \.runHooks),
      Self(GroupKey.routes, \.routes),
      Self(GroupKey.rules, \.rules),
      Self(GroupKey.services, \.services),
      Self(GroupKey.vrrp, \.vrrp),
      Self(GroupKey.resetConnections, \.resetsConnections),
      Self(GroupKey.rideThrough, \.rideThrough),
      Self(GroupKey.rideThrough, \.isRideThroughDefault),
      Self(GroupKey.availabilityTarget, \.availabilityTarget),
      Self(GroupKey.mode, \.delivery.isAnycast),
      Self(GroupKey.bgp, \.delivery.bgp),
      Self(GroupKey.drain, \.delivery.writtenDrain),
      Self(GroupKey.provider, \.delivery.provider),
      Self(GroupKey.healthPort, \.delivery.healthPort),
      Self(GroupKey.announce, \.delivery.announcement),
      Self(GroupKey.onConflict, \.delivery.onConflict),
      Self(GroupKey.virtualMAC, \.delivery.virtualMAC),
      Self(GroupKey.directReturn, \.delivery.isDirectReturn),
    ]
  }
}
