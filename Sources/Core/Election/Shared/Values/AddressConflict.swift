// A host outside the cluster answers for a VIP: it was configured by hand, or it is a leftover. Only a person can tell
// who is right, so the operator chooses beforehand, with `on-conflict`.

import Base

/// Another host's claim to a VIP.
package struct AddressConflict: Hashable, Sendable, CustomStringConvertible, Codable {
  package let address: IPAddress
  /// Identifies the other host, for example by its MAC address.
  package let owner: String

  package init(address: IPAddress, owner: String) { (self.address, self.owner) = (address, owner) }

  package var description: String { "\(owner) also answers for \(address)" }
}
