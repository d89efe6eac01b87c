// Every key at the top of the file, and every key of a node.

import Base
import Settings

enum ClusterKeys {
  static var table: KeyTable<Draft, NodeConfiguration> {
    var keys = KeyTable<Draft, NodeConfiguration>()
    keys.add(ClusterKey.interval, in: [ClusterKey.heartbeat], .affects(\.settings.interval))
    keys.add(
      ClusterKey.timeout,
      in: [ClusterKey.heartbeat],
      .sets(\.settings.timeout) { $0.heartbeat.timeout?.value }
    )
    keys.add(
      ClusterKey.pingVIP,
      in: [ClusterKey.heartbeat],
      .sets(\.settings.pingsVIP) { $0.heartbeat.pingsVIP?.value ?? true }
    )
    keys.add(ClusterKey.startupDelay, .sets(\.settings.startupDelay) { $0.startupDelay })
    keys.add(ClusterKey.carrierDelay, .sets(\.settings.carrierDelay) { $0.carrierDelay })
    keys.add(
      ClusterKey.arbiter,
      .affects(\.settings.arbiter),
      .sets(\.etcd) { $0.arbiter?.etcd }
    )
    keys.add(ClusterKey.connectionSync, .affects(\.settings.serviceSync))
    keys.add(ClusterKey.bgp, .affects(\.settings.bgp))
    keys.add(ClusterKey.keyFile, .affects(\.keyFile))
    keys.add(ClusterKey.actionTokenFile, in: [ClusterKey.control], .affects(\.actionTokenFile))
    keys.add(
      ClusterKey.concurrency,
      in: [ClusterKey.probes],
      .sets(\.probesAtOnce) { $0.probesAtOnce }
    )
    // These need a restart; see `ConfigurationChange`.
    keys.add(ClusterKey.cluster, .affects(\.settings.cluster))
    keys.add(ClusterKey.node, .affects(\.settings.node.name))
    keys.add(ClusterKey.port, in: [ClusterKey.heartbeat], .affects(\.settings.port))
    keys.add(ClusterKey.realtime, .sets(\.realtime) { $0.realtime })
    keys.add(ClusterKey.gate, .sets(\.settings.isGated) { $0.gate })
    keys.add(
      ClusterKey.group,
      in: [ClusterKey.control],
      .sets(\.controlGroup) { $0.control.group }
    )
    return keys
  }
}

enum NodeKeys {
  static var table: KeyTable<DraftNode, NodeSettings> {
    var keys = KeyTable<DraftNode, NodeSettings>()
    keys.add(NodeKey.addresses, .affects(\.addresses))
    keys.add(NodeKey.bind, .sets(\.bind) { $0.bind.map(\.value) })
    keys.add(NodeKey.interfaces, .sets(\.interfaces) { $0.interfaceNames })
    keys.add(NodeKey.role, .sets(\.isWitness) { $0.role?.value == .witness })
    return keys
  }
}
