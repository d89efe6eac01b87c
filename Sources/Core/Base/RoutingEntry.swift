// What a host has for clients besides the addresses of a group: an interface with a MAC address of theirs, routes,
// rules that say who goes by them, and virtual services.

/// A route, a rule, an interface or a virtual service. As text it begins with what it is, as in the commands of ip(8).
package enum RoutingEntry: Hashable, Codable, Sendable, LosslessStringConvertible {
  case route(VirtualRoute)
  case rule(VirtualRule)
  /// It is there before the addresses, and goes after them.
  case interface(VirtualInterface)
  /// It is there before the addresses, and goes after them.
  case service(ServiceTraffic)
  /// The exchange of connections with other directors. It goes last: the successors are still told of some.
  case sync(ServiceSync)

  package init?(_ description: String) {
    let parts = description.split(separator: " ", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return nil }
    switch parts[0] {
    case "route": if let route = try? VirtualRoute(parts[1]) { self = .route(route) } else { return nil }
    case "rule": if let rule = try? VirtualRule(parts[1]) { self = .rule(rule) } else { return nil }
    case "mac": if let interface = VirtualInterface(parts[1]) { self = .interface(interface) } else { return nil }
    case "service": if let traffic = ServiceTraffic(parts[1]) { self = .service(traffic) } else { return nil }
    case "sync": if let sync = ServiceSync(parts[1]) { self = .sync(sync) } else { return nil }
    default: return nil
    }
  }

  /// `route default via 192.0.2.1 table 100`
  package var description: String {
    switch self {
    case .route(let route): "route \(route)"
    case .rule(let rule): "rule \(rule)"
    case .interface(let interface): "mac \(interface)"
    case .service(let traffic): "service \(traffic)"
    case .sync(let sync): "sync \(sync)"
    }
  }
}
