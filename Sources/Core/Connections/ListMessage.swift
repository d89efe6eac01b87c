// What nodes tell each other of their connections. Between two incarnations there is one stream of numbered updates in
// each direction. An update is applied once and in order, so a recording is worthless. Docs/Design/WireFormat.md has
// the bytes.

import Base

/// The content of one datagram.
package enum ListMessage: Hashable, Sendable {
  /// Numbered from 1.
  case update(sequence: UInt64, [ListChange])
  /// All updates up to this one have been applied.
  case acknowledgement(sequence: UInt64)

  /// The bytes that the changes of an update may take, so that the datagram has at most 548: every path carries that.
  package static let room: Int = 459
}

/// Connections of one VIP that began or ended.
package struct ListChange: Hashable, Sendable {
  package let address: IPAddress
  package let isAddition: Bool
  package let flows: [Flow]

  package init(_ address: IPAddress, isAddition: Bool, _ flows: [Flow]) {
    (self.address, self.isAddition, self.flows) = (address, isAddition, flows)
  }

  /// The bytes of a change without its connections, and of each connection.
  static func sizes(_ family: IPAddress.Family) -> (header: Int, flow: Int) {
    (4 + family.width / 8, 4 + family.width / 8)
  }
}

/// An incarnation of another node.
package struct ListPeer: Hashable, Sendable {
  package let id: WireID
  package let bootID: UInt64

  package init(id: WireID, bootID: UInt64) { (self.id, self.bootID) = (id, bootID) }
}
