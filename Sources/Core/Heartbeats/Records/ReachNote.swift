// Standbys check that the master's VIPs answer, and tell all nodes. The election reads none of this.
// Docs/Design/Detection.md#unreachable-vips

import Base

/// One message about the check of a group's VIPs.
package struct ReachNote: Hashable, Codable, Sendable {
  package enum Kind: UInt8, Hashable, Codable, Sendable, CaseIterable {
    /// The receiver is to check the group now, or all groups if none is named.
    case request
    /// Like `request`, with a ping of each VIP that answers.
    case pingRequest
    /// The sender has finished the requested check.
    case done
    /// The sender has no finding about the group any more.
    case cleared
    /// The master's own address answers the sender, and the VIP does not.
    case unanswered
    /// The VIP answers ARP or neighbour discovery, but no ping.
    case unpinged
    /// The master is to name its own address on the VIP's link.
    case addressQuery
    /// The reply of a master that holds the VIP. Its own address follows the VIP.
    case addressReply
    /// The sender does not forward the VIP's clients to its containers, whatever its state.
    case unforwarded
    /// The sender forwards the group's clients again.
    case forwarded
  }

  package let kind: Kind
  package let group: WireID
  /// The node that a finding is about; `.none` for a VRRP router outside the cluster.
  package let master: WireID
  /// The identifier of a request, or the age of a finding in tenths of a second.
  package let number: UInt32
  package let addresses: [IPAddress]

  package static let mostAddresses: Int = 2

  package init(_ kind: Kind, group: WireID, master: WireID = .none, number: UInt32 = 0, addresses: [IPAddress] = []) {
    (self.kind, self.group, self.master, self.number) = (kind, group, master, number)
    self.addresses = Array(addresses.prefix(Self.mostAddresses))
  }

  /// The bytes that the note takes in a heartbeat.
  package var encodedSize: Int { addresses.reduce(3 + 14) { $0 + 1 + $1.width / 8 } }
}
