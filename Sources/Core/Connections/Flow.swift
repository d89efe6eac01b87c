// TCP connections as values. There may be hundreds of thousands, so they are grouped by their VIP and kept small.

import Base
import Settings

/// One TCP connection of a VIP: the remote end, and the VIP's port.
package struct Flow: Hashable, Sendable {
  private let high: UInt64
  private let low: UInt64
  package let remotePort: UInt16
  package let port: UInt16

  /// - Parameter remote: Of the VIP's family.
  package init(remote: IPAddress, remotePort: UInt16, port: UInt16) {
    (high, low) = (UInt64(truncatingIfNeeded: remote.number >> 64), UInt64(truncatingIfNeeded: remote.number))
    (self.remotePort, self.port) = (remotePort, port)
  }

  /// The remote address, given the VIP's family.
  package func remote(_ family: IPAddress.Family) -> IPAddress {
    family == .v4 ? IPAddress(v4: UInt32(truncatingIfNeeded: low)) : IPAddress(v6: UInt128(high) << 64 | UInt128(low))
  }

  /// Whether a drain keeps this connection. The default drain keeps only those to the web's ports.
  func isDrained(byDefault isDefault: Bool) -> Bool { !isDefault || DefaultDrain.ports.contains(port) }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(low)
    hasher.combine(high ^ (UInt64(remotePort) << 16 | UInt64(port)))
  }
}

/// Connections by their VIPs.
package typealias ConnectionList = [IPAddress: Set<Flow>]

extension ConnectionList {
  /// The most connections that a node replicates, and accepts from each peer.
  package static var limit: Int { 250_000 }

  package var total: Int { values.reduce(0) { $0 + $1.count } }
}

/// What the kernel of this host has of a connection.
package struct LocalConnection: Hashable, Sendable {
  package enum Kind: Hashable, Sendable {
    /// A socket whose own address is the VIP.
    case service
    /// The socket of a local client, whose peer is the VIP. One in a container is known by its conntrack entry, and has no identity.
    case client
    /// A conntrack entry that leads to a local container or port.
    case translation
  }

  package let address: IPAddress
  package let flow: Flow
  package let kind: Kind
  /// The kernel's cookie or conntrack id, which tells it from a later connection between the same ports.
  package let identity: UInt64
  /// The index of the interface that a socket is bound to, or 0.
  package let interface: UInt32

  package init(_ address: IPAddress, _ flow: Flow, kind: Kind, identity: UInt64, interface: UInt32 = 0) {
    (self.address, self.flow, self.kind, self.identity, self.interface) = (address, flow, kind, identity, interface)
  }
}

extension [LocalConnection] {
  /// The connections that end on this host.
  package var served: ConnectionList {
    var flows: [IPAddress: [Flow]] = [:]
    for connection in self where connection.kind != .client {
      flows[connection.address, default: []].append(connection.flow)
    }
    // A set that grows hashes all its elements again, so each is made at its final size.
    return flows.mapValues(Set.init)
  }
}
