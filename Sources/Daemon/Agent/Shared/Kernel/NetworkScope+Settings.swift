// Derives the interfaces that the agent has to know of.

import BGP
import Base
import LinuxNetwork
import Settings

extension ClusterSettings {
  /// The interfaces that the settings name, or that carry an address or lead to a network that they name.
  var networkScope: NetworkScope {
    var scope = NetworkScope(names: Set(groups.flatMap(\.watchedInterfaces)))
    var hosts: [IPAddress] = []
    for group in groups {
      let chosen: [String] = group.delivery.announcement.interfaces
      scope.names.formUnion(chosen + group.routes.compactMap(\.device))
      hosts += group.routes.compactMap(\.gateway) + group.routes.compactMap(\.source)
      for vip in group.virtualAddresses {
        scope.networks.insert(IPNetwork(of: vip.address, prefixLength: vip.prefixLength))
        if chosen.isEmpty, !group.delivery.isRouted { scope.announced.insert(vip.interface) }
      }
    }
    scope.addresses = Set(node.addresses + node.bind)
    for peer in bgp?.peers ?? [] {
      hosts.append(peer.address)
      scope.addresses.formUnion(peer.nextHops)
      if let source = peer.source { scope.addresses.insert(source) }
      if let interface = peer.interface { scope.names.insert(interface) }
      // The kernel may choose any address as the session's source.
      if peer.source == nil, peer.interface == nil { scope.hasAllNetworks = true }
    }
    scope.networks.formUnion(hosts.map { IPNetwork(of: $0, prefixLength: $0.width) })
    return scope
  }
}
