// A route that a host has for as long as it has the addresses of a group.

package struct VirtualRoute: Hashable, Codable, Sendable {
  package let destination: IPNetwork
  /// The router; nil for what is on the link itself.
  package let gateway: IPAddress?
  /// The interface that it leaves through; nil for the one that leads to the gateway.
  package var device: String?
  /// The address that the host's own packets come from; nil where the kernel chooses it.
  package let source: IPAddress?
  package let table: UInt32
  /// Of two routes to the same destination the lower one counts; nil for the kernel's default.
  package let metric: UInt32?
  /// The largest packet that fits, in bytes; nil for that of the interface.
  package let mtu: UInt32?
  /// Whether the gateway is a neighbour although no address of the host says so.
  package let isOnLink: Bool

  /// - Parameter destination: Nil for everything, in the family of the other addresses.
  /// - Throws: If the arguments conflict.
  package init(
    to destination: IPNetwork?,
    via gateway: IPAddress? = nil,
    device: String? = nil,
    source: IPAddress? = nil,
    table: UInt32 = RoutingTable.main,
    metric: UInt32? = nil,
    mtu: UInt32? = nil,
    isOnLink: Bool = false
  ) throws(UnreadableText) {
    guard let family = destination?.family ?? gateway?.family ?? source?.family else {
      throw UnreadableText("`default` alone may be IPv4 or IPv6", "write `0.0.0.0/0` or `::/0`")
    }
    for address in [gateway, source].compactMap(\.self) where address.family != family {
      throw UnreadableText("\(quoted("\(address)")) is of the other family than the rest of the route")
    }
    if let gateway, gateway.isUnspecified || gateway.isMulticast || gateway.isLoopback {
      throw UnreadableText("\(quoted("\(gateway)")) cannot be a router")
    }
    guard !isOnLink || gateway != nil else {
      throw UnreadableText("`onlink` says something about a router, and there is none", "add `via`, or leave it out")
    }
    let everything = IPNetwork(of: family == .v4 ? IPAddress(v4: 0) : IPAddress(v6: 0), prefixLength: 0)
    self.destination = destination ?? everything
    (self.gateway, self.device, self.source, self.table) = (gateway, device, source, table)
    (self.metric, self.mtu, self.isOnLink) = (metric, mtu, isOnLink)
  }

  package var family: IPAddress.Family { destination.family }

  /// The same route where interfaces have other names.
  package func renamingInterface(_ name: (String) -> String) -> VirtualRoute {
    var route = self
    route.device = device.map(name)
    return route
  }

  /// The route's key in the kernel, which allows one route per key.
  package struct Key: Hashable, Sendable {
    package let destination: IPNetwork
    package let table: UInt32
    package let metric: UInt32

    package init(destination: IPNetwork, table: UInt32, metric: UInt32) {
      (self.destination, self.table, self.metric) = (destination, table, metric)
    }
  }

  package var place: Key {
    // Without a metric an IPv6 route gets that of users (IP6_RT_PRIO_USER of linux/ipv6_route.h).
    let usual: UInt32 = family == .v4 ? 0 : 1024
    return Key(destination: destination, table: table, metric: metric.flatMap { $0 == 0 ? nil : $0 } ?? usual)
  }

  /// The sizes of packets that a route may name: from the least that IPv4 allows (RFC 791) to the greatest.
  package static let mtuRange: ClosedRange<UInt32> = 68...65_535
}

extension VirtualRoute: CustomStringConvertible {
  private static let words = ["via", "dev", "src", "table", "metric", "mtu", "onlink"]

  /// Reads a route as `ip route add` takes it: `default via 192.0.2.1 table 100`.
  package init(_ text: String) throws(UnreadableText) {
    var words = RoutingWords(text, of: "route")
    guard let target = words.next() else {
      throw UnreadableText("expected a route", "write, for example, `10.1.0.0/16 via 192.0.2.1`")
    }
    let destination = target == "default" ? nil : try IPNetwork(target)
    var (gateway, source): (IPAddress?, IPAddress?)
    var device: String?
    var table = RoutingTable.main
    var (metric, mtu): (UInt32?, UInt32?)
    var isOnLink = false
    while let word = words.next() {
      switch word {
      case "via": gateway = try words.address(of: word)
      case "dev": device = try words.value(of: word)
      case "src": source = try words.address(of: word)
      case "table": table = try RoutingTable.number(try words.value(of: word))
      case "metric": metric = try words.number(of: word, in: 0...UInt32.max)
      case "mtu": mtu = try words.number(of: word, in: Self.mtuRange)
      case "onlink": isOnLink = true
      default: throw words.unknown(word, Self.words)
      }
    }
    try self.init(
      to: destination,
      via: gateway,
      device: device,
      source: source,
      table: table,
      metric: metric,
      mtu: mtu,
      isOnLink: isOnLink
    )
  }

  /// The same in the words of `ip route`.
  package var description: String {
    let hasFamily = gateway != nil || source != nil
    return [
      destination.isEverything && hasFamily ? "default" : "\(destination)",
      gateway.map { "via \($0)" }, device.map { "dev \($0)" }, source.map { "src \($0)" },
      table == RoutingTable.main ? nil : "table \(table)", metric.map { "metric \($0)" }, mtu.map { "mtu \($0)" },
      isOnLink ? "onlink" : nil,
    ].compactMap(\.self).joined(separator: " ")
  }
}
