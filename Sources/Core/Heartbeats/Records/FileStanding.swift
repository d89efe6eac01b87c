// Nodes exchange these records about a replaced configuration file. Docs/Design/Election.md#outdated-files

import Base

/// A node's answer to a `ReplacementNotice`.
package enum FileStanding: UInt8, Hashable, Codable, Sendable {
  case outdated = 1
  /// The notice is mistaken, for example because the node has reloaded its file.
  case current = 2

  static let encodedSize: Int = 3 + 1
}

/// A master's notice that it has replaced the receiver's file.
package struct ReplacementNotice: Hashable, Codable, Sendable {
  /// The addresses of all groups in the master's file. They may cover others too, but never omit one.
  package let kept: AddressSpans

  package init(kept: AddressSpans) { self.kept = kept }

  /// Uses as many ranges as fit into one datagram.
  package init(keeping addresses: [IPAddress]) {
    kept = AddressSpans(of: addresses, most: addresses.allSatisfy { $0.family == .v4 } ? 88 : AddressSpans.most)
  }

  package var encodedSize: Int { kept.spans.reduce(3) { $0 + 1 + $1.lowerBound.width / 4 } }
}
