// Whether a NAT connection ends on this host. A forwarded connection can survive a move, with conntrackd.

import Base
import Glibc
import System

/// The interfaces behind which there are only containers and virtual machines of this host.
package struct ContainerLinks {
  private let indices: Set<Int32>

  /// - Parameter shared: Interfaces that other nodes are on as well, whatever their kind: this host may itself be a container.
  package init(except shared: Set<String>) throws(SystemError) {
    self.init(among: try Link.all(), except: shared)
  }

  init(among links: [Link], except shared: Set<String>) {
    let pairs: [String?] = ["veth", "netkit"]
    let withUplink = Set<Int32>(links.filter { !pairs.contains($0.kind) && $0.kind != "tun" }.compactMap(\.master))
    // A tun without a bridge is most often a VPN.
    let local: [Link] = links.filter {
      $0.kind == "bridge" ? !withUplink.contains($0.index) : pairs.contains($0.kind)
    }
    indices = Set(local.map(\.index)).subtracting(shared.map { Int32(bitPattern: if_nametoindex($0)) })
  }

  func contains(_ index: Int32) -> Bool { indices.contains(index) }

  package var isEmpty: Bool { indices.isEmpty }

  /// The containers' networks, given this host's addresses. Every link has the link-local one, so that is left out.
  package func subnets(among present: [InstalledAddress]) -> [IPNetwork] {
    present.filter { indices.contains($0.interfaceIndex) && !$0.address.isLinkLocal }.map {
      IPNetwork(of: $0.address, prefixLength: $0.prefixLength)
    }
  }

  /// Whether an address is this host's own, or that of one of its containers.
  package func leadsToThisHost(_ address: IPAddress) -> Bool {
    guard let route = try? Route.find(to: address, through: nil) else { return false }
    return route.isLocal || route.isOnLink && indices.contains(route.interface)
  }
}
