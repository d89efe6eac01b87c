// The number of a virtual router is one of 255 that everybody on a link chooses from, and most choose 51. Only the
// addresses tell whether an advertisement with this number is about the same virtual router.

import Base

/// How the addresses of an advertisement compare with those that this host advertises.
package enum AddressComparison: Hashable, Sendable {
  /// The same ones, in any order.
  case same
  /// Some are shared, as while the routers' files are changed one after the other. Both would answer for these, so it
  /// counts.
  case overlapping
  /// None is shared: it belongs to another virtual router.
  case disjoint

  /// - Parameters:
  ///   - advertised: What this host names in its advertisements.
  ///   - held: All that it has as master, named or not.
  package init(of heard: [IPAddress], advertised: Set<IPAddress>, held: Set<IPAddress>) {
    if Set(heard) == advertised {
      self = .same
    } else {
      self = held.isDisjoint(with: heard) ? .disjoint : .overlapping
    }
  }
}
