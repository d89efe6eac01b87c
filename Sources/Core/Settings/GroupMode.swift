// How many nodes serve a group, and how clients find them where gratuitous ARP does not reach.

import BGP

/// How many nodes have a group's addresses at once.
package enum GroupMode: String, Hashable, Codable, Sendable, CaseIterable {
  /// One: the master.
  case failover
  /// Every healthy one. Routers spread the clients over them.
  case anycast
}

/// What routers are told by BGP with each address of a group.
package struct GroupAnnouncement: Hashable, Codable, Sendable {
  /// Sorted, and each once.
  package let communities: [BGPCommunity]

  package init(communities: [BGPCommunity] = []) { self.communities = Set(communities).sorted() }
}
