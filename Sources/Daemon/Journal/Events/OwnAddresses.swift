// The addresses that this node's heartbeats come from and go to. A socket can be bound to one that the host does not
// have (yet), so the agent starts before DHCP has answered. But a typing error, or a host that was renumbered, looks
// the same.

import Base
import LinuxNetwork

/// Watches whether the host has the node's own addresses.
package struct OwnAddresses {
  /// Why heartbeats cannot pass through an address.
  package enum Fault: Hashable, Sendable {
    /// No interface has it.
    case missing
    /// Another host has it, too (RFC 4862, section 5.4.5).
    case duplicate
  }

  /// The addresses that do not work.
  package private(set) var faults: [IPAddress: Fault] = [:]

  package init() {}

  /// Takes all that the host has.
  ///
  /// - Returns: The addresses of which something else holds now than before.
  package mutating func take(_ installed: [InstalledAddress], for node: [IPAddress]) -> [IPAddress] {
    let (former, installed) = (faults, installed.filter { node.contains($0.address) })
    let sound = Set(installed.filter { !$0.flags.contains(.duplicateDetected) }.map(\.address))
    let known = Set(installed.map(\.address))
    faults = [:]
    for address in node where !sound.contains(address) {
      faults[address] = known.contains(address) ? .duplicate : .missing
    }
    return node.filter { faults[$0] != former[$0] }
  }
}

extension OwnAddresses.Fault {
  /// What is wrong with an address, as a sentence.
  package func description(of address: IPAddress) -> String {
    switch self {
    case .missing: "\(address), an address of this node, is not configured on any interface"
    case .duplicate: "\(address), an address of this node, is also in use by another host"
    }
  }
}
