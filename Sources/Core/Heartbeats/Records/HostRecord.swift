// Host details that a node reports, so that any node can show the whole cluster. The election uses none of them.

import Base

/// A node's report on its keys, its configuration file, its maintenance and its contact with the voters.
package struct HostRecord: Hashable, Codable, Sendable {
  /// The tags of the node's first `mostKeys` keys, in the order of its key file.
  package var keys: [KeyTag]
  /// Whether the node has rejected its configuration file. The reason is not sent, since heartbeats are not encrypted.
  package var hasRefusedFile: Bool
  /// When the node's maintenance ends automatically, by that node's clock.
  package var maintenanceEnd: Instant?
  /// The longest time by which the node's agent has run late; nil if the block leaves it out.
  package var worstLateness: Duration?
  /// The voters with which the node has no two-way contact; empty without a quorum.
  package var unreachedVoters: [WireID] = []
  /// Whether the node has etcd configured as arbiter, but its etcd lease is not being renewed.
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
