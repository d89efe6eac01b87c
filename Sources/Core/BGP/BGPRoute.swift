// What a host wants its routers to know. Path and next hop depend on the session, which adds them.

import Base

package struct BGPRoute: Hashable, Codable, Sendable {
  package var network: IPNetwork
  package var attributes: Attributes

  package init(network: IPNetwork, preference: UInt32? = nil, communities: [BGPCommunity] = []) {
    (self.network, attributes) = (network, Attributes(preference: preference, communities: communities))
  }

  /// What routes have in common that share an UPDATE.
  package struct Attributes: Hashable, Codable, Sendable {
    /// Routers prefer the route with the higher one, up to `highestPreference`; nil where all hosts are equal.
    package var preference: UInt32?
    package var communities: [BGPCommunity]

    /// The MULTI_EXIT_DISC for another AS, where the lower one wins.
    package var med: UInt32? { preference.map { highestPreference - min($0, highestPreference) } }

    /// The LOCAL_PREF within the AS, where the higher one wins. Routers assume 100.
    package var localPreference: UInt32 { 100 + min(preference ?? 0, highestPreference) }
  }

  /// Keeps both attributes below 2^31: some routers take the highest MED for infinity, or add to it (RFC 4451).
  package static let highestPreference: UInt32 = 2_000_000_000
}
