// Every key at the top of the file, and every key of a node.

import Base
import Settings

enum ClusterKeys {
  static var table: KeyTable<Draft, NodeConfiguration> {
    var keys = KeyTable<Draft, NodeConfiguration>()
    keys.add("heartbeat.interval", since: Version(0, 1, 0), .affects(\.settings.interval))
    keys.add("heartbeat.timeout", since: Version(0, 3, 0), .sets(\.settings.timeout) { $0.heartbeat.timeout?.value })
    keys.add(
      "heartbeat.ping-vip",
      since: Version(0, 2, 0),
      .sets(\.settings.pingsVIP) { $0.heartbeat.pingsVIP?.value ?? true }
    )
    keys.add("startup-delay", since: Version(0, 1, 0), .sets(\.settings.startupDelay) { $0.startupDelay })
    keys.add("carrier-delay", since: Version(0, 1, 0), .sets(\.settings.carrierDelay) { $0.carrierDelay })
    keys.add("arbiter", since: Version(0, 1, 0), .affects(\.settings.arbiter), .sets(\.etcd) { $0.arbiter?.etcd })
    keys.add("connection-sync", since: Version(0, 1, 0), .affects(\.settings.serviceSync))
    keys.add("bgp", since: Version(0, 2, 0), .affects(\.settings.bgp))
    keys.add("key-file", since: Version(0, 1, 0), .affects(\.keyFile))
    keys.add("control.action-token-file", since: Version(0, 2, 0), .affects(\.actionTokenFile))
    keys.add("probes.concurrency", since: Version(0, 2, 0), .sets(\.probesAtOnce) { $0.probesAtOnce })
    // These need a restart; see `ConfigurationChange`.
    keys.add("cluster", since: Version(0, 1, 0), .affects(\.settings.cluster))
    keys.add("node", since: Version(0, 1, 0), .affects(\.settings.node.name))
    keys.add("heartbeat.port", since: Version(0, 1, 0), .affects(\.settings.port))
    keys.add("realtime", since: Version(0, 1, 0), .sets(\.realtime) { $0.realtime })
    keys.add("gate", since: Version(0, 1, 0), .sets(\.settings.isGated) { $0.gate })
    keys.add("control.group", since: Version(0, 1, 0), .sets(\.controlGroup) { $0.control.group })
    // These become part of `arbiter` and of each group.
    keys.add("on-arbiter-loss", since: Version(0, 1, 0))
    keys.add("safety", since: Version(0, 1, 0))
    return keys
  }
}

enum NodeKeys {
  static var table: KeyTable<DraftNode, NodeSettings> {
    var keys = KeyTable<DraftNode, NodeSettings>()
    keys.add("addresses", since: Version(0, 1, 0), .affects(\.addresses))
    keys.add("bind", since: Version(0, 1, 0), .sets(\.bind) { $0.bind.map(\.value) })
    keys.add("interfaces", since: Version(0, 1, 0), .sets(\.interfaces) { $0.interfaceNames })
    keys.add("role", since: Version(0, 1, 0), .sets(\.isWitness) { $0.role?.value == .witness })
    // These become part of `addresses` and of the cluster's `bgp`.
    keys.add("address", since: Version(0, 1, 0))
    keys.add("bgp", since: Version(0, 2, 0))
    return keys
  }
}
