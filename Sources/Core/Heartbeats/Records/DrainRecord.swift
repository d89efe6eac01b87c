// How a drain is reported to the peers.

import Base

/// The report of a node that drains a group, or of a master that offers the group and plans to drain.
package struct DrainRecord: Hashable, Codable, Sendable {
  /// The sender's MAC address on one interface, to which frames are forwarded. A VIP identifies the interface, since
  /// hosts may name interfaces differently.
  package struct Link: Hashable, Codable, Sendable {
    package let address: IPAddress
    package let mac: HardwareAddress

    package init(address: IPAddress, mac: HardwareAddress) { (self.address, self.mac) = (address, mac) }
  }

  /// The term in which the sender was master, or still is. It orders the drains of a group.
  package var term: UInt64
  /// The seconds until the drain's deadline, rounded up.
  package var secondsLeft: UInt32
  /// The connections that are left; nil until they have been counted. Less than `UInt32.max`.
  package var connections: UInt32?
  package var links: [Link]
  /// Whether this is the default drain, which covers only the web's ports.
  package var isDefault: Bool = false

  package static let mostLinks: Int = 8

  package init(term: UInt64, secondsLeft: UInt32, connections: UInt32?, links: [Link]) {
    (self.term, self.secondsLeft, self.connections, self.links) = (term, secondsLeft, connections, links)
  }
}

/// Why a planned move breaks connections despite `drain`, in the form that a heartbeat carries.
package struct DrainCause: Hashable, Codable, Sendable {
  /// The cause as printable ASCII, of at most `longest` bytes, without any program's output.
  package let text: String

  package static let longest: Int = 180

  package init(_ text: String) {
    self.text = OutageNotice.sendable(ProgramOutput.removed(from: text), upTo: Self.longest)
  }
}

/// The connections that a former master has reset, at the end of a drain or in place of one.
package struct DrainLoss: Hashable, Codable, Sendable {
  /// The number of connections that were reset; nil if they were not counted. Less than `UInt32.max`.
  package let connections: UInt32?
  package let cause: DrainCause

  package init(connections: UInt32?, cause: DrainCause) { (self.connections, self.cause) = (connections, cause) }
}

extension HardwareAddress {
  /// Whether this is a unicast MAC address other than all zeros.
  package var isOfHost: Bool { !isMulticast && self != .zero }
}
