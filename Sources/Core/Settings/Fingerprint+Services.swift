// The service settings that must match on all nodes, so that clients find the same servers after a failover.

import Balancing
import Base
import Health

extension ServiceSpecification: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    bytes.write(
      name,
      Unordered(traffic.map(\.description)),
      scheduler.rawValue,
      persistence,
      persistencePrefix,
      Unordered(servers),
      onFailure.rawValue,
      quorum,
      hysteresis,
      sorryServer,
      slowStart
    )
  }
}

extension ServerSpecification: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(server, probe) }
}

extension RealServer: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    bytes.write(
      endpoint,
      forwarding.rawValue,
      Int(weight),
      mostConnections.map { Int($0) },
      resumeBelow.map { Int($0) }
    )
  }
}
