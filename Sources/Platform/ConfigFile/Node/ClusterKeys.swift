// Every key at the top of the file, and every key of a node.

import Base
import Settings

enum ClusterKeys {
  static var table: KeyTable<Draft, NodeConfiguration> {
    var keys = KeyTable<Draft, NodeConfiguration>()
    keys.add(ClusterKey.interval, in: [ClusterKey.heartbeat], since: Version(0, 1, 0), .affects(\.settings.interval))
    keys.add(
      ClusterKey.timeout,
      in: [ClusterKey.heartbeat],
      since: Version(0, 3, 0),
      .sets(\.settings.timeout) { $0.heartbeat.timeout?.value }
    )
    keys.add(
      ClusterKey.pingVIP,
      in: [ClusterKey.heartbeat],
      since: Version(0, 2, 0),
      .sets(\.settings.pingsVIP) { $0.heartbeat.pingsVIP?.value ?? true }
    )
    keys.add(ClusterKey.startupDelay, since: Version(0, 1, 0), .sets(\.settings.startupDelay) { $0.startupDelay })
    keys.add(ClusterKey.carrierDelay, since: Version(0, 1, 0), .sets(\.settings.carrierDelay) { $0.carrierDelay })
    keys.add(
      ClusterKey.arbiter,
      since: Version(0, 1, 0),
      .affects(\.settings.arbiter),
      .sets(\.etcd) { $0.arbiter?.etcd }
    )
    keys.add(ClusterKey.connectionSync, since: Version(0, 1, 0), .affects(\.settings.serviceSync))
    keys.add(ClusterKey.bgp, since: Version(0, 2, 0), .affects(\.settings.bgp))
    keys.add(ClusterKey.keyFile, since: Version(0, 1, 0), .affects(\.keyFile))
    keys.add(ClusterKey.actionTokenFile, in: [ClusterKey.control], since: Version(0, 2, 0), .affects(\.actionTokenFile))
    keys.add(
      ClusterKey.concurrency,
      in: [ClusterKey.probes],
      since: Version(0, 2, 0),
      .sets(\.probesAtOnce) { $0.probesAtOnce }
    )
    // These need a restart; see `ConfigurationChange`.
    keys.add(ClusterKey.cluster, since: Version(0, 1, 0), .affects(\.settings.cluster))
    keys.add(ClusterKey.node, since: Version(0, 1, 0), .affects(\.settings.node.name))
    keys.add(ClusterKey.port, in: [ClusterKey.heartbeat], since: Version(0, 1, 0), .affects(\.settings.port))
    keys.add(ClusterKey.realtime, since: Version(0, 1, 0), .sets(\.realtime) { $0.realtime })
    keys.add(ClusterKey.gate, since: Version(0, 1, 0), .sets(\.settings.isGated) { $0.gate })
    keys.add(
      ClusterKey.group,
      in: [ClusterKey.control],
      since: Version(0, 1, 0),
      .sets(\.controlGroup) { $0.control.group }
    )
    // These become part of `arbiter` and of each group.
    keys.add(ClusterKey.onArbiterLoss, since: Version(0, 1, 0))
    keys.add(ClusterKey.safety, since: Version(0, 1, 0))
    // These only hold other keys.
    keys.add(ClusterKey.heartbeat, since: Version(0, 1, 0))
    keys.add(ClusterKey.control, since: Version(0, 1, 0))
    keys.add(ClusterKey.probes, since: Version(0, 1, 0))
    keys.add(ClusterKey.nodes, since: Version(0, 1, 0))
    keys.add(ClusterKey.groups, since: Version(0, 1, 0))
    // This is newer than its section.
    keys.add(ClusterKey.outbid, in: [ClusterKey.bgp], since: Version(0, 3, 0))
    return keys
  }
}

enum NodeKeys {
  static var table: KeyTable<DraftNode, NodeSettings> {
    var keys = KeyTable<DraftNode, NodeSettings>()
    keys.add(NodeKey.addresses, since: Version(0, 1, 0), .affects(\.addresses))
    keys.add(NodeKey.bind, since: Version(0, 1, 0), .sets(\.bind) { $0.bind.map(\.value) })
    keys.add(NodeKey.interfaces, since: Version(0, 1, 0), .sets(\.interfaces) { $0.interfaceNames })
    keys.add(NodeKey.role, since: Version(0, 1, 0), .sets(\.isWitness) { $0.role?.value == .witness })
    // These become part of `addresses` and of the cluster's `bgp`.
    keys.add(NodeKey.address, since: Version(0, 1, 0))
    keys.add(NodeKey.bgp, since: Version(0, 2, 0))
    return keys
  }
}
