// The routes and rules of a group. In Baton all hosts have the same ones, perhaps through interfaces of other names.

import Base

extension GroupBuilder {
  /// Takes them from the first host that has any, and compares the others with it.
  mutating func addRouting(of router: VirtualRouter) {
    let members = router.members.sorted { $0.key < $1.key }
    guard let (first, model) = members.first(where: { !$0.value.routes.isEmpty || !$0.value.rules.isEmpty }) else {
      return
    }
    let names = interfaces[first] ?? [:]
    let name = { (interface: String) in names.filter { $0.value == interface }.keys.min() ?? interface }
    let routes = model.routes.map { $0.renamingInterface(name) }
    let rules = model.rules.map { $0.renamingInterface(name) }
    result.routes += routes.filter { !knownRoutes.contains($0) }
    result.rules += rules.filter { !knownRules.contains($0) }
    knownRoutes.formUnion(routes)
    knownRules.formUnion(rules)
    for route in routes { warnOfRival(of: route) }
    for (host, instance) in members where host != first {
      let isSame =
        instance.routes.map { $0.renamingInterface { _ in "" } }
        == model.routes.map { $0.renamingInterface { _ in "" } }
        && instance.rules.map { $0.renamingInterface { _ in "" } }
          == model.rules.map { $0.renamingInterface { _ in "" } }
      if isSame {
        for (own, other) in zip(instance.routes, routes) { noteInterface(own.device, for: other.device, on: host) }
        for (own, other) in zip(instance.rules, rules) { noteInterface(own.interface, for: other.interface, on: host) }
      } else {
        note(
          .warning,
          "has other routes or rules on \(hosts[host].name) than on \(hosts[first].name)",
          "in Baton all hosts of a group have the same ones; check that this is intended"
        )
      }
    }
  }

  /// keepalived adds a route beside an equal one of the host. Most hosts have a default route, so that case is likely.
  private mutating func warnOfRival(of route: VirtualRoute) {
    guard route.destination.isEverything, route.table == RoutingTable.main, (route.metric ?? 0) == 0 else { return }
    let isV4: Bool = route.family == .v4
    if isV4, result.addresses.contains(where: { $0.address == route.source }) { return }
    note(
      .warning,
      "has the route `\(route)`, which Baton does not add if the host has a default route of the same metric",
      isV4
        ? "in that case add `src` with a VIP, or raise the metric of the host's route" : "in that case add `metric 1`"
    )
  }

  private mutating func noteInterface(_ own: String?, for name: String?, on host: Int) {
    if let own, let name { interfaces[host, default: [:]][name] = own }
  }
}
