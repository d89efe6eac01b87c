// The service settings that must match on all nodes: a client whose director changes is to find the same servers.

import Balancing
import Base

extension ServiceSpecification: Canonical {
  func write(to bytes: inout CanonicalBytes) {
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
  func write(to bytes: inout CanonicalBytes) { bytes.write(server, probe) }
}

extension RealServer: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    bytes.write(
      endpoint,
      forwarding.rawValue,
      Int(weight),
      mostConnections.map { Int($0) },
      resumeBelow.map { Int($0) }
    )
  }
}
