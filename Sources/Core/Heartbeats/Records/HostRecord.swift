// What a node says of its host, so that any node can show the whole cluster. The election uses none of it.

import Base

/// What a node says of its keys, its file, its maintenance and its voters.
package struct HostRecord: Hashable, Codable, Sendable {
  /// Its first `mostKeys` keys, in the order of its key file.
  package var keys: [KeyTag]
  /// Whether it has refused its configuration file. Why is not said: heartbeats are not encrypted.
  package var hasRefusedFile: Bool
  /// When its maintenance ends by itself, by its clock.
  package var maintenanceEnd: Instant?
  /// The longest time by which its agent has been late; nil before release 0.3.0.
  package var worstLateness: Duration?
  /// The nodes with which it has no two-way contact; empty without a quorum.
  package var unreachedVoters: [WireID] = []
  /// Whether etcd is configured and does not renew its lease.
  package var lacksArbiter: Bool = false

  package static let mostKeys: Int = 16

  package init(keys: [KeyTag], hasRefusedFile: Bool = false, maintenanceEnd: Instant? = nil) {
    self.keys = Array(keys.prefix(Self.mostKeys))
    (self.hasRefusedFile, self.maintenanceEnd) = (hasRefusedFile, maintenanceEnd)
  }

  /// Whether the node has a key, or may have it among those that it does not list.
  package func mayHave(_ key: KeyTag) -> Bool {
    keys.contains(key) || keys.count == Self.mostKeys && !keys.contains { $0.id == key.id }
  }
}

/// Names a key without giving its secret away.
package struct KeyTag: Hashable, Codable, Sendable {
  package let id: UInt8
  /// Derived from the secret: two hosts that have each run `baton keygen` have different keys under one id.
  package let check: UInt32

  package init(id: UInt8, check: UInt32) { (self.id, self.check) = (id, check) }
}
