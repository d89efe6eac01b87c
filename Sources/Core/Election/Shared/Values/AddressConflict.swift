// A host outside the cluster answers for a VIP: it was configured by hand, or it is a leftover. Only a person can tell
// who is right, so the operator chooses beforehand, with `on-conflict`.

import Base

/// A host that says that it has an address.
package struct AddressConflict: Hashable, Sendable, CustomStringConvertible, Codable {
  package let address: IPAddress
  /// Such as its MAC address.
  package let owner: String

  package init(address: IPAddress, owner: String) { (self.address, self.owner) = (address, owner) }

  package var description: String { "\(owner) also answers for \(address)" }
}
