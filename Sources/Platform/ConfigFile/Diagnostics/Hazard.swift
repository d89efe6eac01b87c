// The warnings that mean two masters, a lost VIP or somebody else's address. Hosts send them to `baton apply` of other
// releases, so cases and labels are never renamed.

import Base

/// The harm that a warning stands for. It has no wording and no position, so it compares equal across files.
package enum Hazard: Hashable, Codable, Sendable {
  /// No heartbeats pass on a path, to one peer or, with nil, to any.
  case blockedPath(index: Int, peer: String?)
  /// Clients would not reach a VIP on this host.
  case unusableAddress(address: String, interface: String)
  /// A VIP is in no network of its interface, which may be intended.
  case strayAddress(address: String, interface: String)
  /// A group cannot be served without this interface, port or session.
  case missingResource(name: String)
  /// Another host answers for a VIP.
  case takenAddress(address: String)

  package static func unusable(_ virtual: VirtualAddress) -> Hazard {
    .unusableAddress(address: "\(virtual.address)", interface: virtual.interface)
  }
}

/// A line of `baton hazards`.
package struct HazardReport: Hashable, Codable, Sendable {
  package let hazard: Hazard
  /// The warning, as `baton check` prints it.
  package let text: String

  package init(hazard: Hazard, text: String) { (self.hazard, self.text) = (hazard, text) }
}
