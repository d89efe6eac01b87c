// How clients reach a group's VIPs. Each case has only the settings that apply to it; `GroupTrait` says what it rules out.

import BGP
import Base

package enum Delivery: Hashable, Codable, Sendable {
  /// By ARP and neighbour discovery.
  case link(Link)
  /// Through a cloud's API or load balancer.
  case cloud(Cloud)
  /// By the master's BGP routes. During the overlap, a former master answers while the routers follow.
  case routed(GroupAnnouncement, overlap: Duration?)
  /// By routes to every healthy node. Without an announcement, a routing daemon on the host exports them.
  case anycast(GroupAnnouncement?, overlap: Duration?)

  package struct Link: Hashable, Codable, Sendable {
    package var announcement: AnnouncementSettings
    package var virtualMAC: VirtualMAC?
    package var onConflict: ConflictRule
    /// Whether the nodes are also real servers of a direct-routing balancer, with the VIPs on `lo`.
    package var isDirectReturn: Bool
    /// How long open TCP connections may finish on the old master after a planned move.
    package var drain: Duration?
    package var defaultDrain: DefaultDrain = .inapplicable

    package init(
      announcement: AnnouncementSettings = .init(),
      virtualMAC: VirtualMAC? = nil,
      onConflict: ConflictRule = .keep,
      isDirectReturn: Bool = false,
      drain: Duration? = nil
    ) {
      (self.announcement, self.virtualMAC, self.onConflict) = (announcement, virtualMAC, onConflict)
      (self.isDirectReturn, self.drain) = (isDirectReturn, drain)
    }
  }

  package struct Cloud: Hashable, Codable, Sendable {
    package var provider: ProviderSettings?
    /// The TCP port that answers a load balancer on the master alone.
    package var healthPort: UInt16?
    package var announcement: AnnouncementSettings
    package var isDirectReturn: Bool

    package init(
      provider: ProviderSettings? = nil,
      healthPort: UInt16? = nil,
      announcement: AnnouncementSettings = .init(),
      isDirectReturn: Bool = false
    ) {
      (self.provider, self.healthPort) = (provider, healthPort)
      (self.announcement, self.isDirectReturn) = (announcement, isDirectReturn)
    }
  }

  package var link: Link? { if case .link(let link) = self { link } else { nil } }
  private var cloud: Cloud? { if case .cloud(let cloud) = self { cloud } else { nil } }

  package var isAnycast: Bool { if case .anycast = self { true } else { false } }
  package var isRouted: Bool { if case .routed = self { true } else { isAnycast } }
  package var isDirectReturn: Bool { link?.isDirectReturn ?? cloud?.isDirectReturn ?? false }
  package var announcement: AnnouncementSettings { link?.announcement ?? cloud?.announcement ?? .init() }
  package var onConflict: ConflictRule { link?.onConflict ?? .keep }
  package var virtualMAC: VirtualMAC? { link?.virtualMAC }
  package var provider: ProviderSettings? { cloud?.provider }
  package var healthPort: UInt16? { cloud?.healthPort }

  /// The attributes of the routes; nil unless Baton's own speaker announces the VIPs.
  package var bgp: GroupAnnouncement? {
    switch self {
    case .link, .cloud: nil
    case .routed(let attributes, _): attributes
    case .anycast(let attributes, _): attributes
    }
  }

  package var drainsByDefault: Bool { link?.defaultDrain == .on }

  /// The key `drain` as the file has it, where it has an effect.
  package var writtenDrain: Duration? { link?.defaultDrain == .off ? .zero : drainOrOverlap }

  /// How long a node may keep the VIPs after any planned move; nil unless the file has a `drain` time.
  package var drainOrOverlap: Duration? {
    switch self {
    case .link(let link): link.drain
    case .cloud: nil
    case .routed(_, let overlap), .anycast(_, let overlap): overlap
    }
  }

  func renamingInterfaces(_ name: (String) -> String) -> Delivery {
    switch self {
    case .link(var link):
      link.announcement.interfaces = announcement.interfaces.map(name)
      return .link(link)
    case .cloud(var cloud):
      cloud.announcement.interfaces = announcement.interfaces.map(name)
      return .cloud(cloud)
    case .routed, .anycast: return self
    }
  }
}

/// The BGP attributes of a group's routes.
package struct GroupAnnouncement: Hashable, Codable, Sendable {
  /// Sorted, and each once.
  package let communities: [BGPCommunity]

  package init(communities: [BGPCommunity] = []) { self.communities = Set(communities).sorted() }
}
