// Whether a NAT connection ends on this host. A forwarded connection can survive a move, with conntrackd.

import Base
import Glibc
import System

/// The interfaces behind which there are only containers and virtual machines of this host.
package struct ContainerLinks {
  private let indices: Set<Int32>

  /// Links that other nodes are on as well are left out, whatever their kind: this host may itself be a container.
  ///
  /// - Parameters:
  ///   - shared: The names of such links.
  ///   - nodeAddresses: This node's addresses, whose links are shared too.
  package init(except shared: Set<String>, nodeAddresses: [IPAddress] = []) throws(SystemError) {
    self.init(among: try Link.all(), except: shared, nodeAddresses: nodeAddresses)
  }

  init(among links: [Link], except shared: Set<String>, nodeAddresses: [IPAddress] = []) {
    let pairs: [String?] = ["veth", "netkit"]
    let withUplink = Set<Int32>(links.filter { !pairs.contains($0.kind) && $0.kind != "tun" }.compactMap(\.master))
    // A tun without a bridge is most often a VPN.
    let local: [Link] = links.filter {
      $0.kind == "bridge" ? !withUplink.contains($0.index) : pairs.contains($0.kind)
    }
    var found = Set<Int32>(local.map(\.index))
    if !found.isEmpty { found.subtract(shared.map { Int32(bitPattern: if_nametoindex($0)) }) }
    if !found.isEmpty, !nodeAddresses.isEmpty {
      found.subtract(InstalledAddress.all { nodeAddresses.contains($0.address) }.map(\.interfaceIndex))
    }
    indices = found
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
