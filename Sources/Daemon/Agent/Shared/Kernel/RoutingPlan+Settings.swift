// Derives the routes, rules and virtual MAC interfaces that accompany this host's VIPs.

import Base
import Election
import LinuxNetwork
import Settings

extension ClusterSettings {
  /// The routes, rules and virtual MAC interfaces of the groups that this node may hold.
  var routingPlan: RoutingPlan {
    var plan = RoutingPlan(
      groups: ownGroups.filter { !$0.routing.isEmpty }
        .map { GroupRouting(addresses: $0.virtualAddresses, entries: $0.routing) },
      withoutPrefixRoute: ownGroups.reduce(into: []) { $0.formUnion($1.withoutPrefixRoute) }
    )
    for group in ownGroups where group.delivery.virtualMAC != nil {
      for address in group.virtualAddresses { plan.interfaces[address] = group.virtualInterface(of: address) }
    }
    for group in ownGroups {
      // Labels exist only in IPv4, and preference only in IPv6.
      for (address, label) in group.labels { plan.options[address.identity] = AddressOptions(label: label) }
      for address in group.preferred { plan.options[address.identity] = AddressOptions(isPreferred: true) }
    }
    plan.interfaceGroup = LeaseGate.interfaceGroup(of: gateName)
    plan.prefixed = Set(ownGroups.flatMap(\.virtualAddresses))
    plan.nodeAddresses = Set(node.boundAddresses)
    return plan
  }
}
